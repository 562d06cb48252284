package metrics

import (
	"slices"
	"time"

	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/index"
	"chaosctl/metrics/internal/model"
)

// reconnectTime returns the milliseconds from the end of the heal until an affected node and the others
// provably exchanged a write. For a restarted node the time counts from its return to the cluster. It is nil
// without such a proof, for example if there was nothing to exchange.
func reconnectTime(x *model.Model) *float64 {
	var times []time.Duration
	for _, n := range x.Namespaces() {
		for _, w := range n.FaultWindows {
			switch {
			case !w.HasInterval() || !w.IsHealed():
			case w.Killed:
				times = append(times, exchangesAfterRestart(n, w)...)
			default:
				times = append(times, exchangesAfterHeal(n, w)...)
			}
		}
	}
	if len(times) == 0 {
		return nil
	}
	return new(Milliseconds(slices.Min(times)))
}

// exchangesAfterHeal returns the times at which affected nodes and the others provably exchanged a write:
//
//   - an affected node acknowledged a write, which needs a copy on a peer;
//   - a read showed a write that the other side received during the fault.
func exchangesAfterHeal(n *model.Rows, w history.FaultWindow) []time.Duration {
	var times []time.Duration
	isAffected := func(node int) bool { return slices.Contains(w.Nodes, node) }
	writtenTo := map[int32]int{} // node by value, of writes that began and ended during the fault
	for i := range n.Operations {
		op := &n.Operations[i]
		switch {
		case op.Kind == history.Read:
		case op.ContainedIn(w.ActiveFrom, w.HealStarted):
			if op.Kind == history.Write {
				writtenTo[n.ValueNumber(op.Key, op.Hash)] = op.Node
			}
		case n.Expectations.Quorum > 1 && op.Outcome == history.OK && isAffected(op.Node) && op.Returned > w.HealStarted:
			times = append(times, max(0, op.Returned-w.Healed))
		}
	}
	for _, o := range n.Observations {
		if o.Began >= w.Healed && slices.ContainsFunc(n.Rows(o), func(value int32) bool {
			node, ok := writtenTo[value]
			return ok && isAffected(node) != isAffected(o.Node)
		}) {
			times = append(times, o.Ended-w.Healed)
		}
	}
	return times
}

// exchangesAfterRestart finds reads in which a restarted node shows a value that was not on its own disk, or
// another node shows a new value that was on that disk.
func exchangesAfterRestart(n *model.Rows, w history.FaultWindow) []time.Duration {
	before := map[int]index.Set{} // values by node, before the restarted node could reach the others
	for _, o := range slices.Concat(n.LastObservationsAt(history.AtSettleA), n.LastObservationsAt(history.AtFirst)) {
		if o.Readable() {
			values := n.Rows(o)
			before[o.Node] = index.NewSet(len(n.Values))
			for _, value := range values {
				before[o.Node].Add(value)
			}
		}
	}
	var times []time.Duration
	for _, node := range w.Nodes {
		rejoined, onDisk := n.RejoinedAt(node), before[node]
		if rejoined == history.Never || onDisk == nil {
			continue
		}
		for _, o := range n.Observations {
			had := before[o.Node]
			if o.Began >= rejoined && had != nil && slices.ContainsFunc(n.Rows(o), func(value int32) bool {
				return !had.Has(value) && (o.Node == node || onDisk.Has(value))
			}) {
				times = append(times, o.Ended-rejoined)
			}
		}
	}
	return times
}
