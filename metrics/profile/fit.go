package profile

import (
	"cmp"
	"fmt"
	"strings"
	"time"
)

const (
	// A survey raises a default recovery limit to the sum of two starts of the cluster, five runs of its slowest operation and
	// three waits for its workers. maxFittedLimit caps the result.
	startsPerLimit     = 2
	operationsPerLimit = 5
	lagsPerLimit       = 3 // a worker may lose one poll to the fault, and another one to its dead connection
	maxFittedLimit     = time.Minute

	// longestBacklog bounds the work that the workers get at once.
	longestBacklog = 10 * time.Second
	// minFittedWrites leaves a cycle some operations before its fault, and some after it.
	minFittedWrites = 16
)

// Fitting names the settings that the user has left to a survey. The zero value leaves none.
type Fitting struct {
	MostClients int  `json:"most_clients,omitempty"` // the survey may choose fewer
	MostWrites  int  `json:"most_writes,omitempty"`  // likewise, for the operations of a cycle
	Limits      bool `json:"limits,omitempty"`       // it may raise the limits for recovering and settling
}

// Fit is the load and the limits that suit a measured service. Its fields are options of a schedule, and zero ones change nothing.
type Fit struct {
	Clients   int           `json:"clients,omitempty"`
	Writes    int           `json:"writes,omitempty"`
	Allowance time.Duration `json:"allowance,omitempty"`
	Work      time.Duration `json:"work,omitempty"`
}

// Fit derives the settings of a campaign with a recovery limit, and writes the changed ones into the survey.
func (s *Survey) Fit(open Fitting, maxRecovery time.Duration) (f Fit) {
	if 0 < s.Clients && s.Clients < open.MostClients {
		f.Clients = s.Clients
		s.FittedClients = s.Clients
	}
	if most := max(minFittedWrites, s.MostChanges(open, maxRecovery)); s.WorkUS > 0 && most < open.MostWrites {
		f.Writes = most
		s.FittedWrites = most
	}
	if !open.Limits {
		return f
	}
	var latencyMS int64
	for _, o := range s.Operations {
		latencyMS = max(latencyMS, o.LatencyMS)
	}
	needed := time.Duration(startsPerLimit*s.StartMS+operationsPerLimit*latencyMS+lagsPerLimit*s.LagMS) * time.Millisecond
	if limit := min(needed.Round(time.Second), maxFittedLimit); limit > maxRecovery {
		f.Allowance = limit - maxRecovery
		s.FittedMaxRecoveryMS = limit.Milliseconds()
	}
	f.Work = (WorkMargin * time.Duration(s.WorkUS) * time.Microsecond).Round(time.Millisecond)
	return f
}

// MostChanges returns the changes that the workers can do in time, or 0 without workers. If the user has set the limits, the workers must
// be able to finish within those.
func (s *Survey) MostChanges(open Fitting, maxRecovery time.Duration) int {
	if s.WorkUS == 0 {
		return 0
	}
	longest := longestBacklog
	if !open.Limits {
		longest = min(longest, cmp.Or(maxRecovery, longestBacklog)/WorkMargin)
	}
	return int(longest.Microseconds() / s.WorkUS)
}

// DescribeFit names the settings that Fit has changed, or returns "".
func (s *Survey) DescribeFit() string {
	var settings []string
	if s.FittedClients > 0 {
		settings = append(settings, fmt.Sprintf("--concurrency %d", s.FittedClients))
	}
	if s.FittedWrites > 0 {
		settings = append(settings, fmt.Sprintf("--writes %d", s.FittedWrites))
	}
	if s.FittedMaxRecoveryMS > 0 {
		settings = append(settings, fmt.Sprintf("--max-recovery %v", time.Duration(s.FittedMaxRecoveryMS)*time.Millisecond))
	}
	if len(settings) == 0 {
		return ""
	}
	return "fitted to the measured speed: " + strings.Join(settings, " ")
}
