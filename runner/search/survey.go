package search

import (
	"cmp"
	"math"

	"chaosctl/faults/fault"
	"chaosctl/metrics/profile"
	"chaosctl/runner/schedule"
)

// Fitting returns the settings that the survey may change, given the clients of the campaign. The search sizes its cycles by itself.
func (s Settings) Fitting(concurrency int) profile.Fitting {
	tuning, _ := ParseTuning(s.Tuning) // the plan has checked it
	f := profile.Fitting{MostClients: concurrency, Limits: s.FitsLimits}
	switch {
	case !s.FitsClients:
		f.MostClients = 0
	case s.Heavy:
		f.MostClients = max(tuning.BusyClients, tuning.UsualClients)
	}
	return f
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
	profile.Fit
	burst int // the most changes that the workers can do in time; 0 for no limit
}

// applySurvey adapts the search to a survey, and writes the changed settings into it.
func (s *service) applySurvey(survey *profile.Survey) {
	s.speed.addSurvey(*survey)
	open := s.Fitting(s.Concurrency)
	s.fit.Fit = survey.Fit(open, s.MaxRecovery)
	s.MaxRecovery += s.fit.Allowance
	if survey.WorkUS > 0 {
		s.fit.burst = max(s.tuning.LightBurst, survey.MostChanges(open, s.MaxRecovery))
	}
}

// apply changes the options of a cycle, given the clients of its campaign.
func (f fit) apply(o *schedule.Options, concurrency int) {
	o.Allowance += f.Allowance
	o.Work = f.Work
	if f.Clients > 0 && f.Clients < cmp.Or(o.Clients, concurrency) {
		o.Clients = f.Clients
	}
}

// mostRounds returns the most rounds that a chain with some burst may have. There is a bound only if the user has set the limits: the
// workers must then finish the changes of all rounds within those.
func (s *service) mostRounds(burst int) int {
	const changesPerClient = 4 // around the faults of a round
	if s.FitsLimits || s.fit.burst == 0 {
		return math.MaxInt
	}
	return max(1, s.fit.burst/(burst+changesPerClient*cmp.Or(s.fit.Clients, s.tuning.UsualClients)))
}
