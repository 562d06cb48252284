package live

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/injection"
	"chaosctl/runner/tools/up/api"
)

// run is the life of one fault, in a goroutine of its own.
//
// A test must go on before some faults can take effect. The Inject of crash_at(call=sync) returns only after a sync, and the node syncs only
// once the test writes. In a cycle, such a fault tells its Pacer when the clients may send. Here that call closes begun, which completes the
// request to start the fault. The test then writes, the node crashes, and Inject returns. A heal waits for that.
type run struct {
	timedFault
	deployment *deployment
	random     *rand.Rand

	begun   chan struct{}
	begin   func()          // closes begun
	healNow <-chan struct{} // closed by the heal
	abort   func()          // ends its steps
	ended   chan struct{}
	senders []int // the processes of the command that have sent data during the fault; set before ended is closed

	mu     sync.Mutex // guards the fields below
	active fault.Injection
	window history.FaultWindow
	missed string // why it was never injected
	err    error
}

// missError says why a fault was healed before its moment.
type missError string

func (e missError) Error() string { return string(e) }

// launch starts a prepared fault in the background. It ends with its deployment at the latest.
func launch(ctx context.Context, d *deployment, f timedFault, random *rand.Rand, healNow <-chan struct{}) *run {
	r := &run{timedFault: f, deployment: d, random: random, begun: make(chan struct{}), healNow: healNow, ended: make(chan struct{})}
	r.begin = sync.OnceFunc(func() { close(r.begun) })
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	wait.AfterFunc(ctx, d.closing, cancel)
	steps, abort := context.WithCancel(ctx)
	r.abort = abort
	d.runs.Go(func() {
		defer r.begin()
		defer close(r.ended)
		defer cancel()
		earlier := d.messagesByCaller()
		window, err := r.hold(steps)
		r.senders = d.sendersSince(earlier)
		restartErr := d.keeper.afterHeal(ctx, window, func() { d.claims.release(&r.Fault) })
		d.spared.judge(&window)
		r.finish(window, err, restartErr)
	})
	return r
}

// hold injects the fault, and heals it when its time is over.
func (r *run) hold(ctx context.Context) (history.FaultWindow, error) {
	active, err := r.inject(ctx)
	if errors.Is(err, context.Canceled) {
		err = missError("it was ended before its moment had come")
	}
	if err != nil {
		return history.FaultWindow{}, err
	}
	r.deployment.claims.confirm(&r.Fault, active.Window())
	r.mu.Lock()
	r.active = active
	r.window = active.Window()
	r.mu.Unlock()
	r.begin()
	var expired <-chan time.Time
	if r.limit > 0 {
		expired = time.After(r.limit)
	}
	select {
	case <-expired:
	case <-fault.Done(active):
	case <-r.healNow:
	case <-ctx.Done():
	}
	heal := func() error { return r.deployment.claims.leases.Heal(ctx, &r.Fault, active) }
	if heal() != nil {
		err = heal()
	}
	return active.Window(), err
}

func (r *run) inject(ctx context.Context) (fault.Injection, error) {
	d := r.deployment
	if r.delay > 0 {
		r.begin()
		select {
		case <-time.After(r.delay):
		case <-r.healNow:
			return nil, missError("it was healed before the end of its delay")
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	if r.delay == 0 && slices.Contains(r.Spec.Needs.Lab, lab.Links) && d.claims.isEmpty() {
		d.awaitQuietLinks(ctx)
	}
	primary, err := r.primary(ctx)
	if err != nil {
		return nil, err
	}
	aim := r.Aim(d.Catalog.sizeFor(r.Fault), primary)
	if len(aim.Among) != aim.Count { // it claims its nodes when it chooses them
		aim.Count = 0
	}
	if _, err := d.claims.take(ctx, &r.Fault, aim.Among, aim.Count); err != nil {
		return nil, err
	}
	load := commandLoad{run: r, primary: primary}
	if aim.Param == "" && r.Spec.Coverage.MidWrite && d.proxy != nil {
		release, err := load.withholdResponse(ctx)
		if err != nil {
			return nil, err
		}
		defer release()
		load.unanswered = 1
	}
	return d.harness.Inject(ctx, r.Fault, injection.Moment{
		Primary: primary, Requests: load, Pacer: load, Rand: r.random, ReadyTimeout: d.Settings.RestartLimit(),
		Elapsed: func() time.Duration { return time.Since(d.began) },
		Choose:  func(shuffled []int, count int) ([]int, error) { return d.claims.take(ctx, &r.Fault, shuffled, count) },
	})
}

// primary asks the system only if the fault depends on it. During another fault, the question can take long.
func (r *run) primary(ctx context.Context) (int, error) {
	namesNodes := r.Aim(r.deployment.Settings.Nodes, 0).Param != ""
	needsPrimary := func(p fault.Param) bool { return r.Param(p.Name) == "primary" || r.Param(p.Name) == "peer" }
	if namesNodes && !slices.ContainsFunc(r.Spec.Params, needsPrimary) {
		return 0, nil
	}
	return r.deployment.awaitPrimary(ctx)
}

func (r *run) finish(window history.FaultWindow, faultErr, restartErr error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.window = window
	if r.active == nil && faultErr != nil {
		r.missed = faultErr.Error()
	}
	if is[missError](faultErr) {
		faultErr = nil
	}
	r.err = errors.Join(faultErr, restartErr)
}

// result returns the evidence so far.
func (r *run) result() (api.Effect, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	e := api.Effect{Fault: r.Brief(), Nodes: []int{}, Facts: map[string]int64{}, Reason: r.missed}
	if r.active == nil {
		return e, r.err
	}
	w := r.window
	e = api.Effect{
		Fault: e.Fault, Nodes: append(e.Nodes, w.Nodes...), Effective: w.Effective, Reason: w.Reason, Limit: w.Limit, Facts: w.Facts,
		Point: w.Point, Requests: injection.Requests(r.active), Unsynced: w.Unsynced,
	}
	if w.HealStarted != history.Never {
		e.DurationMS = metrics.Milliseconds(w.HealStarted - w.ActiveFrom)
	}
	return e, r.err
}

func is[E error](err error) bool {
	_, ok := errors.AsType[E](err)
	return ok
}
