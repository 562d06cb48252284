package cycle

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"chaosctl/cluster"
	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
)

// seededLossCycle is the number of the cycle with a seeded loss. Cycles of a campaign start at 1.
const seededLossCycle = 0

// CheckSeededLoss removes an acknowledged row from the files of a stopped node and reports whether
// the checkers find the loss. The node that acknowledged the row is cut off, so that no peer can
// restore it.
func (r *Runner) CheckSeededLoss(ctx context.Context) metrics.SeededLoss {
	c := r.newCycle(seededLossCycle, 1)
	e := &c.history.Expectations
	e.RequireMidWrite, e.MinContained, e.MinOverlapping, e.Control = false, 0, 0, false
	key, err := c.seedLoss(ctx)
	c.undoFaults(ctx)
	c.stopCluster(ctx)
	if err := errors.Join(err, os.RemoveAll(c.dir())); err != nil {
		return metrics.SeededLoss{Key: key, Reason: err.Error()}
	}
	_, findings := check.EvaluateWith(c.Checkers, &c.history)
	result := metrics.SeededLoss{Key: key, Checkers: []string{}}
	for _, f := range findings {
		if f.Verdict == metrics.Fail && slices.Contains(f.Keys, key) {
			result.Checkers = append(result.Checkers, f.Checker)
		}
	}
	result.Reported = len(result.Checkers) > 0
	if !result.Reported {
		result.Reason = fmt.Sprintf("write %s was removed from node 0, which had acknowledged it, and no checker reported it", key)
	}
	return result
}

// seedLoss runs a load without a fault and returns the key of the row that it removed.
func (c *cycle) seedLoss(ctx context.Context) (key string, err error) {
	inspector, ok := c.Server.(cluster.Inspector)
	if !ok {
		return "", fmt.Errorf("cannot seed a loss: %w", cluster.ErrUnknownStore)
	}
	if role := c.Roles.Of(0); !role.Serves || !role.HoldsData {
		return "", errors.New("cannot seed a loss: node 0 must serve clients and hold data")
	}
	if err := errors.Join(c.startNodes(ctx), ctx.Err()); err != nil {
		return "", err
	}
	if err := c.warmUp(ctx); err != nil {
		return "", err
	}
	c.clients = c.newClients(ctx)
	c.clients.Reset(0, true)
	c.clients.Next(1).Run(ctx, 0)
	c.history.Operations = c.clients.Operations()
	if err := c.settle(ctx, history.AtSettleA, c.allNodes()); err != nil {
		return "", err
	}
	if key = c.keyAckedBy(0); key == "" {
		return "", errors.New("cannot seed a loss: node 0 acknowledged nothing")
	}
	return key, errors.Join(c.removeRow(ctx, inspector, key), ctx.Err())
}

// keyAckedBy returns the key of a write that a node acknowledged, or "".
func (c *cycle) keyAckedBy(node int) string {
	for _, op := range c.history.Acked() {
		if op.Node == node && op.Namespace == "" {
			return op.Key
		}
	}
	return ""
}

// removeRow stops node 0, removes a row from its data, and restarts it cut off from the others.
func (c *cycle) removeRow(ctx context.Context, inspector cluster.Inspector, key string) error {
	node := c.nodes.Nodes()[0]
	started := c.elapsed()
	if err := node.Kill(ctx); err != nil {
		return err
	}
	killed := c.elapsed()
	if err := fetchFiles(ctx, node); err != nil {
		return err
	}
	if err := inspector.Remove(ctx, node.Config(), c.history.Namespace, key); err != nil {
		return fmt.Errorf("seed a loss: %w", err)
	}
	c.history.FaultWindows = append(c.history.FaultWindows, history.FaultWindow{
		ID: "f-seeded", Fault: "seeded_loss", Nodes: []int{0}, Killed: true, Effective: true,
		InjectStarted: started, ActiveFrom: killed, HealStarted: killed, Healed: killed, Facts: map[string]int64{"rows_removed": 1},
	})
	if err := c.Lab.Isolate(0); err != nil {
		return err
	}
	c.pushCleanup(func(context.Context) error { return c.Lab.Rejoin(0) })
	ready, cancel := c.Settings.ReadyContext(ctx)
	defer cancel()
	if err := node.Start(ready); err != nil {
		return err
	}
	c.observe(ctx, history.AtFirst, []int{0})
	c.hasAgreed = false // the node stays cut off, so waiting for it is in vain
	return c.finalRead(ctx)
}
