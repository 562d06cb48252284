package runner

import (
	"fmt"
	"time"

	"chaosctl/metrics"
	"chaosctl/runner/search"
)

// nextOfCalls returns the next run of the sweep of a suite, or nil. Beside other cycles, it screens only in the first half of the search.
func (s *searchSource) nextOfCalls() *try {
	if s.calls == nil || s.limit.isOver() || s.owesSequel || s.findFreeNumbers() == 0 {
		return nil
	}
	isLate := time.Until(s.limit.deadline) < s.plan.For/2 || s.number-s.plan.First >= s.plan.Cycles/2
	c, recordings, ok := s.calls.Next(s.number, isLate && !s.hasOnlyCalls())
	if !ok {
		return nil
	}
	shard := s.shardOf([]string{c.Schedule})
	shard.Baselines = recordings
	if recordings == nil {
		shard.Surveyed = []int{shard.First}
	}
	return &try{Shard: shard}
}

// hasOnlyCalls reports whether the service has no load for other cycles, or those would test nothing.
func (s *searchSource) hasOnlyCalls() bool {
	if s.calls == nil {
		return false
	}
	isMistake := s.plan.Service.HasTestCommand && s.calls.LacksCalls()
	return s.plan.Search.Calls == search.OnlyCalls || isMistake || s.hasOnlyDrivers && s.calls.NeedsNewData()
}

// reportCalls keeps a campaign from passing if it has tried nothing, or has seen a difference that it has not judged.
func (s *searchSource) reportCalls(facts *metrics.CampaignInfo) {
	switch {
	case s.calls == nil || facts.Stopped != "":
	case s.hasOnlyCalls() && s.calls.Problem() != "":
		facts.Stopped = s.calls.Problem()
	case s.calls.Undecided() > 0:
		facts.Stopped = fmt.Sprintf("unusual calls that have not had a run of their own: %d; raise --for", s.calls.Undecided())
	}
}
