package runner

import (
	"context"
	"slices"
	"time"

	"chaosctl/cluster/process/child"
	"chaosctl/runner/cycle"
)

// generatedCycles holds the schedules of a shard by the numbers of their cycles, and says which of those record a profile.
type generatedCycles struct {
	// Generated replaces Shard.Fault. It has the schedule of each cycle, and all need the same number of nodes.
	Generated map[int]string `json:"generated,omitempty"`
	Profiled  []int          `json:"profiled,omitempty"` // the cycles that record a profile of steps and links
	Covered   []int          `json:"covered,omitempty"`  // those that record one of functions
	Surveyed  []int          `json:"surveyed,omitempty"` // those that record a survey
	// Limits are the times after which the load of a cycle begins no further round.
	Limits map[int]time.Duration `json:"limits,omitempty"`
	// Reserves are the times before Shard.Until that cycles leave to the control for losses, or regression tests to their campaign.
	Reserves map[int]time.Duration `json:"reserves,omitempty"`
	// Sweep lets the only cycle of the shard choose its own rounds.
	Sweep *cycle.Sweep `json:"sweep,omitempty"`
	// Recording is that of a suite, with which its sweep goes on.
	Recording []byte `json:"recording,omitempty"`
}

// sequel lets a shard go on with cycles that depend on the record of its first one. So the cluster of a survey gets the first faults,
// and a start of a minute is not paid twice.
//
// The shard begins with two cycles, of which the second one only stops the cluster. After the first record, the run asks the source
// for other cycles in the place of the second, and the launcher passes them on. The shard takes them up to the first one that its
// running nodes are not prepared for. The rest goes to a new cluster, as after a failure.
type sequel struct {
	write    func() generatedCycles // only the goroutine of the run calls it
	messages chan any               // to the shard; it has room for one
}

func newSequel(write func() generatedCycles) *sequel {
	return &sequel{write: write, messages: make(chan any, 1)}
}

// continueWith replaces the cycles after the first one. The new ones may be empty.
func (s *Shard) continueWith(later generatedCycles) {
	s.AwaitsSequel = false
	s.Foreseen = nil
	s.sequel = nil
	if len(later.Generated) == 0 {
		return
	}
	s.generatedCycles = later
	s.Last = s.First + len(later.Generated)
	s.Janitors = s.neededJanitors(s.First + 1)
}

// neededJanitors returns the janitors of the shard, and those of its generated cycles from a number on.
func (s Shard) neededJanitors(from int) []string {
	names := slices.Clone(s.Janitors)
	for number := from; number <= s.Last; number++ {
		names = append(names, s.scheduleOf(number).Janitors()...)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// receiveSequel runs in the process of a shard whose first cycle has left its cluster. Without a cycle that suits that cluster, the shard
// stays as it is.
func (s *Shard) receiveSequel(ctx context.Context, parent *child.Parent, r *cycle.Runner) {
	var later generatedCycles
	resume := r.Heartbeat.Pause()
	err := parent.Receive(ctx, &later)
	resume()
	if err != nil || len(later.Generated) == 0 {
		return
	}
	longer := *s
	longer.continueWith(later)
	lacksJanitor := func(name string) bool { return !slices.Contains(s.Janitors, name) }
	for number := s.First + 1; number <= longer.Last; number++ {
		next := longer.scheduleOf(number)
		if slices.ContainsFunc(next.Janitors(), lacksJanitor) || !r.Adopt(ctx, next) {
			break
		}
		s.generatedCycles = later
		s.Last = number
	}
}
