package search

import (
	"cmp"
	"slices"
	"time"

	"chaosctl/internal/runner/schedule"
	"chaosctl/metrics"
)

// speed holds the measured times of a service. Its results are rounded coarsely, so that noise rarely changes the schedules of a seed.
type speed struct {
	failovers []time.Duration
	restarts  map[string]time.Duration // the fastest one, by role
	start     time.Duration            // the fastest one of a whole cluster
}

func (s *speed) add(r metrics.Record) {
	for _, f := range r.Findings {
		if ms, isKnown := f.Numbers[metrics.TakeoverNumber]; isKnown && r.Guarantees["failover"] == metrics.Exercised {
			s.failovers = append(s.failovers, time.Millisecond+time.Duration(ms*float64(time.Millisecond)))
		}
	}
	if r.Profile == nil {
		return
	}
	if len(r.PrecededBy) == 0 && r.StagesMS["start"] > 0 {
		took := time.Duration(r.StagesMS["start"] * float64(time.Millisecond))
		s.start = min(took, cmp.Or(s.start, took))
	}
	for role, ms := range r.Profile.RestartMS {
		took := time.Duration(ms) * time.Millisecond
		s.restarts[role] = min(took, cmp.Or(s.restarts[role], took))
	}
}

// failover returns the median time, or 0 before the first measurement.
func (s *speed) failover() time.Duration {
	if len(s.failovers) == 0 {
		return 0
	}
	slices.Sort(s.failovers)
	return s.failovers[(len(s.failovers)-1)/2]
}

// restart returns the time that the slowest role needs to start, or 0 if that is less than a second.
func (s *speed) restart() time.Duration {
	var slowest time.Duration
	for _, took := range s.restarts {
		slowest = max(slowest, took)
	}
	slowest = min(slowest, s.start) // tracing has slowed down the restarts, but not the first start
	if slowest < time.Second {
		return 0
	}
	return roundUp(slowest)
}

// recovery estimates the time from a crash to the next fault.
func (s *speed) recovery() time.Duration { return unitOf(s.failover()) + s.restart() }

// roundUp returns one of 2s, 4s, 8s and so on, up to 64s.
func roundUp(d time.Duration) time.Duration {
	rounded := 2 * time.Second
	for rounded < min(d, time.Minute) {
		rounded *= 2
	}
	return rounded
}

// unitOf returns about one failover. The longest random faults, of four units, outlast a failover of up to a minute.
func unitOf(failover time.Duration) time.Duration {
	switch {
	case failover > 0 && failover < 400*time.Millisecond:
		return 500 * time.Millisecond
	case failover < 2500*time.Millisecond:
		return time.Second
	case failover < 10*time.Second:
		return 4 * time.Second
	}
	return 16 * time.Second
}

// costOf estimates how long some cycles of one round take.
func (s *state) costOf(cycles []Cycle) (cost time.Duration) {
	for _, c := range cycles {
		if parsed, err := schedule.Parse(s.all, c.Schedule); err == nil { // else its shard reports the error
			cost += parsed.Length(0) + s.speed.recovery() + checkTime
		}
	}
	return cost
}
