package cycle

import (
	"context"
	"slices"
	"time"

	"chaosctl/internal/stdlib/joined"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/metrics/owed"
)

// loadAfterDiskError is how long clients go on between a disk error and the restart. A node that ignores the error gets the chance
// to acknowledge changes behind a damaged record.
const loadAfterDiskError = 300 * time.Millisecond

// diskOperator restarts the nodes that have survived a disk error, as a human operator would. Such a node may refuse requests until its
// restart. diskOperator only kills them; they return with the other killed nodes.
//
// It does not test whether a node refuses requests. A background task may report the error much later, in the middle of another fault.
type diskOperator struct {
	scope
}

// due returns the running nodes that need a restart.
func (o diskOperator) due() (nodes []int) {
	if !o.plan.Place.IsDisposable() {
		return nil
	}
	o.rec.withHistory(func(h *history.History) {
		for _, w := range h.FaultWindows {
			nodes = append(nodes, owed.SurvivorsOfDiskError(h, w, history.Unbounded)...)
		}
		nodes = slices.DeleteFunc(nodes, func(node int) bool {
			return !owed.NeedsRestartAfterDiskError(o.plan.Settings.Guarantees, h.Roles.Of(node))
		})
	})
	slices.Sort(nodes)
	return slices.DeleteFunc(slices.Compact(nodes), func(node int) bool { return !o.nodes.isRunning(node) })
}

// endRound kills those nodes after the last heal of a round. It does so no earlier, because the other faults of the round expect the nodes
// to run.
func (o diskOperator) endRound(ctx context.Context, load roundLoad) error {
	if len(o.due()) == 0 {
		return nil
	}
	load.probes.Wake()
	load.wake(ctx)
	wait.Sleep(ctx, loadAfterDiskError)
	return o.kill(ctx)
}

func (o diskOperator) kill(ctx context.Context) error {
	return joined.First(o.due(), func(_, node int) error { return o.nodes.node(node).Kill(ctx) })
}
