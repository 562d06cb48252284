package cycle

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"chaosctl/cluster/lab"
	"chaosctl/internal/sys/filetree"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// checkLostOperations seeds a loss in an application. Only the application knows where it stores an operation, so its nodes get back
// the files that they had before the load.
func checkLostOperations(ctx context.Context, c *cycle) metrics.SeededLoss {
	key, err := loseOperations(ctx, c)
	c.audit.stop()
	c.undoFaults(ctx)
	c.stopCluster(ctx)
	if err := errors.Join(err, ctx.Err(), os.RemoveAll(c.plan.dir())); err != nil {
		return metrics.SeededLoss{Key: key, Reason: "cannot seed a loss: " + err.Error()}
	}
	result := metrics.SeededLoss{Key: key, Checkers: brokenInvariants(&c.rec.history)}
	result.Reported = len(result.Checkers) > 0
	if !result.Reported {
		result.Reason = fmt.Sprintf("the folders of the nodes were set back to before the acknowledged operation %s, and no invariant noticed: "+
			"add one with each: OPERATION", key)
	}
	return result
}

func brokenInvariants(h *history.History) []string {
	names := []string{}
	for _, v := range h.Invariants {
		if broken, _ := v.Violation(); broken != nil {
			names = append(names, v.Name)
		}
	}
	return names
}

// loseOperations returns the key of one of the lost operations.
func loseOperations(ctx context.Context, c *cycle) (key string, _ error) {
	if !slices.Contains(c.plan.place.Capabilities, lab.LocalFiles) {
		return "", errors.New("the files of the nodes are not on this host")
	}
	if err := c.startNodes(ctx); err != nil {
		return "", err
	}
	if err := whileStopped(ctx, c, filetree.Copy); err != nil {
		return "", err
	}
	c.audit.begin(ctx)
	if err := c.warmUp(ctx); err != nil {
		return "", err
	}
	c.load.createClients(ctx)
	c.load.nextPart(false).Run(ctx, 0)
	c.load.recordOperations()
	acked := c.rec.history.Acked()
	if len(acked) == 0 {
		return "", errors.New("no operation was acknowledged")
	}
	if err := c.audit.finish(ctx, false); err != nil {
		return "", err
	}
	if broken := brokenInvariants(&c.rec.history); len(broken) > 0 {
		return "", fmt.Errorf("the invariant %s is broken even without one", broken[0])
	}
	if err := whileStopped(ctx, c, restoreFiles); err != nil {
		return "", err
	}
	return acked[0].Key, c.audit.finish(ctx, false)
}

// whileStopped changes the files of all nodes of the service, and restarts them. That also empties their caches.
func whileStopped(ctx context.Context, c *cycle, change func(ctx context.Context, dir, backup string) error) error {
	var backEnds, frontEnds []int
	for i, n := range c.nodes.all() {
		switch {
		case c.plan.roles.Of(i).External:
			continue
		case c.restarter.needsFrontEnd(i):
			frontEnds = append(frontEnds, i)
		default:
			backEnds = append(backEnds, i)
		}
		if err := n.Kill(ctx); err != nil {
			return err
		}
	}
	for _, i := range slices.Concat(backEnds, frontEnds) {
		if err := change(ctx, c.nodes.node(i).Config().Dir, filepath.Join(c.plan.dir(), fmt.Sprint("backup", i))); err != nil {
			return err
		}
	}
	err := errors.Join(c.restarter.restartTogether(ctx, backEnds), c.restarter.restartTogether(ctx, frontEnds))
	for _, r := range c.rec.history.Restarts {
		if r.Error != "" {
			return errors.New(r.Error)
		}
	}
	return err
}

// restoreFiles keeps the folder itself, which may be a mount point.
func restoreFiles(ctx context.Context, dir, backup string) error {
	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		err = errors.Join(err, os.RemoveAll(filepath.Join(dir, entry.Name())))
	}
	if err != nil {
		return err
	}
	return filetree.Copy(ctx, backup, dir)
}
