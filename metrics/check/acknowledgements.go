package check

import (
	"slices"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

const noSecondCopy = "an acknowledged write needs only one copy"

// needsOthers reports whether a node cannot store a write alone.
func needsOthers(h *history.History, node int) bool {
	return h.Expectations.Quorum > 1 || !h.Roles.Of(node).HoldsData
}

func anyNeedsOthers(h *history.History) bool {
	return h.Expectations.Quorum > 1 || slices.ContainsFunc(h.Roles, history.Role.IsFrontEnd)
}

func falseAckChecker() Checker {
	return Checker{
		Name:       "false_ack",
		Definition: "A node that is cut off from all others acknowledges nothing.",
		Title:      "Acknowledged writes have too few copies",
		Signature:  dataLoss,
		Guarantee:  "durable",
		Check:      modeled(falseAck),
		Decisive:   Decisive{Rank: 130, Event: AtFirstFailure, Note: "acknowledged while its node was cut off from all others"},
	}
}

// falseAck considers writes and deletes that began and ended while their node was isolated. It does not matter
// whether the write reaches other nodes later.
func falseAck(x *model.Model) metrics.Finding {
	gating := x.StoresEachChange()
	if !anyNeedsOthers(x.History) {
		return NotTested(noSecondCopy)
	}
	inOrder := x.ClockDisorder() == ""
	tested := 0
	var acked, unproven []*history.Operation
	for i := range x.Operations {
		op := &x.Operations[i]
		isolated, proven := x.IsIsolated(op)
		if op.Kind == history.Read || !isolated || !needsOthers(x.History, op.Node) {
			continue
		}
		tested++
		switch {
		case op.Outcome != history.OK:
		case proven && inOrder:
			acked = append(acked, op)
		default:
			unproven = append(unproven, op)
		}
	}
	switch {
	case tested == 0:
		return NotTested("no write began and ended at an isolated node")
	case len(acked) > 0:
		f := fail(gating, nil, "%d of %d checked writes were acknowledged by a node that was cut off from all others", len(acked), tested)
		return withOperations(f, x.History, acked)
	case len(unproven) > 0:
		f := inconclusive(gating, "%d checked writes were acknowledged by a node whose isolation is not proven", len(unproven))
		return withOperations(f, x.History, unproven)
	}
	return withNumber(pass(gating), "tested", tested)
}

func falseAckDegradedChecker() Checker {
	return Checker{
		Name:       "false_ack_degraded",
		Definition: "A node acknowledges nothing while too few of its peers can store the write.",
		Title:      "Acknowledged writes have too few copies",
		Signature:  dataLoss,
		Guarantee:  "durable",
		Check:      modeled(falseAckDegraded),
		Decisive:   Decisive{Rank: 140, Event: AtFirstFailure, Note: "acknowledged while too few peers could store it"},
	}
}

// falseAckDegraded considers writes and deletes for which fewer nodes than the quorum could store anything from
// beginning to end. A peer cannot while the node does not reach it, while it is stopped, or
// between its kill and its return.
func falseAckDegraded(x *model.Model) metrics.Finding {
	gating := x.StoresEachChange()
	if !anyNeedsOthers(x.History) {
		return NotTested(noSecondCopy)
	}
	tested := 0
	var acked []*history.Operation
	for i := range x.Operations {
		op := &x.Operations[i]
		if op.Kind == history.Read || op.Returned == history.Never {
			continue
		}
		if isolated, _ := x.IsIsolated(op); isolated || x.Reach(op) >= x.Expectations.Quorum {
			continue
		}
		tested++
		if op.Outcome == history.OK {
			acked = append(acked, op)
		}
	}
	switch {
	case tested == 0:
		return NotTested("no write began and ended while too few peers were available")
	case len(acked) > 0 && x.ClockDisorder() != "":
		return withOperations(inconclusive(gating, "times are out of order: %s", x.ClockDisorder()), x.History, acked)
	case len(acked) > 0 && len(x.Roles) > 0:
		f := fail(gating, nil, "%d of %d checked writes were acknowledged while too few of the nodes that hold data could store them", len(acked), tested)
		return withOperations(f, x.History, acked)
	case len(acked) > 0:
		f := fail(gating, nil, "%d of %d checked writes were acknowledged while fewer than %d peers could store them",
			len(acked), tested, x.Expectations.Quorum-1)
		return withOperations(f, x.History, acked)
	}
	return withNumber(pass(gating), "tested", tested)
}

// falseNackBudget is the tolerated fraction of unacknowledged operations.
const falseNackBudget = 0.05

func falseNackChecker() Checker {
	return Checker{
		Name:       "false_nack",
		Definition: "On a healthy cluster, at most 5 % of the operations are not acknowledged. Reported only.",
		ReportOnly: true,
		Check:      modeled(falseNack),
	}
}

// falseNack ignores operations that a fault may have affected, and requests that were definitely refused. It
// never gates, because being slow violates no guarantee.
func falseNack(x *model.Model) metrics.Finding {
	tested := 0
	var unacked []*history.Operation
	for i := range x.Operations {
		op := &x.Operations[i]
		if op.Kind == history.Read || op.Outcome == history.Refused || x.IsDisturbed(op) {
			continue
		}
		tested++
		if op.Outcome == history.Unknown {
			unacked = append(unacked, op)
		}
	}
	if tested == 0 {
		return NotTested("the faults overlapped every operation")
	}
	f := pass(false)
	if float64(len(unacked))/float64(tested) > falseNackBudget {
		f = fail(false, nil, "%d of %d operations on a healthy cluster were not acknowledged", len(unacked), tested)
		f = withOperations(f, x.History, unacked)
	}
	f = withNumber(f, "unacked", len(unacked))
	return withNumber(f, "tested", tested)
}
