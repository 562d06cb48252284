package faults

import (
	"context"
	"errors"
	"time"

	"chaosctl/internal/input/faultexpr"
	"chaosctl/internal/runner/schedule"
	"chaosctl/internal/sys/each"
)

// Schedule lists the faults of one cycle. Its text is a fault, or several joined by words:
//
//	partition(for=2s) and latency           both at the same time
//	partition then kill                     the second one after the nodes agree again
//	partition then at once kill             the second one as soon as the first one is healed
//	partition then kill with(writes=2000)   with other settings than those of the campaign
//
// Deprecated: Put the text of the schedule into the Faults of a chaos.Campaign.
type Schedule struct {
	Name   string // the names of the faults, joined by "+"
	Rounds []Round
	Options
	text string
}

// Round is a part of a schedule. Its faults are active at the same time.
type Round struct {
	Faults []Fault
	AtOnce bool // it begins as soon as the faults of the round before are healed, while nodes still catch up
}

// Options are the settings of a campaign that a schedule replaces. Zero values replace nothing.
type Options struct {
	Nodes    int // size of the cluster
	Quorum   int // copies per acknowledged write
	Writes   int // operations per cycle
	Clients  int // concurrent clients
	Workload string
	Watch    time.Duration // how long the nodes are watched after they agree
	Load     time.Duration // how long the clients run at least in each round
	// CrashPoints is the time in which the cycle records one node, and repeats its power cut at the flushes of that recording.
	CrashPoints time.Duration
	// Record is how long a recording for crash_points=all waits for rare file operations.
	Record time.Duration
	// IncludeStart adds the crash points of the node's first start.
	IncludeStart bool
	// Errors adds a single error at each distinct call to the crash points.
	Errors bool
	// Allowance is added to the limits for recovering and settling.
	Allowance time.Duration
	// Burst is the number of changes with which each round begins.
	Burst int
	// Work is the time that each acknowledged change adds to the wait for the invariants that hold eventually.
	Work time.Duration
}

// String returns the options in the syntax of a schedule, or "" if there are none.
func (o Options) String() string { return schedule.Options(o).String() }

// ParseSchedule parses a schedule of built-in faults. Its errors are those of Parse and *ScheduleError.
//
// Deprecated: Put the text of the schedule into the Faults of a chaos.Campaign.
func ParseSchedule(text string) (Schedule, error) {
	parsed, err := schedule.Parse(Builtin(), text)
	if err != nil {
		return Schedule{}, err
	}
	if parsed.HasStarts() {
		return Schedule{}, &ScheduleError{Schedule: text, Problem: "this type cannot hold delays and events: use chaos.Campaign"}
	}
	s := Schedule{Name: parsed.Name, Options: Options(parsed.Options), text: text}
	parts := faultexpr.Split(text)
	for _, r := range parsed.Rounds {
		round := Round{AtOnce: r.AtOnce}
		for _, f := range r.Faults {
			round.Faults, parts = append(round.Faults, wrap(f, parts[0].Text)), parts[1:]
		}
		s.Rounds = append(s.Rounds, round)
	}
	return s, nil
}

func (s Schedule) unwrap() schedule.Schedule {
	unwrapped := schedule.Schedule{Name: s.Name, Text: s.text, Options: schedule.Options(s.Options)}
	for _, r := range s.Rounds {
		round := schedule.Round{AtOnce: r.AtOnce}
		for _, f := range r.Faults {
			round.Faults = append(round.Faults, f.unwrap())
		}
		unwrapped.Rounds = append(unwrapped.Rounds, round)
	}
	return unwrapped
}

// String returns the schedule with every parameter, in the syntax that ParseSchedule reads.
func (s Schedule) String() string { return s.unwrap().String() }

// MarshalText returns the text that ParseSchedule read.
func (s Schedule) MarshalText() ([]byte, error) { return []byte(s.text), nil }

// UnmarshalText parses a schedule.
func (s *Schedule) UnmarshalText(text []byte) error {
	parsed, err := ParseSchedule(string(text))
	if err == nil {
		*s = parsed
	}
	return err
}

// Faults returns all faults in order.
func (s Schedule) Faults() []Fault {
	var all []Fault
	for _, r := range s.Rounds {
		all = append(all, r.Faults...)
	}
	return all
}

// CheckNodes returns a *ParameterError for each fault that names nodes that a cluster of this size does not have.
func (s Schedule) CheckNodes(nodes int) error { return s.unwrap().CheckNodes(nodes) }

// CheckQuorum returns a *ScheduleError if nodes lose as many disks, before they agree again, as an acknowledged write has copies.
func (s Schedule) CheckQuorum(quorum int) error { return s.unwrap().CheckQuorum(quorum) }

// Preflight returns an *UnsupportedError for each fault that this host cannot inject.
func (s Schedule) Preflight(ctx context.Context, host Host) error {
	return errors.Join(each.Map(s.Faults(), func(f Fault) error { return f.Preflight(ctx, host) })...)
}

// LongestFault returns how long the longest fault lasts.
func (s Schedule) LongestFault() time.Duration { return s.unwrap().LongestFault() }

// Coverage returns which requests the faults together must affect.
func (s Schedule) Coverage() Coverage { return s.unwrap().Coverage() }
