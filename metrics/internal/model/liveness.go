package model

import (
	"fmt"
	"net/http"
	"slices"
	"time"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
	"chaosctl/metrics/owed"
)

// duty is an interval in which the same nodes owed service.
type duty struct {
	Interval
	nodes []int
}

// findDuties joins the periods in which the same nodes owed service. The recovery limit starts anew with each duty.
func findDuties(m *Model) []duty {
	var duties []duty
	for _, p := range m.periods {
		nodes := owing(m, p)
		if last := len(duties) - 1; last >= 0 && slices.Equal(duties[last].nodes, nodes) {
			duties[last].Until = p.Until
		} else {
			duties = append(duties, duty{p.Interval, nodes})
		}
	}
	return duties
}

func wasOwed(duties []duty, op *history.Operation) bool {
	return slices.ContainsFunc(duties, func(d duty) bool { return d.has(op.Invoked) && d.has(op.Returned) && slices.Contains(d.nodes, op.Node) })
}

func owing(m *Model, p period) []int {
	s := owed.State{Absent: slices.Clone(p.down), Leaders: leadersDuring(m.Leaders, p.Interval)}
	for _, node := range m.CorruptedNodes() {
		if m.CorruptedAt(node) <= p.From { // it may stop serving for good
			s.Absent = append(s.Absent, node)
		}
	}
	for _, c := range m.conditions {
		switch {
		case c.state != impaired || !c.possible.has(p.From):
		case c.fault == nil || len(c.fault.Touched) == 0:
			return nil
		default:
			s.Degraded = append(s.Degraded, c.fault.Touched...)
			s.Absent = append(s.Absent, silenced(m, c.fault)...)
		}
	}
	return owed.Nodes(m.History, s)
}

// silenced returns the touched nodes of a fault from which no untouched one has heard anything.
func silenced(m *Model, w *history.FaultWindow) []int {
	untouched := each.Without(history.Roles(nil).Serving(m.Expectations.Nodes), w.Touched)
	return slices.DeleteFunc(slices.Clone(w.Touched), func(node int) bool {
		isCutOff := slices.Contains(w.Isolated, node) || len(each.Without(untouched, w.Unreachable(node))) == 0
		return !isCutOff && !slices.Contains(w.Stopped, node)
	})
}

// leadersDuring returns the nodes that were named as the leader of an interval, or nil if the system named none for a part of it.
func leadersDuring(reports []history.LeaderReport, i Interval) []int {
	leaders := []int{anyNode}
	for _, r := range reports {
		if r.At <= i.From {
			leaders[0] = r.Node
		} else if r.At < i.Until {
			leaders = append(leaders, r.Node)
		}
	}
	if slices.Contains(leaders, anyNode) {
		return nil
	}
	return leaders
}

// outages returns the waits for operations that the service owed.
func outages(m *Model) []Wait {
	if len(m.Liveness) == 0 {
		return uncheckedOutages(m)
	}
	return owedWaits(m, func(w history.LivenessWait) bool {
		cause := refusalOf(m, w).Cause
		switch {
		case w.Status == http.StatusTooManyRequests && !w.OfUser: // without a control, nothing suggests a quota
			return cause != history.RefusedByLoad
		case needsControl(w):
			return cause == history.RefusedByFault
		}
		return !w.OfUser || !mayLackAccounts(m, w.Until)
	})
}

// mayLackAccounts reports whether a permitted loss has begun by some time. It may have taken the account or the cart of any user.
func mayLackAccounts(m *Model, at time.Duration) bool {
	return m.find(down|lossy, func(c *condition) bool { return c.possible.From <= at && m.forgetsUntil(c) != history.Never }) != nil
}

func owedWaits(m *Model, counts func(history.LivenessWait) bool) (waits []Wait) {
	duties := findDuties(m)
	for _, check := range m.Liveness {
		for _, w := range check.Waits {
			for _, d := range duties {
				if wait, isOwed := owedPart(m, w, d); isOwed && counts(w) {
					waits = append(waits, wait)
				}
			}
		}
	}
	return waits
}

// WithoutFault returns the operations of rows or of an application that ended before the first fault of the cluster. It leaves out the
// probes of liveness checks, and the reads of a node that has served none: only the leader may serve those.
func (m *Model) WithoutFault() (found []*history.Operation) {
	if !m.HasRows() && m.Expectations.Family != history.Applications || len(m.Liveness) == 0 {
		return nil
	}
	until := min(m.FaultlessUntil(), m.firstFault())
	hasServedReads := map[int]bool{}
	for i := range m.Operations {
		op := &m.Operations[i]
		isOfCheck := op.Probe && slices.ContainsFunc(m.Liveness, func(c history.LivenessCheck) bool { return op.ContainedIn(c.Began, c.Ended) })
		if op.Invoked != history.Never && op.ContainedIn(0, until) && !isOfCheck {
			found = append(found, op)
		}
		hasServedReads[op.Node] = hasServedReads[op.Node] || op.Kind == history.Read && isServed(op)
	}
	return slices.DeleteFunc(found, func(op *history.Operation) bool { return op.Kind == history.Read && !hasServedReads[op.Node] })
}

// responseShare is the part of the limit that an attempt at its very end gets for the response.
const responseShare = 20

// owedPart returns the part of a wait that falls into a duty of its node, if enough attempts began in it.
func owedPart(m *Model, w history.LivenessWait, d duty) (Wait, bool) {
	part := d.within(Interval{w.From, w.Until})
	attempts := slices.DeleteFunc(slices.Clone(w.Attempts), func(at time.Duration) bool { return at < part.From || at > part.Until })
	isOwed := slices.Contains(d.nodes, w.Node) || w.Node == anyNode && len(d.nodes) > 0
	if !isOwed || len(attempts) < owed.MinAttempts {
		return Wait{}, false
	}
	wait := Wait{
		Interval: part, What: m.nameOf(w.Node) + " did not serve " + w.Operation, Error: w.Error, Commonest: w.Problem,
		Allowance:   w.Allowance + m.Expectations.MaxRecovery/responseShare,
		IsOver:      w.Served && part.Until == w.Until,
		IsOperation: true,
		Operation:   w.Operation,
		IsTotal:     w.Total,
		IsOfUser:    w.OfUser,
		hasTimeouts: w.Slow,
		attempts:    len(attempts),
		status:      w.Status,
		words:       w.Words,
		node:        w.Node,
		sample:      w.Sample,
	}
	if needsControl(w) {
		wait.Control = refusalOf(m, w).Evidence
	}
	if w.Sample != nil {
		wait.What += " reliably"
	}
	if w.Key != "" {
		wait.What += " of " + w.Key
	}
	if w.OfUser {
		wait.What = "some users stay broken, while others are served: " + wait.What + " to a user"
	}
	touched := each.Without(history.Roles(nil).Serving(m.Expectations.Nodes), d.nodes)
	wait.IsFailover = slices.ContainsFunc(touched, func(node int) bool { return !m.Roles.Of(node).Optional })
	if wait.IsFailover {
		wait.What = fmt.Sprintf("no failover from %s: %s", m.Roles.Labels(touched), wait.What)
	} else if len(touched) > 0 {
		wait.What = fmt.Sprintf("without the optional %s, %s", m.Roles.Labels(touched), wait.What)
	}
	return wait, true
}
