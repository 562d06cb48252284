package live

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"chaosctl/faults/fault"
	"chaosctl/metrics/history"
	"chaosctl/runner/leases"
)

// processKey is the ConflictKey of the faults that stop or end processes.
const processKey = "process"

// claims knows which faults have which nodes. A cycle lets a fault wait for its nodes. A test would then wait for itself, so here a
// conflict with an active fault is an error. It is safe for concurrent use.
type claims struct {
	leases leases.Table

	mu        sync.Mutex
	keepsDown map[*fault.Fault]bool // for each fault with a claim: only its own heal may start its nodes
}

// take claims the first free nodes among some. It waits for nodes that boot.
func (c *claims) take(ctx context.Context, f *fault.Fault, among []int, count int) ([]int, error) {
	for {
		nodes, conflict := c.choose(f, among, count)
		switch {
		case conflict == nil:
			return nodes, nil
		case !conflict.IsBoot:
			return nil, &fault.NoTargetError{Fault: f.Spec.Name, Reason: fmt.Sprintf("%s is active on the same node: heal it first", conflict.Holder.Brief())}
		}
		if err := conflict.Await(ctx); err != nil {
			return nil, err
		}
	}
}

func (c *claims) choose(f *fault.Fault, among []int, count int) ([]int, *leases.Conflict) {
	c.mu.Lock()
	defer c.mu.Unlock()
	nodes, conflict := c.leases.Choose(f, among, count)
	if conflict != nil {
		return nil, conflict
	}
	if c.keepsDown == nil {
		c.keepsDown = map[*fault.Fault]bool{}
	}
	c.keepsDown[f] = f.Spec.ConflictKey == processKey
	return nodes, nil
}

// confirm replaces a claim with the nodes that its fault has hit.
func (c *claims) confirm(f *fault.Fault, w history.FaultWindow) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.leases.Replace(f, slices.Concat(w.Nodes, w.Guests))
	c.keepsDown[f] = c.keepsDown[f] || w.Killed
}

func (c *claims) release(f *fault.Fault) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.leases.Release(f)
	delete(c.keepsDown, f)
}

// on reports whether any fault has a node, and whether one keeps it from serving.
func (c *claims) on(node int) (isClaimed, isKeptDown bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	holders := c.leases.Holders(node)
	return len(holders) > 0, slices.ContainsFunc(holders, func(f *fault.Fault) bool { return c.keepsDown[f] })
}

func (c *claims) isEmpty() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.keepsDown) == 0
}
