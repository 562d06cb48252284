package runner

import (
	"math"
	"time"
)

// newSource returns the source of a campaign's own cycles. The pool may be nil.
func newSource(p *Plan, pool Pool, limit *timeLimit) source {
	numbers := newNumbering(p.First, p.First+p.Cycles)
	switch {
	case p.Repeat != nil:
		return newReplaySource(p, limit)
	case p.OnlyRegressions:
		return newRegressionSource(p, numbers, limit, order{})
	case p.Search != nil:
		return newRegressionSource(p, numbers, limit, newSearchSource(p, numbers, limit, pool == nil))
	}
	// Named faults keep their planned numbers, on which their random choices depend. Regression tests get the later ones, if there are any.
	regressionNumbers := numbers
	if p.For == 0 || p.Cycles < MaxCycles {
		regressionNumbers = newNumbering(p.First+p.Cycles, math.MaxInt)
	}
	switch {
	case p.For > 0:
		return newRegressionSource(p, regressionNumbers, limit, newAdaptiveSource(p, numbers, limit))
	case pool != nil:
		return newRegressionSource(p, regressionNumbers, limit, newPoolSource(p, pool))
	}
	return newRegressionSource(p, regressionNumbers, limit, newFixedSource(p))
}

// timeLimit says when the last cycle may begin. The zero value is no limit.
type timeLimit struct {
	deadline time.Time
	reserved time.Duration // before the deadline, for the control for losses
}

func (l *timeLimit) isOver() bool { return !l.deadline.IsZero() && !time.Now().Before(l.deadline) }

// numbering gives out cycle numbers, so that a number alone identifies a try's cycle.
type numbering struct {
	first int
	next  int
	end   int // the first number that is not available
}

func newNumbering(first, end int) *numbering { return &numbering{first: first, next: first, end: end} }

func (n *numbering) hasRoom(cycles int) bool { return cycles <= n.end-n.next }

// take returns the first of some numbers.
func (n *numbering) take(cycles int) int {
	n.next += cycles
	return n.next - cycles
}

// takeRest returns the first of all remaining numbers. Later calls return the same one.
func (n *numbering) takeRest() int {
	n.end = n.next
	return n.next
}

// skip marks the numbers up to that of a stored cycle as taken.
func (n *numbering) skip(cycle int) { n.next = max(n.next, cycle+1) }

// endBefore leaves the number of a stored cycle, and all later ones, to the source that takes the rest.
func (n *numbering) endBefore(cycle int) {
	if cycle >= n.first {
		n.end = min(n.end, cycle)
	}
}
