package cycle

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/hosts/attach"
	"chaosctl/faults/fault"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/event"
	"chaosctl/runner/injection"
	"chaosctl/runner/leases"
)

const (
	// quickRestart is the downtime that ends within the burst of requests around the kill. A longer downtime gets a burst of its own.
	quickRestart = 100 * time.Millisecond
	// readyWithoutQuorum bounds the wait for a restarted node while too few others run.
	readyWithoutQuorum = time.Second
)

// healer ends the faults of a round in time, and restarts the nodes of those that have a downtime.
type healer struct {
	scope
	logs    *logScanner
	windows *windowRecorder
	cleanup *cleanupStack
	leases  *leases.Table
	lasting *lastingFaults
	duty    *dutyTracker
	roundLoad

	expired  chan struct{}  // closed when restarted nodes must be ready
	starting sync.WaitGroup // counts the restarted nodes that are not ready yet

	waitingGuests atomic.Int32 // containers that share a disk with those nodes, and wait for their start
	guests        sync.Mutex   // two faults may bring back the same guest
}

// keepActive keeps a fault active for its duration and heals it, unless it lasts until the nodes have settled.
func (h *healer) keepActive(ctx context.Context, active fault.Injection, f *scheduledFault) error {
	window := h.windows.of(active, f)
	h.rec.decide(string(f.purpose("nodes")), "%v", window.Nodes)
	healNow := h.plan.Heal.Next() // before the event, which may cause the signal
	h.rec.emitFault(event.FaultInjected, window)
	h.cleanup.push(func(context.Context) error {
		h.windows.addRequests(window.ID, injection.Requests(active))
		return nil
	})
	h.cleanup.push(active.Heal)
	h.duty.faultBegan(window, active)
	select {
	case <-time.After(h.plan.duration(f)):
		if f.UntilSettled {
			h.lasting.add(func(ctx context.Context) error { return h.heal(ctx, active, f) })
			return nil
		}
	case <-fault.Done(active):
	case <-healNow:
		h.rec.decide(string(f.purpose("healed")), "on request")
	case <-ctx.Done():
	}
	return h.heal(ctx, active, f)
}

func (h *healer) heal(ctx context.Context, active fault.Injection, f *scheduledFault) error {
	defer h.leases.Release(&f.Fault)
	err := h.leases.Heal(ctx, &f.Fault, active)
	h.logs.mark()
	window := h.windows.of(active, f)
	h.windows.add(window)
	h.duty.faultEnded(window)
	if err != nil {
		return fmt.Errorf("heal %v: %w", f, err) // the cleanup tries again
	}
	h.rec.emitFault(event.FaultHealed, window)
	hasNotReturned := window.Restarted && !slices.ContainsFunc(window.Nodes, h.nodes.isRunning)
	isDown := window.Killed || hasNotReturned
	returnsInRound := f.Down > 0 && !f.UntilSettled && window.Disk != history.DiskGone
	if isDown && returnsInRound {
		h.restartAfter(ctx, f, window)
	}
	return nil
}

// restartAfter starts the nodes that a fault has killed, and returns once their processes run. They become ready in the background.
func (h *healer) restartAfter(ctx context.Context, f *scheduledFault, w history.FaultWindow) {
	h.probes.Wake()
	if f.Down > quickRestart {
		h.wake(ctx)
	}
	if !wait.Sleep(ctx, faultDuration(f.Down, 0, h.plan.attempt)) {
		return
	}
	h.awaitIdle(ctx, w.ActiveFrom) // so that the nodes miss the same work on any host
	owners := h.launch(ctx, f, w, w.Nodes)
	for _, guest := range w.Guests {
		h.waitingGuests.Add(1)
		h.starting.Go(func() {
			defer h.waitingGuests.Add(-1)
			if h.plan.System.Roles.Of(guest).IsFrontEnd() || len(cluster.Dependencies(h.plan.Server, guest)) > 0 {
				owners.Wait()
			}
			h.guests.Lock()
			defer h.guests.Unlock()
			if !h.nodes.isRunning(guest) && h.leases.IsFree(&f.Fault, guest) && !wait.IsClosed(h.expired) { // else it returns after the round
				h.launch(ctx, f, w, []int{guest})
			}
		})
	}
}

// launch starts some nodes, and returns once their processes run. The returned WaitGroup waits until each node is ready or has failed.
func (h *healer) launch(ctx context.Context, f *scheduledFault, w history.FaultWindow, nodes []int) *sync.WaitGroup {
	releaseMounts := h.leases.KeepMounts()
	defer releaseMounts()
	var launched, starts sync.WaitGroup
	for _, node := range nodes {
		launching, returned := context.WithCancel(ctx)
		booted := h.leases.Boot(&f.Fault, node)
		started := h.duty.startBegan(node)
		starts.Go(func() {
			defer started()
			defer returned()
			defer booted()
			if err := attach.AwaitLaunch(ctx, h.nodes.node(node)); err != nil { // the lab reports it
				return
			}
			defer time.AfterFunc(leases.MaxBoot, booted).Stop()
			ready, cancel := until(ctx, h.expired, fmt.Errorf("not ready within %v after the faults", h.plan.Settings.RestartLimit()))
			defer cancel()
			restart := h.nodes.startJoined(ready, node)
			restart.Signaled = w.InjectStarted
			h.part.Rebalance()
			h.rec.addRestarts(restart)
		})
		launched.Go(func() { wait.Poll(launching, func(int) bool { return h.nodes.isRunning(node) }) })
	}
	h.starting.Go(starts.Wait)
	launched.Wait()
	return &starts
}

// awaitRestarts waits for the restarted nodes after the last heal of a round. Without a quorum it waits only briefly: such a node may never
// be ready, and is restarted with the others after the round.
func (h *healer) awaitRestarts() {
	limit := h.plan.Settings.RestartLimit()
	if !h.nodes.mustServe() && h.waitingGuests.Load() == 0 {
		limit = readyWithoutQuorum
	}
	defer closeAfter(h.expired, limit).Stop()
	h.starting.Wait()
}
