// Package injection injects faults into a cluster, and verifies what they claim. It treats built-in and foreign faults alike.
//
// Checkers excuse exits, lost data and unavailable nodes by the window of a fault. So the harness sets the times of a window
// itself, and leaves only those claims in it that it has seen to be true.
package injection

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/hook/callhook"
	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
)

// Harness injects the faults of one cluster. Inject and Caused are safe for concurrent use.
type Harness struct {
	Cluster lab.Cluster
	Hooks   *callhook.Cluster // on the calls of the nodes, which faults share with the profile

	blueprint Blueprint
	shared    fault.Shared
	closed    chan struct{}
	close     func()

	mu       sync.Mutex // guards the fields below
	cleanups []func(context.Context) error
	open     []*witness // of the faults that may still have something in place
	kills    map[int][]cluster.Exit
	limited  []limitedRun
	restarts []history.Restart // by faults, until the cycle takes them
}

// Moment is the state of a cycle when a fault is injected.
type Moment struct {
	Primary  int
	Requests fault.Requests
	Rand     *rand.Rand
	Elapsed  func() time.Duration

	Pacer        fault.Pacer                                    // may be nil
	Choose       func(shuffled []int, count int) ([]int, error) // as in fault.Target
	ReadyTimeout time.Duration                                  // for a node that the fault starts; 0 selects the default
}

// SyncDisks makes all files of the nodes survive a power cut.
func (h *Harness) SyncDisks() {
	for node := range h.Cluster.Nodes() {
		h.shared.SyncDisk(node)
	}
}

// Inject injects a prepared fault. It returns an *fault.UnhealedError if the fault fails and may have left something behind.
func (h *Harness) Inject(ctx context.Context, f fault.Fault, m Moment) (fault.Injection, error) {
	w := h.newWitness(f, m)
	foreign, err := guard(ctx, "Inject", func() (fault.Injection, error) { return w.inject(ctx) })
	if err != nil {
		return nil, w.failed(ctx, err)
	}
	i := &injection{witness: w, foreign: foreign}
	if err := i.activate(ctx); err != nil {
		if healErr := i.Heal(ctx); healErr != nil {
			return nil, w.unhealed(healErr, err)
		}
		return nil, fmt.Errorf("fault %s: %w", f.Spec.Name, err)
	}
	return i, nil
}

// Caused reports whether a verified kill explains an exit of a node.
func (h *Harness) Caused(node int, e cluster.Exit) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.ContainsFunc(h.kills[node], func(kill cluster.Exit) bool { return kill.At.Equal(e.At) && kill.Status == e.Status })
}

func (h *Harness) addKill(node int, e cluster.Exit) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.kills[node] = append(h.kills[node], e)
}

func (h *Harness) witnesses() []*witness {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.open)
}

// unfinished returns the faults that may have something in place.
func (h *Harness) unfinished() []*witness {
	return slices.DeleteFunc(h.witnesses(), func(w *witness) bool {
		w.mu.Lock()
		defer w.mu.Unlock()
		return w.finished
	})
}

// release forgets a fault that has left nothing behind.
func (h *Harness) release(w *witness) {
	w.revoke()
	w.vacancies.end()
	h.mu.Lock()
	defer h.mu.Unlock()
	h.open = slices.DeleteFunc(h.open, func(other *witness) bool { return other == w })
}

// undo removes what faults have left behind through their targets, because the lab outlives the cycle.
func (h *Harness) undo(ctx context.Context) error {
	defer h.close()
	return errors.Join(each.Map(h.witnesses(), func(w *witness) error { return w.undo(ctx) })...)
}
