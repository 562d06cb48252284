package cycle

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/runner/clients"
	"chaosctl/runner/schedule"
)

const (
	// injectTimeout bounds an injection that outlasts the planned load.
	injectTimeout = 30 * time.Second
	// leadIn bounds the wait for the first acknowledgements, after which the clock of a timed round starts.
	leadIn = 5 * time.Second
)

var errOverdue = errors.New("it was not injected long after the load had ended")

// roundLoad has the clients that run beside a round.
type roundLoad struct {
	part   *clients.Part
	probes *clients.Probes
	bursts *clients.Bursts // nil outside of a chain
	solo   string          // the operation that runs alone; empty if all clients run
}

// wake makes the clients of a chain send a small burst. Other clients never rest.
func (l roundLoad) wake(ctx context.Context) {
	if l.bursts != nil && l.solo == "" {
		l.part.Burst(ctx, 0)
	}
}

// awaitIdle is clients.Bursts.AwaitIdle in a chain.
func (l roundLoad) awaitIdle(ctx context.Context, since time.Duration) {
	if l.bursts != nil {
		l.bursts.AwaitIdle(ctx, since)
	}
}

// round decides when each of its faults begins, beside a part of the load. Each fault has its own goroutine.
type round struct {
	scope
	windows  *windowRecorder
	injector *injector
	healer   *healer
	guard    *restartGuard
	roundLoad

	index      int // in the schedule
	faults     []scheduledFault
	progress   faultProgress
	isTimed    bool
	isAttached bool
	length     time.Duration // as planned

	begun   chan struct{} // closed when the first fault with a start is active, or waits for its step
	begin   func()        // closes begun
	closed  chan struct{} // closed when faults no longer wait for an event or a node
	overdue chan struct{} // closed when injections must end
}

// run runs the round. It returns once the faults are healed and the clients have stopped. In a chain, the clients go on into the next
// round.
func (r *round) run(ctx context.Context) error {
	if r.solo != "" {
		return r.runSolo(ctx, r.solo)
	}
	if r.bursts != nil {
		r.bursts.KeepSteady(r.plan.steadyTime(r.index))
		defer r.bursts.KeepSteady(0)
		return r.runFaults(ctx)
	}
	ended := make(chan struct{})
	var err error
	go func() {
		defer close(ended)
		err = r.runFaults(ctx)
	}()
	if r.isTimed {
		r.part.RunUntil(ctx, ended, r.length+timedMargin)
	} else {
		stopChecks := r.guard.watch(ctx, r.index, &r.progress) // this load outlasts its faults
		defer stopChecks()
		longest := time.Duration(0)
		for i := range r.faults {
			longest = max(longest, r.plan.duration(&r.faults[i]))
		}
		r.part.Run(ctx, longest+longest/2)
		defer closeAfter(r.closed, injectTimeout).Stop()
		defer closeAfter(r.overdue, injectTimeout).Stop()
	}
	<-ended
	return err
}

func (r *round) runFaults(ctx context.Context) error {
	if r.isTimed {
		r.awaitFirstAcks(ctx)
		stop := r.limitWaits(ctx)
		defer stop()
		stopChecks := r.guard.watch(ctx, r.index, &r.progress)
		defer stopChecks()
	}
	loadEnds := time.After(r.plan.Schedule.Load)
	errs := make([]error, len(r.faults))
	var active, armed sync.WaitGroup
	for i := range r.faults {
		if f := &r.faults[i]; len(f.start) > 0 {
			armed.Add(1)
			active.Go(func() {
				missed := r.awaitStart(ctx, f, sync.OnceFunc(armed.Done))
				errs[i] = r.runFault(ctx, f, missed, r.begin)
			})
		}
	}
	armed.Wait() // or a fault could miss the event that another one causes
	var at trigger
	for i := range r.faults {
		if f := &r.faults[i]; len(f.start) == 0 { // these begin in their order
			injected := make(chan struct{})
			active.Go(func() {
				missed := r.awaitTrigger(ctx, f, &at)
				errs[i] = r.runFault(ctx, f, missed, sync.OnceFunc(func() { close(injected) }))
			})
			<-injected
		}
	}
	active.Wait()
	r.healer.awaitRestarts()
	if len(r.faults) == 0 {
		r.awaitIdle(ctx, 0)
	}
	wait.For(ctx, loadEnds)
	return errors.Join(errs...)
}

// limitWaits sets two deadlines for the faults of a timed round, unless stop is called first. After the first one, no fault waits for its
// event or its node any longer. After the second one, running injections are canceled. The clock starts once the round's burst has been
// sent.
func (r *round) limitWaits(ctx context.Context) (stop func()) {
	patience := r.length*time.Duration(r.plan.attempt) + 2*r.plan.Settings.RecoveryLimit()
	limit := injectTimeout
	if r.plan.Policy.LimitsFaultWaits { // the next round makes better use of the time
		patience = r.length + timedMargin
		limit = r.plan.Settings.RecoveryLimit()
	}
	ctx, cancel := context.WithCancel(ctx)
	var timer sync.WaitGroup
	timer.Go(func() {
		r.awaitIdle(ctx, 0)
		if wait.Sleep(ctx, patience) {
			close(r.closed)
		}
		if wait.Sleep(ctx, limit) {
			close(r.overdue)
		}
	})
	return func() {
		cancel()
		timer.Wait()
	}
}

// awaitFirstAcks lets each round have writes before its faults.
func (r *round) awaitFirstAcks(ctx context.Context) {
	if len(r.faults) > 0 && !r.faults[0].atOnce && r.bursts == nil {
		limited, cancel := context.WithTimeout(ctx, leadIn)
		defer cancel()
		r.part.LeadIn(limited)
	}
}

// awaitStart waits for the delays and events of a fault. It calls armed once it cannot miss the first of them.
func (r *round) awaitStart(ctx context.Context, f *scheduledFault, armed func()) error {
	waiting, cancel := until(ctx, r.closed, nil)
	defer cancel()
	for _, w := range f.start {
		if w.Event == "" || w.Event == schedule.OnOperation { // runSolo waits for the fault
			armed()
			wait.Sleep(ctx, w.Delay)
			continue
		}
		if w.Event == schedule.OnIdle {
			armed()
			r.awaitIdle(ctx, 0)
			continue
		}
		d := newDetector(waiting, r.nodes, w, r.isAttached)
		armed()
		node, found := d.await(waiting)
		if !found {
			return &fault.NoTargetError{Fault: f.Spec.Name, Reason: fmt.Sprintf("its event did not happen (%v)", w)}
		}
		f.preferred = []int{node}
	}
	return context.Cause(ctx)
}

// awaitTrigger waits for the moment of a fault whose schedule names none. It draws that moment, so that it follows the one of the previous
// fault.
func (r *round) awaitTrigger(ctx context.Context, f *scheduledFault, at *trigger) error {
	if r.isTimed {
		return nil
	}
	*at = drawTrigger(r.plan, f, r.part.Moments(), *at)
	r.rec.decide(string(f.purpose("trigger")), "write %d sent + %v", at.sent, at.delay)
	err := r.part.AwaitMoment(ctx, at.sent)
	if err == nil && !f.Spec.Steps {
		wait.Sleep(ctx, at.delay)
	}
	return err
}

// runFault injects and heals a fault, unless its moment was missed. It calls injected when the next fault may begin.
func (r *round) runFault(ctx context.Context, f *scheduledFault, missed error, injected func()) error {
	defer injected()
	if missed != nil {
		return r.windows.addMissed(ctx, f, missed)
	}
	end := r.progress.begin()
	defer end()
	injecting, cancel := until(ctx, r.overdue, errOverdue)
	defer cancel()
	var active fault.Injection
	var err error
	if f.Spec.Steps {
		active, err = r.injector.injectSteps(ctx, f, injected)
	} else {
		active, err = r.injector.inject(injecting, f)
	}
	injected()
	if err != nil {
		r.injector.abandon(f)
		return r.windows.addMissed(ctx, f, err)
	}
	if f.Duration > 0 {
		r.wake(ctx)
		r.probes.Wake()
	}
	err = r.healer.keepActive(ctx, active, f)
	r.probes.Wake()
	if len(r.faults) > 1 && !f.Spec.Action { // else the next round has a burst
		r.wake(ctx)
	}
	if r.isTimed && !active.Window().Killed {
		r.part.Rebalance()
	}
	return err
}
