package cycle

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/metrics/history"
	"chaosctl/metrics/owed"
	"chaosctl/runner/injection"
)

// dutyTracker knows which nodes must serve while faults are active. It is safe for concurrent use.
type dutyTracker struct {
	rec   *recorder
	nodes *nodeSet

	mu         sync.Mutex                 // guards the fields below
	active     map[string]fault.Injection // the active faults, by their IDs
	starting   []int
	firstBegan time.Duration // 0 before the first fault
}

func (d *dutyTracker) faultBegan(w history.FaultWindow, active fault.Injection) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.firstBegan = cmp.Or(d.firstBegan, w.InjectStarted)
	if !w.Killed && !w.Restarted {
		d.active[w.ID] = active
	}
}

func (d *dutyTracker) faultEnded(w history.FaultWindow) {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.active, w.ID)
}

// firstFault is history.History.FaultlessUntil with the active faults, whose windows the history lacks.
func (d *dutyTracker) firstFault() (at time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.rec.withHistory(func(h *history.History) { at = h.FaultlessUntil() })
	return min(at, cmp.Or(d.firstBegan, history.Unbounded))
}

func (d *dutyTracker) hasActiveFault() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return len(d.active) > 0
}

// isUndisturbed reports whether no fault is active, and all nodes are back that will return.
func (d *dutyTracker) isUndisturbed() (is bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.rec.withHistory(func(h *history.History) {
		down := d.nodes.down()
		lost := slices.Concat(h.GoneNodes(), h.CorruptedNodes())
		is = h.MustServe(down) && !slices.ContainsFunc(down, func(node int) bool { return !slices.Contains(lost, node) })
	})
	return is && len(d.active)+len(d.starting) == 0
}

// startBegan makes a node count as absent until ended is called, although its process already runs.
func (d *dutyTracker) startBegan(node int) (ended func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.starting = append(d.starting, node)
	return func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		i := slices.Index(d.starting, node)
		d.starting = slices.Delete(d.starting, i, i+1)
	}
}

// owing returns the nodes that must serve now. It counts each node that an active fault touches as absent, because only the heal shows
// whether the fault has silenced it. The result may still include a node that a slow leader excuses. The checkers discard such evidence
// later.
func (d *dutyTracker) owing() []int {
	d.mu.Lock()
	defer d.mu.Unlock()
	absent := slices.Clone(d.starting)
	for _, active := range d.active {
		touched := injection.Touched(active)
		if len(touched) == 0 {
			return nil
		}
		absent = append(absent, touched...)
	}
	return d.owingWithout(absent)
}

// survivors returns the nodes that would owe service if no fault were active.
func (d *dutyTracker) survivors() []int { return d.owingWithout(nil) }

func (d *dutyTracker) owingWithout(absent []int) (nodes []int) {
	d.rec.withHistory(func(h *history.History) {
		nodes = owed.Nodes(h, owed.State{Absent: slices.Concat(absent, d.nodes.down(), h.CorruptedNodes())})
	})
	return nodes
}
