package search

import (
	"cmp"
	"math"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/metrics/profile"
	"chaosctl/runner/schedule"
)

const (
	// The survey raises a default recovery limit to the sum of two starts of the cluster, five runs of its slowest operation and
	// three waits for its workers. maxFittedLimit caps the result.
	startsPerLimit     = 2
	operationsPerLimit = 5
	lagsPerLimit       = 3 // a worker may lose one poll to the fault, and another one to its dead connection
	maxFittedLimit     = time.Minute

	// longestBurst bounds the time of the largest burst.
	longestBurst = 10 * time.Second
)

// MostClients returns the most clients that a cycle may get, or 0 if the user has decided that. The argument is the campaign's number.
func (s Settings) MostClients(concurrency int) int {
	tuning, _ := ParseTuning(s.Tuning) // the plan has checked it
	switch {
	case !s.FitsClients:
		return 0
	case s.Heavy:
		return max(tuning.BusyClients, tuning.UsualClients)
	}
	return concurrency
}

// surveyCycle returns the cycle without faults that opens the search.
func surveyCycle(s *service) Cycle {
	t := target{setup: setup{observes: profile.Operations, isAlone: true, isSolo: true}, priority: forVerdict, isOnce: true}
	t.write = func(m *move) {
		if s.IsRestless { // only its ordinary load can show the requests
			m.options.Load = measuringLoad
		}
	}
	t.workload = s.generalWorkload()
	return writeChain(s, s.table.add(t, observing), nil, s.For)
}

// Foresee returns the schedules for which the cluster of the survey must be prepared, so that it can also test the guarantees and the
// links. Hooks for other faults would slow down the operations that the survey measures.
func (g *Generator) Foresee() (schedules []string) {
	for _, k := range g.suiting(fault.OnLink) {
		if k.offers[0].Nodes == 0 && g.cluster.hasDifferentRoles() {
			schedules = append(schedules, k.first().Brief())
		}
	}
	if cut := g.kindFor(fault.OnSync); cut != nil && g.Guarantees.Durable && !g.Guarantees.Unsynced {
		m := &move{chain: &chain{service: g.service}, size: g.Nodes}
		schedules = append(schedules, m.aimed(cut.first(), m.holders("all")).Brief())
	}
	return schedules
}

// fit is the load and the recovery limit that suit the measured service.
type fit struct {
	clients   int           // the most; 0 if that is unknown
	allowance time.Duration // that each cycle adds to the limits of the campaign
	work      time.Duration // as in schedule.Options
	burst     int           // the most changes that the workers can do in time; 0 for no limit
}

// applySurvey adapts the search to a survey, and writes the changed settings into it.
func (s *service) applySurvey(survey *profile.Survey) {
	s.speed.addSurvey(*survey)
	if s.FitsClients && survey.Clients > 0 && survey.Clients < s.MostClients(s.Concurrency) {
		s.fit.clients = survey.Clients
		survey.FittedClients = survey.Clients
	}
	lag := time.Duration(survey.LagMS) * time.Millisecond
	needed := startsPerLimit*s.speed.setUp + operationsPerLimit*s.speed.latency + lagsPerLimit*lag
	limit := min(needed.Round(time.Second), maxFittedLimit)
	if s.FitsLimits && limit > s.MaxRecovery {
		s.fit.allowance = limit - s.MaxRecovery
		s.MaxRecovery = limit
		survey.FittedMaxRecoveryMS = limit.Milliseconds()
	}
	if survey.WorkUS > 0 {
		s.fitToWorkers(time.Duration(survey.WorkUS) * time.Microsecond)
	}
}

// fitToWorkers limits the bursts, given the time that the workers need for each change. If the user has set the limits, the workers
// must be able to finish a whole burst within those.
func (s *service) fitToWorkers(perChange time.Duration) {
	longest := longestBurst
	if s.FitsLimits {
		s.fit.work = (profile.WorkMargin * perChange).Round(time.Millisecond)
	} else {
		longest = min(longest, s.recoveryLimit()/profile.WorkMargin)
	}
	s.fit.burst = max(s.tuning.LightBurst, int(longest/perChange))
}

// apply changes the options of a cycle, given the clients of its campaign.
func (f fit) apply(o *schedule.Options, concurrency int) {
	o.Allowance += f.allowance
	o.Work = f.work
	if f.clients > 0 && f.clients < cmp.Or(o.Clients, concurrency) {
		o.Clients = f.clients
	}
}

// mostRounds returns the most rounds that a chain with some burst may have. There is a bound only if the user has set the limits: the
// workers must then finish the changes of all rounds within those.
func (s *service) mostRounds(burst int) int {
	const changesPerClient = 4 // around the faults of a round
	if s.FitsLimits || s.fit.burst == 0 {
		return math.MaxInt
	}
	return max(1, s.fit.burst/(burst+changesPerClient*cmp.Or(s.fit.clients, s.tuning.UsualClients)))
}
