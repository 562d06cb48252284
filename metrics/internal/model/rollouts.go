package model

import (
	"fmt"
	"math"
	"slices"
	"time"

	"chaosctl/metrics/history"
)

// A busy host causes timeouts, but of all kinds of changes alike. So a kind counts as refused from this many answers on, if they are
// unlikely at the failure rate of the other kind.
const minRefusals = 3

// One kind may need several round trips where the other needs one. On a slow node, it then runs into a timeout alone.
const (
	minTimeout  = 200 * time.Millisecond // the default quorum timeout; a faster answer is no timeout
	maxSlowdown = 4
)

// servingIn calls a function for each node that must accept changes between two steps of a rolling restart. With a leader, all
// nodes count as one.
func (m *Model) servingIn(do func(r history.RestartInterval, node int)) {
	for _, r := range m.RestartIntervals() {
		if between := (Interval{r.From, r.To}); m.owed(between) != between {
			continue
		}
		writers := m.fixedWriters(r.To)
		if len(writers) == 0 {
			writers = []int{anyNode}
		}
		for _, node := range writers {
			do(r, node)
		}
	}
}

// RefusedKind looks for writes or deletes that a node refused throughout an interval, while it served the other kind. That happens
// if two versions of a program do not understand each other. It returns the refused operations, and a reason.
func (m *Model) RefusedKind() (refused []*history.Operation, reason string) {
	m.servingIn(func(r history.RestartInterval, node int) {
		acks, failed := answersIn(m.History, r, node)
		for kind, other := range map[history.OpKind]history.OpKind{history.Write: history.Delete, history.Delete: history.Write} {
			if len(acks[kind]) > 0 || len(failed[kind]) < minRefusals || mayBeSlowness(failed[kind], acks[other], len(failed[other])) {
				continue
			}
			if !slices.ContainsFunc(m.Operations, func(op history.Operation) bool { return op.Kind == kind && op.Outcome == history.OK }) {
				continue // the service does not have this operation
			}
			if refused = append(refused, failed[kind]...); reason == "" {
				reason = fmt.Sprintf("%s refused all %d %ss after the restart of %s, although every node ran, and it acknowledged %d %ss",
					m.nameOf(node), len(failed[kind]), kind, m.Roles.Label(r.After.Node), len(acks[other]), other)
			}
		}
	})
	return refused, reason
}

// mayBeSlowness reports whether a busy host explains failures, given the acknowledgements and the number of failures of other changes.
func mayBeSlowness(failed, otherAcks []*history.Operation, otherFailures int) bool {
	if len(otherAcks) == 0 {
		return true
	}
	rate := float64(otherFailures+1) / float64(otherFailures+len(otherAcks)+2) // Laplace's rule of succession
	took, usual := latencies(failed), latencies(otherAcks)
	return math.Pow(rate, float64(len(failed))) > maxChance || took[0] >= minTimeout && took[len(took)/2] < maxSlowdown*usual[len(usual)/2]
}

// latencies returns them in ascending order.
func latencies(operations []*history.Operation) []time.Duration {
	var times []time.Duration
	for _, op := range operations {
		times = append(times, op.Returned-op.Invoked)
	}
	slices.Sort(times)
	return times
}

// answersIn returns the changes that a node answered in an interval, from its first acknowledgement on.
func answersIn(h *history.History, r history.RestartInterval, node int) (acks, failed map[history.OpKind][]*history.Operation) {
	var changes []*history.Operation
	firstAck := history.Unbounded
	for i := range h.Operations {
		if op := &h.Operations[i]; op.Kind != history.Read && (node == anyNode || op.Node == node) && op.ContainedIn(r.From, r.To) {
			if changes = append(changes, op); op.Outcome == history.OK {
				firstAck = min(firstAck, op.Returned)
			}
		}
	}
	acks, failed = map[history.OpKind][]*history.Operation{}, map[history.OpKind][]*history.Operation{}
	for _, op := range changes {
		switch isAnswered := op.Code != 0 || op.Outcome == history.Refused && op.Sent != history.Never; {
		case op.Outcome == history.OK:
			acks[op.Kind] = append(acks[op.Kind], op)
		case isAnswered && op.Invoked >= firstAck && !op.NotFound && !op.Mismatch:
			failed[op.Kind] = append(failed[op.Kind], op)
		}
	}
	return acks, failed
}
