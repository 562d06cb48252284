package model

import (
	"fmt"
	"slices"
	"time"

	"chaosctl/metrics/history"
)

// AllowsExit reports whether a node may end by itself at a time. Many databases do that deliberately, if the result of a write is
// unknown, or if they find no peers at their start.
func (m *Model) AllowsExit(e history.Exit) bool {
	return m.Roles.Of(e.Node).External || m.exitExcuse(e) != nil
}

func (m *Model) exitExcuse(e history.Exit) *condition {
	if isRecycling(e) {
		return m.find(down, func(c *condition) bool { return c.node == e.Node && c.possible.has(e.At) })
	}
	for _, r := range m.Restarts {
		if r.Node == e.Node && r.Ready == history.Never && m.nextExit(r.Node, r.Started) == e.At && !slices.Contains(m.Unstated, needsPeers) {
			if _, c := m.startsFrom(r, e.At); c != nil && c.state != impaired {
				return c
			}
		}
	}
	return m.find(failing, func(c *condition) bool {
		return c.node == e.Node && c.possible.has(e.At) && c.suitsPolicy(e)
	})
}

// ExternalExit returns the exit of a node that stands for a third party, or nil. The service is not to blame for anything after it.
func ExternalExit(h *history.History) *history.Exit {
	for i, e := range h.Exits {
		if !e.Expected && h.Roles.Of(e.Node).External {
			return &h.Exits[i]
		}
	}
	return nil
}

// AllowsCrashLine reports whether a node may have written a line while it was allowed to exit. Damaged data has that excuse only
// if its reads have failed: SQLite takes EIO for damage.
func (m *Model) AllowsCrashLine(l history.CrashLine) bool {
	return m.Roles.Of(l.Node).External || m.crashLineExcuse(l) != nil
}

func (m *Model) crashLineExcuse(l history.CrashLine) *condition {
	return m.find(failing, func(c *condition) bool {
		if l.Damage && c.fault.Facts[history.ReadsFail] == 0 {
			return false
		}
		return c.node == l.Node && (l.Until == 0 || c.possible.meets(l.From, l.Until))
	})
}

// StartTime returns the part of a restart in which the node had to become ready. It ends with the process if the node did not.
func (m *Model) StartTime(r history.Restart) Interval {
	until := r.Ready
	if until == history.Never {
		until = m.nextExit(r.Node, r.Started)
	}
	from, _ := m.startsFrom(r, until)
	return Interval{from, until}
}

// AllowsFailedStart reports whether a node need not have become ready. The next start counts instead.
func (m *Model) AllowsFailedStart(r history.Restart) bool {
	return r.BySupervisor || m.startExcuse(r) != nil
}

func (m *Model) startExcuse(r history.Restart) *condition {
	until := m.StartTime(r).Until
	from, obstacle := m.startsFrom(r, until)
	if limit := m.Expectations.MaxRecovery; r.Ready == history.Never {
		if kill := m.killAt(r.Node, until); kill != nil && kill.possible.From > r.Started {
			return kill
		}
		if limit > 0 && until != history.Unbounded && until-from > limit { // it had its time after the obstacle
			obstacle = nil
		}
	}
	if r.Ready != history.Never || obstacle != nil && obstacle.state != impaired {
		return obstacle
	}
	isRepeated := m.nextRestart(r.Node, r.Started) != nil
	if obstacle != nil && isRepeated {
		return obstacle
	}
	return m.find(failing, func(c *condition) bool {
		return c.node == r.Node && (isRepeated && c.possible.has(until) || c.fault.Disk == history.DiskCorrupt && c.possible.has(r.Started))
	})
}

// startsFrom returns from when nothing hindered a start that lasted until a time, and the last obstacle before.
func (m *Model) startsFrom(r history.Restart, until time.Duration) (from time.Duration, obstacle *condition) {
	from = r.Started
	for _, p := range m.periods {
		for part := p.within(Interval{r.Started, until}); part.Length() > 0; {
			next := min(part.Until, m.nextStart(part.From))
			if c := m.obstacle(r, part.From, false); c != nil {
				if obstacle = c; m.obstacle(r, part.From, true) != nil {
					from = next
				}
			}
			part.From = next
		}
	}
	return from, obstacle
}

func (m *Model) nextStart(after time.Duration) time.Duration {
	next := history.Unbounded
	for _, r := range m.Restarts {
		if r.Started > after {
			next = min(next, r.Started)
		}
	}
	return next
}

// hangsInStart reports whether a node is in a start that the harness had to give up. Nodes that wait for each other get no time for that.
func (m *Model) hangsInStart(node int, at time.Duration) bool {
	return slices.ContainsFunc(m.Restarts, func(r history.Restart) bool {
		if r.Node != node || r.Started > at || r.Ready != history.Never {
			return false
		}
		exit, next := m.nextExit(node, r.Started), m.nextRestart(node, r.Started)
		return m.isSignaled(node, exit) && m.killAt(node, exit) == nil && (next == nil || at < next.Started)
	})
}

func (m *Model) isSignaled(node int, exit time.Duration) bool {
	return slices.ContainsFunc(m.Exits, func(e history.Exit) bool { return e.Node == node && e.At == exit && e.Expected })
}

// killAt returns the fault that has ended a process at a time, or nil.
func (m *Model) killAt(node int, exit time.Duration) *condition {
	for i, w := range m.FaultWindows {
		during := Interval{w.InjectStarted, orUnbounded(w.Healed)}
		isHit := (w.Killed || w.Restarted) && slices.Contains(w.Nodes, node) || slices.Contains(w.Guests, node)
		if isHit && during.meets(exit-1, exit) && m.isSignaled(node, exit) {
			return &condition{state: down, node: node, possible: during, fault: &m.FaultWindows[i]}
		}
	}
	return nil
}

// obstacle returns a condition that may keep a starting node from being ready at a time, or nil: it cannot reach a quorum, or a fault acts on it.
// The harness starts a node alone only if that needs no peers. It restarts all others together, so they are no obstacle.
func (m *Model) obstacle(r history.Restart, at time.Duration, ignoresHung bool) *condition {
	var absent []int
	var own, last *condition
	for i := range m.conditions {
		switch c := &m.conditions[i]; {
		case !c.possible.has(at) || c.fault != nil && c.fault.UntilSettled:
		case c.node == r.Node && c.state == impaired:
			own = c
		case c.node == r.Node && c.state == cutOff:
			absent, last = append(absent, c.peers...), c
		case c.node != r.Node && (c.state&(impaired|stopped|gone) != 0 || c.state == down && r.Signaled > 0 && (!ignoresHung || !m.hangsInStart(c.node, at))):
			if absent = append(absent, c.node); last == nil || last.state == impaired {
				last = c
			}
		}
	}
	if r.Joined && !m.MustServe(absent) {
		return last
	}
	return own
}

// DescribeExit says that a process ended by itself.
func DescribeExit(m *Model, e history.Exit) string {
	text := fmt.Sprintf("the process of %s ended by itself after %v: %s", m.Roles.Label(e.Node), e.At.Round(time.Millisecond), e.Status)
	if e.LeftDown {
		text += ", and its restart policy leaves it down"
	}
	if e.Message != "" {
		text += fmt.Sprintf("; its log says %q", e.Message)
	}
	return text
}

// DescribeFailedStart says that a node did not become ready.
func DescribeFailedStart(m *Model, r history.Restart) string {
	how := "on its own data"
	if m.IntactSince(r.Node, r.Started) != history.Never {
		how = "after a loss of data"
	}
	return fmt.Sprintf("%s was restarted %s, and did not become ready: %s", m.Roles.Label(r.Node), how, r.Error)
}
