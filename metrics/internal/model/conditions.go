package model

import (
	"slices"
	"time"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
)

// anyNode stands for the service as a whole.
const anyNode = -1

// findConditions derives the conditions of nodes from fault windows, exits and restarts.
func (m *Model) findConditions() {
	lost := m.GoneNodes()
	for i := range m.FaultWindows {
		w := &m.FaultWindows[i]
		if w.InjectStarted == history.Never {
			continue
		}
		m.addWindow(w)
		addAwaitedRestarts(m, w)
		for node := range m.Roles.Size() {
			if until := m.ReliesOnRestartUntil(*w, node); until != history.Never {
				until = min(until, m.crashLoopAfter(w, node))
				m.add(condition{fault: w, possible: Interval{w.InjectStarted, until}, needsRestart: true}, failing, node)
			}
		}
		for _, node := range w.Nodes {
			m.addAftermath(w, node, slices.Contains(lost, node) && (w.Disk == history.DiskGone || w.Disk == history.DiskCorrupt))
		}
		for _, node := range w.Guests {
			getsErrors := w.Facts[history.ReadsFail] > 0 || !slices.Contains(w.ReadOnlyGuests, node)
			if w.DiskFailed && getsErrors {
				m.add(condition{fault: w, possible: Interval{w.InjectStarted, m.recoveredAfter(node, orUnbounded(w.Healed))}}, failing, node)
			}
		}
	}
	for _, e := range m.Exits {
		m.addExit(e)
	}
}

func (m *Model) add(c condition, s state, nodes ...int) {
	for _, node := range nodes {
		c.state, c.node = s, node
		m.conditions = append(m.conditions, c)
	}
}

// tracedInterval returns the time in which a fault slowed down each system call of its node, while it waited for one of them.
func tracedInterval(w *history.FaultWindow) Interval {
	length := time.Duration(w.Facts[history.TracedMS]) * time.Millisecond
	switch {
	case w.Held:
		return Interval{max(0, w.InjectStarted-length), w.InjectStarted}
	case w.Restarted && w.IsHealed():
		return Interval{max(w.InjectStarted, w.Healed-length), w.Healed}
	}
	return Interval{}
}

// addWindow adds the conditions that end with the heal.
func (m *Model) addWindow(w *history.FaultWindow) {
	c := condition{fault: w, possible: Interval{w.InjectStarted, orUnbounded(w.Healed)}}
	if w.HasInterval() && m.AckWhileStopped(*w) == nil {
		c.proven = Interval{w.ActiveFrom, w.HealStarted}
	}
	switch {
	case w.Restarted && w.Facts[history.OperationsAffected] == 0: // between its steps, nothing is wrong
	case len(w.Nodes) == 0:
		m.add(c, impaired, anyNode)
	default:
		m.add(c, impaired, slices.Concat(w.Nodes, w.Guests)...)
	}
	if traced := tracedInterval(w); traced.Length() > 0 {
		m.add(condition{fault: w, possible: traced}, impaired, w.Nodes...)
	}
	m.add(c, stopped, w.Stopped...)
	if w.Held { // the other threads may have waited for the held one, but nothing proves it
		m.add(condition{fault: w, possible: c.possible}, stopped, w.Nodes...)
	}
	all := history.Roles(nil).Serving(m.Expectations.Nodes)
	for _, node := range all {
		if c.peers = w.Unreachable(node); slices.Contains(w.Isolated, node) {
			c.peers = each.Without(all, []int{node})
		}
		if len(c.peers) > 0 {
			m.add(c, cutOff, node)
		}
	}
}

// addAftermath adds the conditions of a node that outlast the heal.
func (m *Model) addAftermath(w *history.FaultWindow, node int, isLost bool) {
	c := condition{fault: w, at: max(w.InjectStarted, w.ActiveFrom), possible: Interval{w.InjectStarted, history.Unbounded}}
	if !w.Killed { // the heal remounts a disk that has failed
		c.at = max(c.at, w.Healed)
	}
	losesUnsynced := m.promised.Unsynced && w.Facts[history.DisksCut] > 0 && m.Roles.Of(node).HoldsData
	if w.Disk != history.DiskIntact || losesUnsynced {
		m.add(c, lossy, node)
	}
	if isLost {
		m.add(c, gone, node)
	}
	if w.Disk == history.DiskCorrupt {
		m.add(c, failing, node)
	}
	if w.Killed {
		killed := c
		if !isLost {
			killed.possible.Until = m.returnedAfter(node, w.InjectStarted)
		}
		if w.HasInterval() && m.WasKilled(w, node) {
			killed.proven = Interval{w.ActiveFrom, m.absentUntil(node, w.InjectStarted) - 1}
		}
		m.add(killed, down, node)
	}
	if w.DiskFailed || w.Starved {
		c.possible.Until = m.recoveredAfter(node, c.at)
		m.add(c, failing, node)
	}
}

// addExit adds the end of a process, unless a kill stands for it.
func (m *Model) addExit(e history.Exit) {
	if m.find(down, func(c *condition) bool { return c.node == e.Node && c.possible.has(e.At) && !c.isSupervised }) != nil {
		return
	}
	c := condition{at: e.At, possible: Interval{e.At, m.returnedAfter(e.Node, e.At)}, isSupervised: e.Supervised}
	for i, w := range m.FaultWindows {
		isHit := !w.Killed && slices.Contains(w.Nodes, e.Node) || slices.Contains(w.Guests, e.Node)
		if isHit && w.MayLeaveDown() && w.InjectStarted <= e.At {
			c.fault = &m.FaultWindows[i]
		}
	}
	if r := m.nextRestart(e.Node, e.At); r != nil && r.Signaled > 0 {
		m.add(condition{fault: c.fault, possible: Interval{r.Signaled, e.At}}, impaired, e.Node) // it shuts down
		if m.nextExit(e.Node, e.At) > r.Started {                                                // else the history lacks a start
			c.proven = Interval{e.At, r.Started}
		}
	} else if w := c.fault; w != nil && w.Restarted && len(w.Nodes) == 1 && m.nextExit(e.Node, w.InjectStarted) == e.At {
		// The fault has cut the next start short, so no restart has the time of its signal.
		m.add(condition{fault: w, possible: Interval{w.InjectStarted, e.At}}, impaired, e.Node)
	}
	if c.fault == nil && m.Roles.Of(e.Node).Restarts {
		if cause := m.find(failing, func(f *condition) bool { return f.node == e.Node && f.possible.has(e.At) }); cause != nil {
			c.fault = cause.fault
		}
	}
	m.add(c, down, e.Node)
}

// WasKilled reports whether a signal from the harness ended the process of a node after an injection, and before its next restart.
func (m *Model) WasKilled(w *history.FaultWindow, node int) bool {
	next := m.nextRestart(node, w.InjectStarted)
	return slices.ContainsFunc(m.Exits, func(e history.Exit) bool {
		return e.Node == node && e.Expected && e.At >= w.InjectStarted && (next == nil || e.At < next.Started)
	})
}

func (m *Model) nextRestart(node int, after time.Duration) (next *history.Restart) {
	for i, r := range m.Restarts {
		if r.Node == node && r.Started > after && (next == nil || r.Started < next.Started) {
			next = &m.Restarts[i]
		}
	}
	return next
}

func (m *Model) nextExit(node int, after time.Duration) time.Duration {
	next := history.Unbounded
	for _, e := range m.Exits {
		if e.Node == node && e.At > after {
			next = min(next, e.At)
		}
	}
	return next
}

// returnedAfter returns when a node was next ready and could reach the others.
func (m *Model) returnedAfter(node int, after time.Duration) time.Duration {
	next := history.Unbounded
	for _, r := range m.Restarts {
		if r.Node == node && r.Started >= after {
			next = min(next, orUnbounded(r.Rejoined))
		}
	}
	return next
}

// absentUntil returns from when a killed node may have heard from the others. It may store changes before it is ready.
func (m *Model) absentUntil(node int, killed time.Duration) time.Duration {
	if r := m.nextRestart(node, killed); r != nil && (r.Joined || r.Rejoined == history.Never) {
		return r.Started
	}
	return m.returnedAfter(node, killed)
}

// recoveredAfter returns until when a node may exit because of a fault that was healed. A database may notice an error seconds
// later. That ends with its restart. Once the nodes have settled, it also ends with the next round or the recovery limit.
func (m *Model) recoveredAfter(node int, healed time.Duration) time.Duration {
	until, settled := history.Unbounded, history.Unbounded
	if r := m.nextRestart(node, healed); r != nil {
		until = r.Started
	}
	for _, s := range m.Stages {
		switch {
		case s.Began < healed:
		case s.Name == string(history.AtSettleB):
			if settled = s.Ended; m.Expectations.MaxRecovery > 0 {
				until = min(until, max(s.Ended, healed+m.Expectations.MaxRecovery))
			}
		case s.Name == history.LoadStage:
			until = min(until, settled)
		}
	}
	return until
}
