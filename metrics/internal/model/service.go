package model

import (
	"slices"
	"time"

	"chaosctl/metrics/history"
)

// period is an interval in which no node changed its state.
type period struct {
	Interval
	down      []int
	mustServe bool // no fault was active, and enough nodes ran
}

// findPeriods also begins one with each round, because the clients pause before it.
func (m *Model) findPeriods() {
	moments := []time.Duration{0, history.Unbounded}
	for _, c := range m.conditions {
		if c.state&(impaired|away) != 0 && !c.isSupervised {
			moments = append(moments, c.possible.From, c.possible.Until)
		}
	}
	for _, s := range m.Stages {
		if s.Name == history.LoadStage {
			moments = append(moments, s.Began)
		}
	}
	slices.Sort(moments)
	moments = slices.Compact(moments)
	for i, from := range moments[:len(moments)-1] {
		p := period{Interval: Interval{from, moments[i+1]}}
		p.down = m.nodes(down, func(c *condition) bool { return c.possible.has(from) && !c.isSupervised })
		p.mustServe = m.MustServe(p.down) && len(m.possibly(impaired|stopped|cutOff, from)) == 0
		m.periods = append(m.periods, p)
	}
}

// owed returns the longest part of an interval in which the service had to answer. Each change of a node gives it new time.
func (m *Model) owed(i Interval) (longest Interval) {
	for _, p := range m.periods {
		if part := p.within(i); p.mustServe && part.Length() > longest.Length() {
			longest = part
		}
	}
	return longest
}

// owedBy returns for how long a node had had to answer at a time.
func (m *Model) owedBy(node int, at time.Duration) Interval {
	for _, p := range m.periods {
		if p.has(at) && p.mustServe && !slices.Contains(p.down, node) {
			return Interval{p.From, at}
		}
	}
	return Interval{}
}

// IsDisturbed reports whether a fault was active during an operation, or had ended a node before.
func (m *Model) IsDisturbed(op *history.Operation) bool {
	return m.find(impaired|down, func(c *condition) bool {
		return op.Overlaps(c.possible.From, c.possible.Until) || c.state == down && op.Invoked > c.possible.From
	}) != nil
}

// firstFault returns when the first fault began, or Unbounded.
func (m *Model) firstFault() time.Duration {
	first := history.Unbounded
	for _, c := range m.conditions {
		first = min(first, c.possible.From)
	}
	return first
}

// Delay returns for how long other work on the host kept the cycle waiting during an interval.
func (m *Model) Delay(i Interval) (delay time.Duration) {
	for _, s := range m.Stalls {
		if part := i.within(Interval{s.From, s.Until}).Length(); part > 0 {
			delay += time.Duration(float64(s.Delay) * float64(part) / float64(s.Until-s.From))
		}
	}
	return delay
}

// IsStarved reports whether the host explains a wait that the harness gave up: the service had less than half of the time.
func (m *Model) IsStarved(i Interval) bool { return m.Delay(i) > i.Length()/2 }
