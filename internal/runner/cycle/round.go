package cycle

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/internal/cluster/attach"
	"chaosctl/internal/runner/clients"
	"chaosctl/internal/sys/wait"
	"chaosctl/metrics/history"
)

const (
	// injectTimeout bounds an injection that outlasts the planned load.
	injectTimeout = 30 * time.Second
	// leadIn bounds the wait for the first acknowledgements, after which the clock of a timed round starts.
	leadIn = 5 * time.Second
	// maxBoot is the time after which a node that is not ready surely runs its own program.
	maxBoot = 2 * time.Second
)

// round runs faults beside a part of the load. Each fault has its own goroutine.
type round struct {
	*cycle
	part    *clients.Part
	probes  *clients.Probes
	faults  []scheduledFault
	isTimed bool
	length  time.Duration // as planned

	closed   chan struct{}  // closed when faults no longer wait for an event or a node
	overdue  chan struct{}  // closed when injections must end
	expired  chan struct{}  // closed when restarted nodes must be ready
	starting sync.WaitGroup // those nodes
	mounts   sync.RWMutex   // no node starts during the heal of a disk fault, which may remount its disk
}

// run returns once the faults are healed and the clients have stopped.
func (r *round) run(ctx context.Context) error {
	r.closed, r.overdue, r.expired = make(chan struct{}), make(chan struct{}), make(chan struct{})
	ended := make(chan struct{})
	var err error
	go func() {
		defer close(ended)
		err = r.runFaults(ctx)
	}()
	if r.isTimed {
		r.part.RunUntil(ctx, ended, r.length+timedMargin)
	} else {
		longest := time.Duration(0)
		for _, f := range r.faults {
			longest = max(longest, faultDuration(f.Duration, r.RequestTimeout, r.attempt))
		}
		r.part.Run(ctx, longest+longest/2)
		defer closeAfter(r.closed, injectTimeout).Stop()
		defer closeAfter(r.overdue, injectTimeout).Stop()
	}
	<-ended
	r.history.Restarts = append(r.history.Restarts, r.harness.TakeRestarts()...)
	slices.SortStableFunc(r.history.Restarts, func(a, b history.Restart) int { return cmp.Compare(a.Started, b.Started) })
	r.nameKills()
	return err
}

func closeAfter(c chan struct{}, d time.Duration) *time.Timer {
	return time.AfterFunc(d, func() { close(c) })
}

// until returns a context that also ends when a channel is closed.
func until(ctx context.Context, end <-chan struct{}, cause error) (context.Context, func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	wait.AfterFunc(ctx, end, func() { cancel(cause) })
	return ctx, func() { cancel(nil) }
}

func (r *round) runFaults(ctx context.Context) error {
	if r.isTimed {
		r.awaitFirstAcks(ctx)
		patience, limit := r.length*time.Duration(r.attempt)+2*r.Settings.recoveryLimit(), injectTimeout
		if r.Generated { // the next cycle makes better use of the time
			patience, limit = r.length, r.Settings.recoveryLimit()
		}
		defer closeAfter(r.closed, patience).Stop()
		defer closeAfter(r.overdue, patience+limit).Stop()
	}
	loadEnds := time.After(r.Schedule.Load)
	errs := make([]error, len(r.faults))
	var active, armed sync.WaitGroup
	for i := range r.faults {
		if f := &r.faults[i]; len(f.start) > 0 {
			armed.Add(1)
			active.Go(func() { errs[i] = r.runFault(ctx, f, r.awaitStart(ctx, f, sync.OnceFunc(armed.Done)), func() {}) })
		}
	}
	armed.Wait() // or a fault could miss the event that another one causes
	var at trigger
	for i := range r.faults {
		if f := &r.faults[i]; len(f.start) == 0 { // these begin in their order
			injected := make(chan struct{})
			active.Go(func() {
				errs[i] = r.runFault(ctx, f, r.awaitTrigger(ctx, f, &at), sync.OnceFunc(func() { close(injected) }))
			})
			<-injected
		}
	}
	active.Wait()
	r.awaitRestarts()
	wait.For(ctx, loadEnds)
	return errors.Join(errs...)
}

// awaitFirstAcks lets each round have writes before its faults.
func (r *round) awaitFirstAcks(ctx context.Context) {
	if len(r.faults) > 0 && !r.faults[0].atOnce {
		limited, cancel := context.WithTimeout(ctx, leadIn)
		defer cancel()
		r.part.Burst(limited, 0)
		_, _ = r.part.AwaitAcked(limited, r.Settings.clients()+1) // the checkers notice if there are none
	}
}

// awaitStart waits for the delays and events of a fault. It calls armed once it cannot miss the first of them.
func (r *round) awaitStart(ctx context.Context, f *scheduledFault, armed func()) error {
	waiting, cancel := until(ctx, r.closed, nil)
	defer cancel()
	for _, w := range f.start {
		if w.Event == "" {
			armed()
			wait.Sleep(ctx, w.Delay)
			continue
		}
		d := r.newDetector(waiting, w)
		armed()
		node, found := d.await(waiting)
		if !found {
			return &fault.NoTargetError{Fault: f.Spec.Name, Reason: fmt.Sprintf("its event did not happen (%v)", w)}
		}
		f.preferred = []int{node}
	}
	return context.Cause(ctx)
}

// runFault injects and heals a fault, unless its moment was missed. It calls injected when the next fault may begin.
func (r *round) runFault(ctx context.Context, f *scheduledFault, missed error, injected func()) error {
	defer injected()
	if missed != nil {
		return r.faultMissed(ctx, f, missed)
	}
	injecting, cancel := until(ctx, r.overdue, errOverdue)
	defer cancel()
	var active fault.Injection
	var err error
	if f.Spec.Steps {
		active, err = r.injectSteps(ctx, f, injected)
	} else {
		active, err = r.injectIfHealthy(injecting, f)
	}
	if injected(); err != nil {
		r.leases.release(f)
		return r.faultMissed(ctx, f, err)
	}
	if f.Duration > 0 {
		r.probes.Wake()
	}
	err = r.keepActive(ctx, active, f)
	if r.probes.Wake(); r.isTimed && !active.Window().Killed {
		r.part.Rebalance()
	}
	return err
}

var errOverdue = errors.New("it was not injected long after the load had ended")

// restartAfter starts the nodes that a fault has killed, and returns once their processes run. They become ready in the background.
func (r *round) restartAfter(ctx context.Context, f *scheduledFault, w history.FaultWindow) {
	if r.probes.Wake(); !wait.Sleep(ctx, faultDuration(f.Down, 0, r.attempt)) {
		return
	}
	r.mounts.RLock()
	defer r.mounts.RUnlock()
	var launched sync.WaitGroup
	for _, node := range w.Nodes {
		launching, returned := context.WithCancel(ctx)
		booted := r.leases.boot(f, node)
		r.starting.Go(func() {
			defer returned()
			defer booted()
			if attach.AwaitLaunch(ctx, r.nodes.Nodes()[node]) != nil { // the lab reports it
				return
			}
			defer time.AfterFunc(maxBoot, booted).Stop()
			ready, cancel := until(ctx, r.expired, fmt.Errorf("not ready within %v after the faults", r.readyLimit()))
			defer cancel()
			restart := r.startJoined(ready, node)
			restart.Signaled = w.InjectStarted
			r.part.Rebalance()
			r.mu.Lock()
			defer r.mu.Unlock()
			r.history.Restarts = append(r.history.Restarts, restart)
		})
		launched.Go(func() { poll(launching, func(int) bool { return r.isRunning(node) }) })
	}
	launched.Wait()
}

// readyLimit exceeds the recovery limit, so that the history proves a start that takes too long.
func (r *round) readyLimit() time.Duration {
	return max(cmp.Or(r.Settings.ReadyTimeout, defaultReadyTimeout), r.Settings.MaxRecovery+time.Second)
}

// awaitRestarts follows the last heal. Without a quorum, a node may never be ready, and restarts with the others after the round.
func (r *round) awaitRestarts() {
	limit := r.readyLimit()
	if !r.mustServe() {
		limit = time.Second
	}
	defer closeAfter(r.expired, limit).Stop()
	r.starting.Wait()
}

// mustServe reports whether enough nodes run. It is safe while faults do.
func (c *cycle) mustServe() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.history.MustServe(c.downNodes())
}
