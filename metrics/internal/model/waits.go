package model

import (
	"cmp"
	"slices"
	"time"

	"chaosctl/metrics/history"
)

// Wait is an interval in which clients or the harness waited for the service.
type Wait struct {
	Interval
	What        string
	Allowance   time.Duration // beyond the limit
	Error       string        // the last one of an operation, or that of a reading; What is the reading's node then
	Commonest   string        // of the errors of an operation; may be empty
	Operation   string        // that was not served
	Control     string        // of a declined operation: what a cluster without faults did with it
	IsTotal     bool          // its node served no other one either
	IsOfUser    bool          // its node served other users
	IsRestart   bool
	IsOver      bool // the awaited event has happened
	IsOperation bool // of the liveness check; What says who did not serve it
	IsRelapse   bool // the node had been read since the faults, and the wait counts from its next failure
	IsFailover  bool // the others had to take over from a node that was down

	hasTimeouts bool            // its requests failed slowly, so a short delay of each may explain it
	attempts    int             // of an operation
	status      int             // with which that was declined
	words       string          // as in history.LivenessWait
	node        int             // the same
	sample      *history.Sample // the same
}

func (w Wait) exceeds(limit time.Duration) bool { return w.Length()-w.Allowance > limit }

// RestartWaits returns how long each restart took that succeeded.
func RestartWaits(m *Model) (waits []Wait) {
	for _, r := range m.Restarts {
		if r.Ready != history.Never {
			waits = append(waits, Wait{Interval: m.StartTime(r), What: "the restart of " + m.Roles.Label(r.Node), IsOver: true, IsRestart: true})
		}
	}
	return waits
}

// Overdue returns the waits beyond the recovery limit, the likeliest cause of the others first.
func Overdue(m *Model) []Wait {
	agreements, _ := m.Agreements()
	waits := slices.Concat(RestartWaits(m), agreements, outages(m))
	waits = slices.DeleteFunc(waits, func(w Wait) bool { return !w.exceeds(m.Expectations.MaxRecovery) })
	slices.SortStableFunc(waits, func(a, b Wait) int { return cmp.Or(precedence(a)-precedence(b), cmp.Compare(a.From, b.From)) })
	return append(waits, m.Unreadable()...)
}

// precedence puts the outages of a whole cluster first. If there is one, the failover is not the cause of the others.
func precedence(w Wait) int {
	if w.IsOperation && !w.IsFailover {
		return 0
	}
	return 1
}

// IsDueToHost reports whether a starved host explains why a wait exceeded a limit.
func (m *Model) IsDueToHost(w Wait, limit time.Duration) bool {
	if m.Delay(w.Interval) > w.Length()/10 && m.timedOutBefore(m.firstFault()) { // the delays of processes that wait for each other add up
		return true
	}
	if w.IsOperation {
		hadTooLittle := w.Length()-w.Allowance-m.Delay(w.Interval) <= limit
		return hadTooLittle || w.hasTimeouts && m.Delay(w.Interval) > w.Length()/10
	}
	if w.IsOver {
		return w.Length()-m.Delay(w.Interval) <= limit
	}
	return m.IsStarved(w.Interval) || w.hasTimeouts && m.Delay(w.Interval) > w.Length()/10
}

// Agreements returns how long the nodes took to agree whenever they had to. The reading that shows it does not count, because it
// may be slow. It also returns the nodes that could not be read then: they may have agreed long before.
func (m *Model) Agreements() (waits []Wait, unread []int) {
	if len(m.Unlisted) > 0 { // the harness has waited for rows that the list leaves out
		return nil, nil
	}
	for _, c := range m.Checkpoints {
		if c.since == 0 || !m.MustAgree(c) && !m.MustCatchUp(c) {
			continue
		}
		unread = append(unread, c.unread...)
		w := Wait{Interval: Interval{c.Began, c.At}, What: "the agreement of the nodes"}
		if w.IsOver = w.Length() <= m.Expectations.MaxRecovery; !w.IsOver && m.hasAgreed(c) {
			w.IsOver, w.Until = true, w.Until-c.longest // they may have agreed just after the reading before had begun
		}
		if len(c.unread) == 0 && !m.MayHide(c) { // else the harness may have waited for more than the service owed
			waits = append(waits, w)
		}
	}
	slices.Sort(unread)
	return waits, slices.Compact(unread)
}

// Unreadable returns the nodes that had to answer for longer than the recovery limit, and failed the last reading of a settling.
func (m *Model) Unreadable() (waits []Wait) {
	if !m.Expectations.HasProbes() || m.Interrupted { // the harness did not wait for them
		return nil
	}
	for _, c := range append(slices.DeleteFunc(m.Earlier(), func(c Checkpoint) bool { return !m.IsComplete(c) }), m.Last(history.AtFinal)) {
		for _, o := range c.Readings(m.History) {
			if w := m.unreadableUntil(o); !o.Readable() && w.Length() > m.Expectations.MaxRecovery {
				waits = append(waits, w)
			}
		}
	}
	return waits
}

// unreadableUntil returns the wait that ends with a failed reading.
func (m *Model) unreadableUntil(last history.Observation) Wait {
	owed := m.owedBy(last.Node, last.Ended)
	w := Wait{Interval: owed, What: m.nameOf(m.server(last.Node)), Error: last.Error}
	failsFrom := last.Began
	for _, o := range slices.Backward(m.Observations) {
		switch {
		case o.Node != last.Node, o.Namespace != last.Namespace, o.Began < owed.From, o.Ended > owed.Until:
		case o.Stage == history.AtStart, o.Stage == history.AtFirst, o.Stage == history.DuringLoad: // they are not repeated after a failure
		case o.Readable():
			w.From, w.IsRelapse = failsFrom, true
			return w
		default:
			failsFrom = min(failsFrom, o.Began)
		}
	}
	return w
}

// FirstAck returns how long clients waited for an acknowledgement after a fault had ended. After a kill, it counts from the kill,
// and leaves out the probes after the restart.
func (m *Model) FirstAck(w history.FaultWindow) Wait {
	wait, until := Wait{What: "the next acknowledgement after " + w.Fault}, history.Unbounded
	if !w.HasInterval() || !w.IsHealed() {
		return wait
	}
	if !m.HasFullCopies() && m.Expectations.HasProbes() {
		return m.slowestShardAfter(w.Healed)
	}
	counts := func(op *history.Operation) bool {
		return op.Kind != history.Read && op.Returned > w.Healed && op.Returned < until && !m.IsRecoveryProbe(op)
	}
	for i := range m.Operations {
		op := &m.Operations[i]
		// A response that was on its way shows no failover. Stored campaigns keep the numbers that their gates have judged.
		wasOnItsWay := w.Killed && op.Invoked < w.Healed && len(m.Liveness) > 0
		if op.Outcome == history.OK && counts(op) && !wasOnItsWay {
			wait.Interval, wait.IsOver, until = Interval{max(op.Invoked, w.Healed), op.Returned}, true, op.Returned
		}
	}
	for i := range m.Operations {
		if op := &m.Operations[i]; counts(op) && op.Returned-w.Healed > wait.Length() {
			wait.Interval = Interval{w.Healed, op.Returned}
		}
	}
	return wait
}

// Takeover returns the time from a crash until the service acknowledged a write that was sent after it. It returns 0 unless
// the crash is the only fault, and the write came before the restart.
func (m *Model) Takeover() (took time.Duration) {
	if len(m.FaultWindows) != 1 || !m.FaultWindows[0].Killed || !m.FaultWindows[0].IsHealed() {
		return 0
	}
	crash, until := m.FaultWindows[0].Healed, history.Unbounded
	for _, r := range m.Restarts {
		until = min(until, m.StartTime(r).From)
	}
	if !m.HasFullCopies() {
		if wait := m.slowestShard(Interval{crash, until}); wait.IsOver {
			return wait.Length()
		}
		return 0
	}
	for i := range m.Operations {
		if op := &m.Operations[i]; op.Kind != history.Read && op.Outcome == history.OK && op.Invoked > crash && op.Returned < until {
			took, until = op.Returned-crash, op.Returned
		}
	}
	return took
}

const (
	minTimeout = 200 * time.Millisecond // the default quorum timeout; a faster response is no timeout
	largePart  = 0.2
)

// timedOutBefore reports whether a large part of the planned changes failed slowly before a time, as on a host that is too busy.
func (m *Model) timedOutBefore(until time.Duration) bool {
	var changes, timeouts float64
	for i := range m.Operations {
		if op := &m.Operations[i]; !op.Probe && m.isJudged(op) && op.ContainedIn(0, until) {
			if changes++; op.Outcome == history.Unknown && op.Latency() >= minTimeout {
				timeouts++
			}
		}
	}
	return timeouts > largePart*changes
}

// isServed counts an answer about the data, such as "no such row", as service.
func isServed(op *history.Operation) bool {
	return op.Outcome == history.OK || op.NotFound || op.Mismatch
}

// server returns the node to which the outcome of a request is due.
func (m *Model) server(asked int) int {
	if m.Expectations.Routed {
		return anyNode
	}
	return asked
}

func (m *Model) nameOf(node int) string {
	if node == anyNode {
		return "the service"
	}
	return m.Roles.Label(node)
}

// isJudged reports whether an operation is a change that a healthy service acknowledges. It may refuse a transaction, or an operation
// of an unknown family, for reasons of its own.
func (m *Model) isJudged(op *history.Operation) bool {
	mayRefuse := !m.HasRows() && m.Expectations.Family != history.Queues
	return op.Kind != history.Read && !op.NotFound && !op.Mismatch && (op.Outcome != history.Refused || !mayRefuse)
}
