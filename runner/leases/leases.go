// Package leases has the rules by which faults share nodes, and by which nodes start again. Cycles and chaosctl up both follow them.
package leases

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/runner/injection"
)

// MaxBoot is the time after which a node that is not ready surely runs its own program.
const MaxBoot = 2 * time.Second

// Table keeps faults with equal conflict keys on different nodes. It is safe for concurrent use, and its zero value is ready.
type Table struct {
	mounts sync.RWMutex // no node starts during the heal of a disk fault, which may remount its disk

	mu       sync.Mutex // guards the fields below
	held     []lease
	released chan struct{} // nil unless a fault waits
}

type lease struct {
	holder *fault.Fault // nil for a boot that no fault has caused
	node   int
	isBoot bool // the node has just been started
}

func (l lease) blocks(f *fault.Fault, node int) bool {
	switch {
	case l.node != node:
		return false
	case l.isBoot:
		return ChangesProcess(f)
	}
	return l.holder != f && !f.Spec.Action && l.holder.Spec.ConflictKey == f.Spec.ConflictKey
}

// ChangesProcess reports whether a fault must wait for the program of a node. Disk faults act through a filter that is there from the start.
func ChangesProcess(f *fault.Fault) bool {
	needs := f.Spec.Needs.Lab
	return f.Spec.ConflictKey != injection.DiskKey && (slices.Contains(needs, lab.LocalProcesses) || slices.Contains(needs, lab.Programs))
}

// Conflict says why too few nodes are free for a fault.
type Conflict struct {
	Holder *fault.Fault // nil for a boot that no fault has caused
	IsBoot bool         // it ends by itself, after MaxBoot at the latest

	waiter   *fault.Fault
	released <-chan struct{}
}

// Await returns once some lease has ended, which may be another one.
func (c *Conflict) Await(ctx context.Context) error {
	switch {
	case wait.For(ctx, c.released):
		return nil
	case c.Holder == nil:
		return &fault.NoTargetError{Fault: c.waiter.Spec.Name, Reason: "its nodes were starting"}
	}
	return &fault.NoTargetError{Fault: c.waiter.Spec.Name, Reason: fmt.Sprintf("%v held its nodes", c.Holder)}
}

// Acquire takes the nodes at which a fault aims. If the fault has a choice, it only checks that enough are free, and Choose takes them.
func (t *Table) Acquire(f *fault.Fault, aim fault.Aim) *Conflict {
	t.mu.Lock()
	defer t.mu.Unlock()
	free, conflict := t.findFree(f, aim.Among, aim.Count)
	if conflict == nil && len(aim.Among) == aim.Count {
		t.take(f, free)
	}
	return conflict
}

// Choose takes the first free nodes among some.
func (t *Table) Choose(f *fault.Fault, among []int, count int) ([]int, *Conflict) {
	t.mu.Lock()
	defer t.mu.Unlock()
	free, conflict := t.findFree(f, among, count)
	if conflict != nil {
		return nil, conflict
	}
	chosen := free[:min(count, len(free))]
	t.take(f, chosen)
	return chosen, nil
}

// findFree needs mu.
func (t *Table) findFree(f *fault.Fault, among []int, count int) (free []int, _ *Conflict) {
	var obstacle *lease
	for _, node := range among {
		i := slices.IndexFunc(t.held, func(l lease) bool { return l.blocks(f, node) })
		switch {
		case i < 0:
			free = append(free, node)
		case obstacle == nil || t.held[i].isBoot: // the end of a boot may free enough nodes
			obstacle = &t.held[i]
		}
	}
	if obstacle == nil || len(free) >= count {
		return free, nil
	}
	if t.released == nil {
		t.released = make(chan struct{})
	}
	return nil, &Conflict{Holder: obstacle.holder, IsBoot: obstacle.isBoot, waiter: f, released: t.released}
}

func (t *Table) take(f *fault.Fault, nodes []int) {
	for _, node := range nodes {
		t.held = append(t.held, lease{holder: f, node: node})
	}
}

// IsFree reports whether a fault could take a node.
func (t *Table) IsFree(f *fault.Fault, node int) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return !slices.ContainsFunc(t.held, func(l lease) bool { return l.blocks(f, node) })
}

// Holders returns the faults that have a node.
func (t *Table) Holders(node int) (all []*fault.Fault) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, l := range t.held {
		if l.node == node && !l.isBoot {
			all = append(all, l.holder)
		}
	}
	return all
}

// Replace gives a fault exactly these nodes, whichever other faults have them.
func (t *Table) Replace(f *fault.Fault, nodes []int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.remove(func(l lease) bool { return l.holder == f && !l.isBoot })
	t.take(f, nodes)
}

// Release frees the nodes of a fault.
func (t *Table) Release(f *fault.Fault) { t.Replace(f, nil) }

// remove needs mu.
func (t *Table) remove(matches func(lease) bool) {
	t.held = slices.DeleteFunc(t.held, matches)
	if t.released != nil {
		close(t.released)
		t.released = nil
	}
}

// Boot keeps faults that change processes from a node, whose process may still be a wrapper of the harness. Call release when the start
// has returned, or MaxBoot after its begin. The fault that has caused the start may be nil.
func (t *Table) Boot(cause *fault.Fault, node int) (release func()) {
	boot := lease{holder: cause, node: node, isBoot: true}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.held = append(t.held, boot)
	return sync.OnceFunc(func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.remove(func(l lease) bool { return l == boot })
	})
}

// KeepMounts delays the heals of disk faults. It precedes the start of nodes. Call release once their processes run.
func (t *Table) KeepMounts() (release func()) {
	t.mounts.RLock()
	return sync.OnceFunc(t.mounts.RUnlock)
}

// Heal heals a fault. If that is on disks, no node starts meanwhile.
func (t *Table) Heal(ctx context.Context, f *fault.Fault, active fault.Injection) error {
	if f.Spec.ConflictKey == injection.DiskKey {
		t.mounts.Lock()
		defer t.mounts.Unlock()
	}
	return active.Heal(ctx)
}
