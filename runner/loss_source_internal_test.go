package runner

import (
	"testing"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/profile"
	"chaosctl/runner/search"
)

func TestShortSearchLeavesTimeForTheControl(t *testing.T) {
	for name, test := range map[string]struct {
		start               time.Duration
		parallel            int
		isEarly, hasReserve bool
	}{
		"fast":                      {time.Second, 1, false, false},
		"fast, on several clusters": {time.Second, 2, false, false},
		"slow":                      {10 * time.Second, 1, false, true},
		"slow, on several clusters": {10 * time.Second, 2, true, false},
	} {
		p := searchPlan(t, MaxCycles)
		p.Search.Surveys = true
		p.Search.FitsLimits = true
		p.Reuse = search.MaxCycles
		p.Parallel = test.parallel
		p.ControlsLoss = true
		p.Guarantees.Durable = true
		p.MaxRecovery = DefaultMaxRecovery
		limit := &timeLimit{deadline: time.Now().Add(p.For)}
		loss := newLossSource(p, limit, nil)
		t.Cleanup(loss.batch.cancel)
		s := order{earlyLoss{loss: loss}, newSource(p, nil, limit), loss}
		first := s.next()
		survey := &profile.Survey{StartMS: test.start.Milliseconds()}
		s.add(&metrics.Record{Cycle: 1, FaultSpec: first.scheduleOf(1).String(), Control: true, Profile: &profile.Profile{Survey: survey}})
		first.continueWith(first.sequel.write())
		next := s.next()
		if next.SeedLoss != test.isEarly || test.isEarly && next.Fit.Allowance != 15*time.Second {
			t.Errorf("%s: the next try is %+v", name, next.Shard)
		}
		if first.Reserves[2] > 0 {
			t.Errorf("%s: the first fault has no time left", name)
		}
		if hasReserve := !next.SeedLoss && time.Until(next.lastStart(next.Last)) < p.For-15*time.Second; hasReserve != test.hasReserve {
			t.Errorf("%s: the reserves are %v", name, next.Reserves)
		}
		if got := reportOf(s).LossControl; got != nil {
			t.Errorf("%s: no cycle has needed the control %+v", name, got)
		}
	}
}
