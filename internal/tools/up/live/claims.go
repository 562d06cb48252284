package live

import (
	"fmt"
	"slices"
	"sync"

	"chaosctl/faults/fault"
	"chaosctl/metrics/history"
)

// processKey is the ConflictKey of the faults that stop or end processes.
const processKey = "process"

// claims knows which faults have which nodes. A cycle lets a fault wait for its nodes. A test would then wait for itself, so here a
// conflict is an error. It is safe for concurrent use.
type claims struct {
	mu  sync.Mutex
	all map[*fault.Fault]claim
}

type claim struct {
	nodes     []int
	keepsDown bool // only its own heal may start them
}

// take claims the first free nodes among some.
func (c *claims) take(f *fault.Fault, among []int, count int) ([]int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	free := slices.Clone(among)
	for other, held := range c.all {
		if other == f || f.Spec.Action || other.Spec.ConflictKey != f.Spec.ConflictKey {
			continue
		}
		free = slices.DeleteFunc(free, func(node int) bool { return slices.Contains(held.nodes, node) })
		if len(free) < count {
			return nil, &fault.NoTargetError{Fault: f.Spec.Name, Reason: fmt.Sprintf("%s is active on the same node: heal it first", other.Brief())}
		}
	}
	if c.all == nil {
		c.all = map[*fault.Fault]claim{}
	}
	c.all[f] = claim{nodes: slices.Concat(c.all[f].nodes, free[:count]), keepsDown: f.Spec.ConflictKey == processKey}
	return free[:count], nil
}

// confirm replaces a claim with the nodes that its fault has hit.
func (c *claims) confirm(f *fault.Fault, w history.FaultWindow) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.all[f] = claim{nodes: slices.Concat(w.Nodes, w.Guests), keepsDown: c.all[f].keepsDown || w.Killed}
}

func (c *claims) release(f *fault.Fault) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.all, f)
}

// on reports whether any fault has a node, and whether one keeps it from serving.
func (c *claims) on(node int) (isClaimed, isKeptDown bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, held := range c.all {
		if slices.Contains(held.nodes, node) {
			isClaimed = true
			isKeptDown = isKeptDown || held.keepsDown
		}
	}
	return isClaimed, isKeptDown
}

func (c *claims) isEmpty() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.all) == 0
}
