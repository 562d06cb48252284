// Package model derives from a history the state of its cluster at every instant, and from that and the promised guarantees what
// the service owed: what a read may return, which requests it had to serve, and which guarantees were put to the test.
//
// Only this package decides what a fault excuses. An excuse rests on the interval in which a condition was possible, and an
// accusation on the interval in which it is proven.
package model

import (
	"slices"
	"time"

	"chaosctl/metrics/history"
)

// Model is a history with the state of its cluster over time. It is not safe for concurrent use.
type Model struct {
	*history.History
	Checkpoints []Checkpoint // in the order of time
	Rollbacks   []Rollback   // in the order of time

	promised           history.Guarantees
	conditions         []condition
	periods            []period
	namespaces, fields []*Rows // nil until they are used
}

// New derives the model of a history, which may be incomplete.
func New(h *history.History) *Model {
	m := &Model{History: h, promised: h.Expectations.Guarantees}
	m.findCheckpoints()
	m.findConditions()
	m.findRollbacks()
	m.findPeriods()
	return m
}

// Interval is the time from From to just before Until.
type Interval struct{ From, Until time.Duration }

// Length returns the duration of the interval.
func (i Interval) Length() time.Duration { return max(0, i.Until-i.From) }

func (i Interval) has(at time.Duration) bool { return i.From <= at && at < i.Until }

func (i Interval) meets(from, until time.Duration) bool { return i.From <= until && from < i.Until }

func (i Interval) covers(op *history.Operation) bool {
	return i.Length() > 0 && op.ContainedIn(i.From, i.Until)
}

func (i Interval) within(other Interval) Interval {
	return Interval{max(i.From, other.From), min(i.Until, other.Until)}
}

// state is a set of the things that can be wrong with a node.
type state uint8

const (
	impaired state = 1 << iota // a fault acts on it, in any way
	stopped                    // its processes do not run
	cutOff                     // it exchanges no packets with some peers
	down                       // its process has ended, and it is not back in the cluster
	gone                       // it never returns
	failing                    // it lacks a working disk, memory, files or another role, so it may exit
	lossy                      // it may lack data that it had stored, and has not caught up

	away = stopped | cutOff | down
)

// condition is the state of one node during an interval.
type condition struct {
	state    state
	node     int
	possible Interval
	proven   Interval             // empty without a proof
	at       time.Duration        // of down and lossy: the latest time at which the process or the data was there
	peers    []int                // of cutOff
	fault    *history.FaultWindow // the cause; nil if the node ended by itself

	isSupervised  bool // of down: a restart policy brings the node back, so it owes service all the time
	needsRestart  bool // of failing: the exit is allowed only because the node returns
	awaitsRestart bool // of impaired: its disk works again, but the process need not use it
	isTrusted     bool // of awaitsRestart: its role allows that, so the application guarantees no less
}

// nodes returns the nodes with a condition that matches, in order.
func (m *Model) nodes(states state, matches func(*condition) bool) []int {
	var nodes []int
	for i := range m.conditions {
		if c := &m.conditions[i]; c.state&states != 0 && matches(c) {
			nodes = append(nodes, c.node)
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// find returns the first condition that matches, or nil.
func (m *Model) find(states state, matches func(*condition) bool) *condition {
	for i := range m.conditions {
		if c := &m.conditions[i]; c.state&states != 0 && matches(c) {
			return c
		}
	}
	return nil
}

// possibly returns the nodes that may have been in one of some states at a time.
func (m *Model) possibly(states state, at time.Duration) []int {
	return m.nodes(states, func(c *condition) bool { return c.possible.has(at) })
}

// lastAt returns when a node last came into a state up to a time, or Never.
func (m *Model) lastAt(states state, node int, until time.Duration) time.Duration {
	last := history.Never
	for i := range m.conditions {
		if c := &m.conditions[i]; c.state&states != 0 && c.node == node && c.at <= until {
			last = max(last, c.at)
		}
	}
	return last
}

// Hit returns the nodes on which a fault had an observed effect up to a time. An action may delay requests, but its node misses nothing.
func (m *Model) Hit(until time.Duration) []int {
	return m.nodes(impaired|down, func(c *condition) bool { return c.isEffective() && !c.fault.Action && c.possible.From <= until })
}

// HasEffect reports whether a fault or an action had an observed effect.
func (m *Model) HasEffect() bool { return m.find(impaired|down, (*condition).isEffective) != nil }

func (c *condition) isEffective() bool { return c.fault != nil && c.fault.Effective }

// Killed returns the nodes that faults killed or made exit.
func (m *Model) Killed() []int {
	return m.nodes(down, (*condition).isEffective)
}

// copies returns the number of nodes that hold an acknowledged change.
func (m *Model) copies() int { return max(1, min(m.Expectations.Quorum, len(m.Holding()))) }

func orUnbounded(at time.Duration) time.Duration {
	if at == history.Never {
		return history.Unbounded
	}
	return at
}
