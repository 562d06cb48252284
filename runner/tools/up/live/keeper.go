package live

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/process/lifecycle"
	"chaosctl/internal/stdlib/joined"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/metrics/owed"
	"chaosctl/runner/cycle"
	"chaosctl/runner/injection"
	"chaosctl/runner/leases"
	"chaosctl/runner/tools/up/api"
)

// keeper brings nodes back. It is safe for concurrent use.
type keeper struct {
	harness  *injection.Harness
	server   cluster.Server
	settings cycle.Settings
	claims   *claims

	mu      sync.Mutex   // held while nodes start; guards the fields below
	excused map[int]bool // the nodes that may be down because of a fault
	crashes []string     // that no response has reported
	gone    []int        // for good
}

func newKeeper(h *injection.Harness, server cluster.Server, settings cycle.Settings, c *claims) *keeper {
	return &keeper{harness: h, server: server, settings: settings, claims: c, excused: map[int]bool{}}
}

func (k *keeper) node(index int) lab.Node { return k.harness.Cluster.Nodes()[index] }

// afterHeal frees the nodes of a fault with a function, and brings them back.
func (k *keeper) afterHeal(ctx context.Context, w history.FaultWindow, release func()) error {
	err := k.restartAfter(ctx, w, release)
	if err == nil && mayExitLater(w) && k.claims.isEmpty() && ctx.Err() == nil {
		return k.awaitReady(ctx)
	}
	return err
}

// mayExitLater reports whether a node may be about to give up because of a fault.
func mayExitLater(w history.FaultWindow) bool { return w.Effective && (w.DiskFailed || w.Starved) }

// restartAfter starts the nodes that are down. The next heal tries again those that fail.
func (k *keeper) restartAfter(ctx context.Context, w history.FaultWindow, release func()) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	release()
	if w.Disk == history.DiskGone {
		k.gone = append(k.gone, w.Nodes...)
	}
	if w.MayLeaveDown() {
		for _, node := range slices.Concat(w.Nodes, w.Guests) {
			k.excused[node] = k.excused[node] || mayExitLater(w) || !k.node(node).Running()
		}
	}
	if w.DiskFailed && w.Effective {
		due := slices.DeleteFunc(slices.Clone(w.Nodes), func(node int) bool {
			return !owed.NeedsRestartAfterDiskError(k.settings.Guarantees, k.node(node).Config().Roles.Of(node))
		})
		if err := joined.First(due, func(_, node int) error { return k.node(node).Kill(ctx) }); err != nil {
			return err
		}
	}
	k.noteFailedStarts(w)
	// A node that has exited under another fault waits for the heal of that one, which may allow the exit.
	return k.restart(ctx, slices.DeleteFunc(k.startable(), func(node int) bool { return k.isClaimed(node) && k.hasCrashed(node) }))
}

// restartExited starts the nodes that have ended after their fault. A fault with count=1 is over before its error ends the caller.
// It leaves out the nodes that restartAfter has just failed to start.
func (k *keeper) restartExited(ctx context.Context) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.restart(ctx, slices.DeleteFunc(k.startable(), func(node int) bool { return k.isClaimed(node) || k.excused[node] }))
}

// restart reports a failed start only if no fault is active, because the node may need that one healed; mu is held.
func (k *keeper) restart(ctx context.Context, nodes []int) error {
	k.noteCrashes(nodes)
	err := k.start(ctx, nodes)
	if k.claims.isEmpty() {
		return err
	}
	return nil
}

// noteFailedStarts keeps a second start from hiding that a node has failed within the steps of a fault; mu is held.
func (k *keeper) noteFailedStarts(w history.FaultWindow) {
	mayFail := w.DiskFailed || !k.claims.isEmpty()
	for _, restart := range k.harness.TakeRestarts() {
		if restart.Error != "" && !mayFail && !k.node(restart.Node).Config().Roles.Of(restart.Node).Restarts {
			k.crashes = append(k.crashes, "a restart during the fault has failed: "+restart.Error)
		}
	}
}

// noteCrashes precedes the start of some nodes; mu is held.
func (k *keeper) noteCrashes(nodes []int) {
	for _, node := range nodes {
		if k.hasCrashed(node) {
			k.crashes = append(k.crashes, describeCrash(k.node(node)))
			k.excused[node] = true
		}
	}
}

// takeCrashes returns each crash once, so that only one test fails for it.
func (k *keeper) takeCrashes() error {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.noteCrashes(slices.DeleteFunc(k.startable(), k.isClaimed))
	if len(k.crashes) == 0 {
		return nil
	}
	err := &api.Error{Code: api.Crashed, Message: strings.Join(k.crashes, "; ")}
	k.crashes = nil
	return err
}

// endExcuses follows a test, so that its faults do not excuse the crashes of a later one.
func (k *keeper) endExcuses() {
	k.mu.Lock()
	defer k.mu.Unlock()
	maps.DeleteFunc(k.excused, func(node int, _ bool) bool { return k.node(node).Running() })
}

// down returns the nodes without a process.
func (k *keeper) down() []int {
	nodes := []int{}
	for i, n := range k.harness.Cluster.Nodes() {
		if !n.Running() {
			nodes = append(nodes, i)
		}
	}
	return nodes
}

// startable returns the nodes that are down although no active fault keeps them so; mu is held.
func (k *keeper) startable() []int {
	return slices.DeleteFunc(k.down(), func(node int) bool { return k.isKeptDown(node) || slices.Contains(k.gone, node) })
}

func (k *keeper) isKeptDown(node int) bool {
	_, is := k.claims.on(node)
	return is
}

// hasCrashed reports whether neither a fault nor the description explains that a node is down; mu is held.
func (k *keeper) hasCrashed(node int) bool {
	n := k.node(node)
	supervisor := lifecycle.ControlsOf(n).Supervisor
	if k.excused[node] || n.Config().Roles.Of(node).Restarts || supervisor != nil && supervisor.IsRestarting() {
		return false
	}
	exits := n.Exits()
	return len(exits) > 0 && !exits[len(exits)-1].Killed
}

// start starts nodes in their order; mu is held.
func (k *keeper) start(ctx context.Context, nodes []int) error {
	nodes = slices.DeleteFunc(nodes, func(node int) bool { return slices.ContainsFunc(cluster.Dependencies(k.server, node), k.isKeptDown) })
	for _, group := range leases.StartOrder(k.server, k.harness.Cluster.Nodes(), nodes) {
		if wait.IsClosed(ctx.Done()) {
			break
		}
		ready, cancel := k.settings.RestartContext(ctx)
		err := joined.Each(group, func(_, node int) error { return k.startNode(ready, node) })
		cancel()
		for _, node := range group {
			k.excused[node] = !k.node(node).Running()
		}
		if err != nil && ctx.Err() == nil {
			return &api.Error{Code: api.NotReady, Message: "restart after the fault: " + err.Error()}
		}
	}
	return nil
}

// startNode keeps other faults from the node while it boots, and from its disk until its process runs.
func (k *keeper) startNode(ctx context.Context, node int) error {
	releaseMounts := k.claims.leases.KeepMounts()
	booted := k.claims.leases.Boot(nil, node)
	defer booted()
	defer time.AfterFunc(leases.MaxBoot, booted).Stop()
	starting, returned := context.WithCancel(ctx)
	defer returned()
	go func() {
		defer releaseMounts()
		for !k.node(node).Running() && wait.Sleep(starting, pollInterval) {
		}
	}()
	return k.node(node).Start(ctx)
}

// maxRestarts bounds the starts of a node that keeps exiting, within one wait.
const maxRestarts = 5

// awaitReady waits for the nodes without an active fault, and restarts those that are down.
func (k *keeper) awaitReady(ctx context.Context) (err error) {
	for range maxRestarts {
		err = k.restartUnclaimed(ctx)
		if err == nil {
			err = k.probe(ctx)
		}
		if !errors.Is(err, cluster.ErrNotRunning) {
			break
		}
	}
	if err != nil {
		return &api.Error{Code: api.NotReady, Message: err.Error()}
	}
	return nil
}

func (k *keeper) isClaimed(node int) bool {
	is, _ := k.claims.on(node)
	return is
}

func (k *keeper) restartUnclaimed(ctx context.Context) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	nodes := slices.DeleteFunc(k.startable(), k.isClaimed)
	k.noteCrashes(nodes)
	return k.start(ctx, nodes)
}

// probe returns cluster.ErrNotRunning if a node ends meanwhile.
func (k *keeper) probe(ctx context.Context) error {
	k.mu.Lock()
	gone := slices.Clone(k.gone)
	k.mu.Unlock()
	return joined.Each(k.harness.Cluster.Nodes(), func(i int, n lab.Node) error {
		if k.isClaimed(i) || slices.Contains(gone, i) || slices.ContainsFunc(cluster.Dependencies(k.server, i), k.isKeptDown) {
			return nil
		}
		ready, cancel := k.settings.RestartContext(ctx)
		defer cancel()
		exited := n.Process().Exited()
		wait.AfterFunc(ready, exited, cancel)
		config := n.Config()
		config.HasRun = true
		err := k.server.Ready(ready, config)
		if wait.IsClosed(exited) {
			return fmt.Errorf("%s keeps exiting: %w", config.Label(), cluster.ErrNotRunning)
		}
		if err != nil {
			return fmt.Errorf("%s was %w: %w", config.Label(), context.Cause(ready), err)
		}
		return nil
	})
}

func describeCrash(n lab.Node) string {
	const searchedLines = 40
	tail := cluster.NewTail(searchedLines)
	if log, err := n.Log(); err == nil {
		_, _ = io.Copy(tail, log) // the exit is reported in any case
		log.Close()
	}
	exits := n.Exits()
	return fmt.Sprintf("%s has ended by itself (%s)%s", n.Config().Label(), exits[len(exits)-1].Status, cluster.Excerpt(tail.Lines()))
}
