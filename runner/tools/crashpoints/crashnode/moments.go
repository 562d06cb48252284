package crashnode

import (
	"slices"
	"sort"
	"syscall"
	"time"

	"chaosctl/cluster/disk/durable"
	"chaosctl/cluster/hook/filecall"
	"chaosctl/metrics/history"
	"chaosctl/runner/crashplan"
	"chaosctl/runner/schedule"
	"chaosctl/runner/tools/crashpoints/calls"
)

// Life holds the phases and calls of a recording. It is empty if the recording ends with the first load.
type Life struct {
	Began map[crashplan.Phase]time.Duration
	Marks []Moment           // the crash points between flushes, in the order of time
	Calls []calls.Occurrence // the calls that are worth a fault
	Syncs []calls.Occurrence // the node's syncs, which give names to the flushes of a drive

	HasStopped bool   // the node has ended within its grace period
	Omission   string // why the recording lacks a phase
}

// Moment is a time of a recording at which the node can crash.
type Moment struct {
	crashplan.Call // the call that is about to run; it has no name at the end of a phase
	At             time.Duration
	Flush          int  // the index of the flush that it interrupts, or else of the next flush
	IsMark         bool // it interrupts no flush
	Events         int  // for a mark, the number of the model's events before it
	IsEnd          bool // it is the end of a phase
	States         []durable.State
}

// Fault returns the kind of fault that leaves a state.
func (m Moment) Fault(state durable.State) string {
	switch {
	case state != durable.Killed:
		return schedule.CrashPointFault
	case m.IsEnd && m.Phase == crashplan.Stop:
		return stopFault
	}
	return schedule.KillPointFault
}

// Moments returns the flushes and the marks in the order of time.
func (r *Recording) Moments() (all []Moment) {
	marks := r.Marks
	for i := range r.FlushCount() {
		flush := Moment{Call: r.callOf(i), At: r.FlushTime(i), Flush: i, IsEnd: i+1 == r.FlushCount(), States: r.States(i)}
		for ; len(marks) > 0 && marks[0].At <= flush.At; marks = marks[1:] {
			mark := marks[0]
			mark.Flush = i
			all = append(all, mark)
		}
		all = append(all, flush)
	}
	return all
}

// maxFlushLag is the longest time between a sync of the node and the flush of the drive that it causes. A later flush gets no name, because
// ext4 also flushes by itself.
const maxFlushLag = 100 * time.Millisecond

func (r *Recording) callOf(flush int) crashplan.Call {
	at := r.FlushTime(flush)
	call := crashplan.Call{Phase: r.phaseAt(at)}
	if r.IsModelled() {
		call.Name = r.Model.Flushes[flush].Call
		call.File = r.Model.Flushes[flush].File
		return call
	}
	last := sort.Search(len(r.Syncs), func(i int) bool { return r.Syncs[i].At > at }) - 1
	if last >= 0 && at-r.Syncs[last].At < maxFlushLag && flush+1 < r.FlushCount() {
		call.Name = filecall.Sync
		call.File = r.Syncs[last].File
	}
	return call
}

func (r *Recording) phaseAt(at time.Duration) crashplan.Phase {
	for _, phase := range []crashplan.Phase{crashplan.Reopening, crashplan.Stop, crashplan.LaterLoad, crashplan.Recovery} {
		if began, ok := r.Began[phase]; ok && began <= at {
			return phase
		}
	}
	if at < r.Ready {
		return crashplan.Start
	}
	return crashplan.Load
}

// until returns the history as it was at a time: operations in flight have an unknown outcome, and later events are missing. A kill or a
// stop that is under way at that time is left out.
func (r *Recording) until(at time.Duration) history.History {
	recorded := &r.History
	h := history.History{
		Expectations: recorded.Expectations, Namespace: recorded.Namespace, OtherNamespaces: recorded.OtherNamespaces, Checkers: recorded.Checkers,
		UnrecognizedMiss: recorded.UnrecognizedMiss,
	}
	h.Expectations.Control = false
	h.Expectations.ProbeRate = 0
	h.Expectations.MaxRecovery = 0
	lastHeal := history.Never
	for _, w := range recorded.FaultWindows {
		if w.Healed < at {
			h.FaultWindows = append(h.FaultWindows, w)
			lastHeal = max(lastHeal, w.Healed)
		}
	}
	h.Exits = slices.DeleteFunc(slices.Clone(recorded.Exits), func(e history.Exit) bool {
		isExpectedAfterHeal := e.Expected && e.At > lastHeal
		return e.At > at || isExpectedAfterHeal
	})
	for _, restart := range recorded.Restarts {
		if restart.Ready > at {
			restart.Ready = history.Never
			restart.Rejoined = history.Never
			restart.Error = "the next fault came first"
		}
		if restart.Started < at {
			h.Restarts = append(h.Restarts, restart)
		}
	}
	for _, op := range recorded.Operations {
		if op.Returned > at {
			op.Returned = at
			op.Outcome = history.Unknown
			op.NotFound = false
			op.Mismatch = false
			op.Code = 0
			op.Sent = min(op.Sent, at)
			if h.HasRows() { // for an application, the ID names the operation and must stay
				op.ID = ""
			}
		}
		if op.Invoked <= at {
			h.Operations = append(h.Operations, op)
		}
	}
	h.Expectations.Writes = h.Planned()
	h.Observations = slices.DeleteFunc(slices.Clone(recorded.Observations), func(o history.Observation) bool { return o.Ended > at })
	return h
}

// endWindow returns the evidence of a fault that has ended the node within an interval.
func endWindow(fault string, from, until time.Duration) history.FaultWindow {
	return history.FaultWindow{
		Fault: fault, Nodes: []int{0}, Killed: true, Effective: true, Facts: map[string]int64{"signal": int64(syscall.SIGKILL)},
		InjectStarted: from, ActiveFrom: until, HealStarted: until, Healed: until,
	}
}

// addCrash adds a simulated kill or power cut to a history. No process has received it: the crash point only loads its effect on the disk.
func addCrash(h *history.History, fault string, at time.Duration, isModelled bool, limit string) {
	w := endWindow(fault, at, at)
	if fault == schedule.CrashPointFault {
		w.Facts[history.DisksCut] = 1
		if isModelled {
			w.Facts[history.DisksModelled] = 1
			w.Limit = limit
		}
	}
	h.FaultWindows = append(h.FaultWindows, w)
	h.Exits = append(h.Exits, history.Exit{At: at, Expected: true, Status: "signal: killed"})
}
