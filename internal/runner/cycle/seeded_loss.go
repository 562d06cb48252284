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

func checkSeededLoss(ctx context.Context, c *cycle) metrics.SeededLoss {
	if c.plan.workload.Family == history.Applications {
		return checkLostOperations(ctx, c)
	}
	e := &c.rec.history.Expectations
	e.RequireMidWrite = false
	e.MinContained = 0
	e.MinOverlapping = 0
	e.Control = false
	key, err := seedLoss(ctx, c)
	c.undoFaults(ctx)
	c.stopCluster(ctx)
	if err := errors.Join(err, os.RemoveAll(c.plan.dir())); err != nil {
		return metrics.SeededLoss{Key: key, Reason: err.Error()}
	}
	_, findings := check.EvaluateWith(c.plan.checkers, &c.rec.history)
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
func seedLoss(ctx context.Context, c *cycle) (key string, err error) {
	store, ok := c.plan.server.(cluster.Inspector)
	if !ok {
		return "", fmt.Errorf("cannot seed a loss: %w", cluster.ErrUnknownStore)
	}
	if role := c.plan.roles.Of(0); !role.Serves || !role.HoldsData {
		return "", errors.New("cannot seed a loss: node 0 must serve clients and hold data")
	}
	if err := errors.Join(c.startNodes(ctx), ctx.Err()); err != nil {
		return "", err
	}
	if err := c.warmUp(ctx); err != nil {
		return "", err
	}
	c.load.createClients(ctx)
	c.load.clients.Reset(0, true)
	c.load.clients.Next(1).Run(ctx, 0)
	c.load.recordOperations()
	if err := c.settler.settle(ctx, history.AtSettleA, c.nodes.readable()); err != nil {
		return "", err
	}
	key = keyAckedBy(&c.rec.history, 0)
	if key == "" {
		return "", errors.New("cannot seed a loss: node 0 acknowledged nothing")
	}
	return key, errors.Join(removeRow(ctx, c, store, key), ctx.Err())
}

// keyAckedBy returns the key of a write that a node acknowledged, or "".
func keyAckedBy(h *history.History, node int) string {
	for _, op := range h.Acked() {
		if op.Node == node && op.Namespace == "" {
			return op.Key
		}
	}
	return ""
}

// removeRow stops node 0, removes a row from its data, and restarts it cut off from the others.
func removeRow(ctx context.Context, c *cycle, store cluster.Inspector, key string) error {
	node := c.nodes.node(0)
	started := c.rec.elapsed()
	if err := node.Kill(ctx); err != nil {
		return err
	}
	killed := c.rec.elapsed()
	if err := fetchFiles(ctx, node); err != nil {
		return err
	}
	if err := store.Remove(ctx, node.Config(), c.rec.history.Namespace, key); err != nil {
		return fmt.Errorf("seed a loss: %w", err)
	}
	c.rec.addWindow(history.FaultWindow{
		ID: "f-seeded", Fault: "seeded_loss", Nodes: []int{0}, Killed: true, Effective: true,
		InjectStarted: started, ActiveFrom: killed, HealStarted: killed, Healed: killed, Facts: map[string]int64{"rows_removed": 1},
	})
	if err := c.plan.lab.Isolate(0); err != nil {
		return err
	}
	c.cleanup.push(func(context.Context) error { return c.plan.lab.Rejoin(0) })
	ready, cancel := c.plan.settings.RestartContext(ctx)
	defer cancel()
	if err := node.Start(ready); err != nil {
		return err
	}
	c.observer.observe(ctx, history.AtFirst, []int{0})
	c.settler.hasAgreed = false // the node stays cut off, so waiting for it is in vain
	return c.finalRead(ctx)
}
