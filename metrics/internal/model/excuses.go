package model

import (
	"cmp"
	"slices"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
)

// Excuse counts events that would break a guarantee, if it were not for the state of some nodes during an interval.
type Excuse struct {
	Interval
	What   string // the kind of the events
	Count  int
	Nodes  []int
	Reason string

	AwaitsRestart bool // after a disk error
}

// The kinds of excused events.
const (
	failedRequests    = "failed requests"
	lostWrites        = "lost writes"
	missingOperations = "missing operations"
	changesAtRisk     = "changes at risk"
	exits             = "exits"
	cleanExits        = "clean exits under a restart policy"
	crashLines        = "crash lines"
	hinderedStarts    = "hindered starts"
	disagreements     = "disagreements"
	violations        = "violations of invariants"
	rises             = "rises of resource usage"
	// ReadOnlyNodes is the kind of the nodes that clients did not write to.
	ReadOnlyNodes = "read-only nodes"
)

// Excuses returns the excused events, in the order of time.
func (m *Model) Excuses() []Excuse {
	type use struct {
		what string
		c    *condition
	}
	var all []Excuse
	positions := map[use]int{}
	count := func(what string, c *condition) {
		if c == nil {
			return
		}
		i, isKnown := positions[use{what, c}]
		if !isKnown {
			i, positions[use{what, c}] = len(all), len(all)
			alike := m.nodes(c.state, func(d *condition) bool {
				return d == c || c.state == impaired && d.fault == c.fault && d.possible == c.possible
			})
			if len(alike) == 0 { // a kill during a start is not among the conditions
				alike = []int{c.node}
			}
			all = append(all, Excuse{Interval: c.possible, What: what, Nodes: each.Without(alike, []int{anyNode}), Reason: c.describe()})
			all[i].AwaitsRestart = c.awaitsRestart && !c.isTrusted
		}
		all[i].Count++
	}
	duties := findDuties(m)
	for i := range m.Operations {
		if op := &m.Operations[i]; !isServed(op) && !wasOwed(duties, op) {
			overlaps := func(c *condition) bool { return op.Overlaps(c.possible.From, c.possible.Until) }
			count(failedRequests, cmp.Or(m.find(down, overlaps), m.find(impaired, overlaps)))
		}
	}
	for _, e := range m.Exits {
		if isRecycling(e) {
			count(cleanExits, m.exitExcuse(e))
		} else if !e.Expected {
			count(exits, m.exitExcuse(e))
		}
	}
	for _, l := range m.CrashLines {
		count(crashLines, m.crashLineExcuse(l))
	}
	for _, r := range m.Restarts {
		count(hinderedStarts, m.startExcuse(r))
	}
	for _, v := range m.Invariants {
		if broken, _ := v.Violation(); broken != nil {
			count(violations, m.waiver(v, *broken))
		}
	}
	for _, k := range m.Checkpoints {
		if m.promised.Convergent && !m.MustAgree(k) && !m.hasAgreed(k) {
			count(disagreements, cmp.Or(
				m.find(away, func(c *condition) bool { return c.possible.has(k.At) }),
				m.find(impaired|down, func(c *condition) bool { return c.possible.From <= k.At })))
		}
	}
	all = slices.Concat(all, coordinationExcuses(m), growthExcuses(m), toleratedOperations(m))
	all = slices.DeleteFunc(append(append(all, m.excusedLosses()...), m.readOnlyNodes()), func(e Excuse) bool { return e.Count == 0 })
	slices.SortStableFunc(all, func(a, b Excuse) int { return cmp.Compare(a.From, b.From) })
	return all
}

func (c *condition) describe() string {
	if c.isSupervised {
		return "restarted by its policy"
	}
	if c.isTrusted {
		return "is trusted, and awaits its restart after " + c.fault.Fault
	}
	if c.awaitsRestart {
		return "may refuse requests until its restart after " + c.fault.Fault
	}
	if c.fault == nil {
		return "down after an exit"
	}
	return map[state]string{
		impaired: "under ", stopped: "stopped by ", cutOff: "cut off by ", down: "down after ", gone: "removed by ", failing: "allowed to exit after ",
		lossy: "may have lost data in ",
	}[c.state] + c.fault.Fault
}

// hasAgreed reports whether all readings of a checkpoint show the same rows.
func (m *Model) hasAgreed(c Checkpoint) bool {
	return !slices.ContainsFunc(m.ByNamespace(), func(h *history.History) bool {
		readings := m.Comparable(c.Readings(h))
		return slices.ContainsFunc(readings, func(o history.Observation) bool { return !o.SameRows(readings[0]) })
	})
}

// excusedLosses counts for each rollback the changes that were not checked, and of rows the writes that are on no node at the end.
func (m *Model) excusedLosses() []Excuse {
	var all []Excuse
	after := history.Never
	for _, r := range m.Rollbacks {
		atRisk := Excuse{Interval: r.Interval, What: changesAtRisk, Nodes: r.nodes, Reason: "may have lost all guaranteed copies in " + r.fault.Fault}
		lost, concerned := atRisk, Interval{after + 1, r.Before + 1}
		for i := range m.Operations {
			if op := &m.Operations[i]; isAck(op) && concerned.has(op.Invoked) {
				atRisk.Count++
			}
		}
		if lost.What = lostWrites; m.HasRows() {
			for _, n := range m.Namespaces() {
				lost.Count += len(slices.DeleteFunc(n.RolledBack(), func(op *history.Operation) bool { return !concerned.has(op.Invoked) }))
			}
		}
		all, after = append(all, atRisk, lost), max(after, r.Before)
	}
	return all
}

// RolledBack returns the acknowledged writes that are on no node at the end, as a rollback allows.
func (r *Rows) RolledBack() []*history.Operation {
	held := r.HeldByAny(r.LastObservationsAt(history.AtFinal))
	writes := r.writesAfter(history.Never, history.Observation{Began: history.Unbounded, Ended: history.Unbounded})
	return slices.DeleteFunc(writes, func(op *history.Operation) bool {
		return r.Model.Holds(op, history.Unbounded) || held.Has(r.KeyNumber(op.Key))
	})
}

func (m *Model) readOnlyNodes() Excuse {
	e := Excuse{Interval: Interval{0, history.Unbounded}, What: ReadOnlyNodes, Reason: "acknowledged no write, not even in the warm-up"}
	if len(m.Writers) > 0 {
		e.Nodes = slices.DeleteFunc(m.Serving(m.Writers...), func(node int) bool {
			return m.hasAck(func(op *history.Operation) bool { return op.Node == node })
		})
	}
	e.Count = len(e.Nodes)
	return e
}
