package cycle

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/internal/runner/injection"
	"chaosctl/internal/sys/wait"
)

// leases keeps faults with equal conflict keys on different nodes. It is safe for concurrent use, and its zero value is ready.
type leases struct {
	mu       sync.Mutex
	held     []lease
	released chan struct{} // nil unless a fault waits
}

type lease struct {
	holder *scheduledFault
	node   int
	isBoot bool // the holder has just started the node
}

// holder returns another fault that keeps one from a node, or nil. The caller holds mu.
func (l *leases) holder(f *scheduledFault, node int) *scheduledFault {
	for _, other := range l.held {
		h := other.holder
		if other.isBoot && other.node == node && changesProcess(f) {
			return h
		}
		if !other.isBoot && h != f && !f.Spec.Action && h.Spec.ConflictKey == f.Spec.ConflictKey && other.node == node {
			return h
		}
	}
	return nil
}

func (l *leases) isFree(f *scheduledFault, node int) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.holder(f, node) == nil
}

// acquire waits until enough nodes are free for a fault, and takes them unless the fault has a choice. It reports whether it waited,
// and takes nothing then, because the primary may have changed.
func (l *leases) acquire(ctx context.Context, f *scheduledFault, aim fault.Aim) (hasWaited bool, err error) {
	l.mu.Lock()
	var obstacle *scheduledFault
	free := 0
	for _, node := range aim.Among {
		if h := l.holder(f, node); h != nil {
			obstacle = h
		} else {
			free++
		}
	}
	if obstacle == nil || free >= aim.Count {
		if len(aim.Among) == aim.Count {
			l.take(f, aim.Among)
		}
		l.mu.Unlock()
		return false, nil
	}
	if l.released == nil {
		l.released = make(chan struct{})
	}
	released := l.released
	l.mu.Unlock()
	if !wait.For(ctx, released) {
		return true, &fault.NoTargetError{Fault: f.Spec.Name, Reason: fmt.Sprintf("%v held its nodes", obstacle)}
	}
	return true, nil
}

func (l *leases) take(f *scheduledFault, nodes []int) {
	for _, node := range nodes {
		l.held = append(l.held, lease{holder: f, node: node})
	}
}

// choose is fault.Target.Choose. It prefers the node of the fault's event, and then those that no other fault of the round names.
func (l *leases) choose(f *scheduledFault, shuffled []int, count int) ([]int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	free := slices.DeleteFunc(slices.Clone(shuffled), func(node int) bool { return l.holder(f, node) != nil })
	if len(free) < count {
		return nil, &fault.NoTargetError{Reason: "other faults held the nodes"}
	}
	rank := func(node int) int {
		switch {
		case slices.Contains(f.preferred, node):
			return 0
		case slices.Contains(f.avoided, node):
			return 2
		}
		return 1
	}
	slices.SortStableFunc(free, func(a, b int) int { return rank(a) - rank(b) })
	l.take(f, free[:count])
	return free[:count], nil
}

// release frees the nodes of a fault.
func (l *leases) release(f *scheduledFault) {
	l.remove(func(one lease) bool { return one.holder == f && !one.isBoot })
}

// boot keeps faults that change processes from a node, whose process may still be a wrapper of the harness.
func (l *leases) boot(f *scheduledFault, node int) (release func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.held = append(l.held, lease{f, node, true})
	return func() { l.remove(func(one lease) bool { return one == lease{f, node, true} }) }
}

// changesProcess leaves out disk faults, which act through a filter that is there from the start.
func changesProcess(f *scheduledFault) bool {
	needs := f.Spec.Needs.Lab
	return f.Spec.ConflictKey != injection.DiskKey && (slices.Contains(needs, lab.LocalProcesses) || slices.Contains(needs, lab.Programs))
}

func (l *leases) remove(matches func(lease) bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.held = slices.DeleteFunc(l.held, matches)
	if l.released != nil {
		close(l.released)
		l.released = nil
	}
}
