package workload

import (
	"context"
	"errors"
	"time"

	"chaosctl/cluster"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// settled requires equal nodes that hold every acknowledged change.
func (r *rows) settled(h *history.History, readings []history.Observation) load.State {
	isEqual, now := load.Equal(h.Comparable(readings)), time.Duration(0)
	for _, o := range readings {
		now = max(now, o.Began)
	}
	if isEqual || r.checkedAt == 0 || now-r.checkedAt > time.Second { // while the nodes differ, it only shortens the wait
		r.isLost, r.checkedAt = metrics.LacksChange(h, readings), now
	}
	switch {
	case r.isLost:
		return load.Lost
	case isEqual && !metrics.AwaitsCopies(h, readings):
		return load.Settled
	}
	return load.Unsettled
}

const (
	catchUpInterval = time.Millisecond
	maxCatchUpWait  = 100 * time.Millisecond
)

// awaitCatchUp waits until each restarted node has a row that it lacked, for a short time. Reading one row slows down the node much
// less than reading all.
func (r *rows) awaitCatchUp(ctx context.Context, h *history.History) {
	reader, ok := r.system.(cluster.RowReader)
	if !ok || r.env.Sharded {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, maxCatchUpWait)
	defer cancel()
	settled := h.LastObservationsAt(history.AtSettleA)
	for _, restarted := range h.LastObservationsAt(history.AtFirst) {
		missing := missingRow(restarted, settled)
		if missing == nil {
			continue
		}
		_ = cluster.Await(ctx, catchUpInterval, func(ctx context.Context) error { // settling finds out the rest
			_, found, err := reader.Read(ctx, r.env.Nodes[restarted.Node], missing.ID)
			if err == nil && !found {
				err = errors.New("the node lacks the row")
			}
			return err
		})
	}
}

// missingRow returns a row that another node had and this one did not, or nil.
func missingRow(o history.Observation, others []history.Observation) *history.Row {
	known := make(map[history.Row]struct{}, len(o.Rows))
	for _, r := range o.Rows {
		known[r] = struct{}{}
	}
	for _, other := range others {
		for i := range other.Rows {
			if _, ok := known[other.Rows[i]]; !ok && other.Namespace == o.Namespace {
				return &other.Rows[i]
			}
		}
	}
	return nil
}
