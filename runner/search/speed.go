package search

import (
	"cmp"
	"slices"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/profile"
)

// speed holds the measured times of a service.
type speed struct {
	failovers []time.Duration
	restarts  map[string]time.Duration // the fastest one, by role
	start     time.Duration            // the fastest one of a whole cluster

	// These are 0 without a survey.
	setUp   time.Duration // of a new cluster
	latency time.Duration // of the slowest operation
	change  time.Duration // that each change of a burst adds
}

// changeTime is the least estimate for one change of a burst.
const changeTime = 2 * time.Millisecond

func (s *speed) addSurvey(survey profile.Survey) {
	s.setUp = time.Duration(survey.StartMS) * time.Millisecond
	s.start = s.setUp
	var sum time.Duration
	for _, o := range survey.Operations {
		latency := time.Duration(o.LatencyMS) * time.Millisecond
		s.latency = max(s.latency, latency)
		sum += latency
	}
	const overlap = 4 // clients that share a worker overlap less than their number suggests
	s.change = sum / time.Duration(max(1, len(survey.Operations))*max(1, survey.Clients/overlap))
}

// burstTime estimates the time of some changes.
func (s *speed) burstTime(changes int) time.Duration {
	return time.Duration(changes) * max(changeTime, s.change)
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

// restart returns the time that the slowest role needs to start.
func (s *speed) restart() time.Duration {
	var slowest time.Duration
	for _, took := range s.restarts {
		slowest = max(slowest, took)
	}
	if len(s.restarts) == 0 {
		slowest = s.setUp / 2 // the first start also has init and setup
	}
	slowest = min(slowest, s.start) // tracing has slowed down the restarts, but not the first start
	return slowest.Round(time.Second)
}

// recovery estimates the time from a crash to the next fault.
func (s *speed) recovery() time.Duration { return s.unit() + s.restart() }

// roundUp returns one of 2s, 4s, 8s and so on, up to 64s.
func roundUp(d time.Duration) time.Duration {
	rounded := 2 * time.Second
	for rounded < min(d, time.Minute) {
		rounded *= 2
	}
	return rounded
}

// unit returns about one failover. Durations of faults are multiples of it.
func (s *speed) unit() time.Duration {
	const shortest, longest = 700 * time.Millisecond, 20 * time.Second
	return min(max(shortest, s.failover()), longest).Round(100 * time.Millisecond)
}

// clusterTime is the shortest planned life of a cluster, which must be worth its start.
func (s *speed) clusterTime() time.Duration { return max(3*time.Second+3*s.recovery(), s.payOffTime()) }

// payOffTime is the life after which a cluster has spent only a fifth of its time on its start.
func (s *speed) payOffTime() time.Duration { return 4 * s.setUp }

// chainTime bounds the planned time of a chain. Most damage shows only at its end.
func (s *speed) chainTime() time.Duration { return 6*time.Second + 4*s.recovery() }
