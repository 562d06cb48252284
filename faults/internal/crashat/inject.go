package crashat

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"time"

	"chaosctl/cluster/hook/callhook"
	"chaosctl/faults/fault"
	"chaosctl/faults/internal/place"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
)

// missError says why the fault had no effect. It is no failure of the harness.
type missError string

func (m missError) Error() string { return string(m) }

// attempt is one injection.
type attempt struct {
	crashAt
	target fault.Target
	victim fault.Node
	hook   *callhook.Node // nil if the fault was not prepared
	plan   plan
	window history.FaultWindow
	sent   chan struct{} // closed at the first message of a start
}

// Inject returns once the hold has ended, or the wait.
func (c crashAt) Inject(ctx context.Context, t fault.Target) (fault.Injection, error) {
	if c.RestartsNode() && c.hooks == nil || c.end == endPowerCut && c.disks == nil {
		return nil, errors.New("it was not prepared before the nodes started")
	}
	n, err := c.node.Select(t)
	if err != nil {
		return nil, err
	}
	a := &attempt{crashAt: c, target: t, victim: n, sent: make(chan struct{})}
	if c.hooks != nil {
		a.hook = c.hooks[n.Number]
	}
	a.window = history.FaultWindow{Nodes: []int{n.Number}, Facts: map[string]int64{"pid": int64(n.Process.PID())}}
	run := a.catchRunning
	if c.RestartsNode() {
		run = a.catchStarting
	}
	if a.plan, err = c.newPlan(t, n, a.hook); err == nil {
		err = run(ctx)
	}
	if errors.Is(err, fault.ErrNodeExited) {
		err = missError("ended for another reason")
	}
	if miss, ok := errors.AsType[missError](err); ok {
		a.window.Reason = fmt.Sprintf("%s %s", n.Label(), miss)
	} else if err != nil {
		return nil, err
	}
	a.window.Effective = a.window.Reason == ""
	return t.Active(a.window, nil), nil
}

func (a *attempt) catchRunning(ctx context.Context) (err error) {
	session, err := a.hook.Watch(a.plan.task)
	if err != nil {
		return err
	}
	defer func() { // after the kill, so that the held thread takes no further step
		if failure := session.Close(); failure != nil {
			err = failure
		}
	}()
	if err := a.awaitHit(ctx, session, func() {}); err != nil {
		return err
	}
	a.window.InjectStarted = a.target.Elapsed()
	if err := a.victim.CheckAlive(); err != nil { // it also shows the held thread to the harness
		return err
	}
	a.window.Held = true
	if err := a.keepHeld(ctx, a.victim.Process.Exited()); err != nil || a.end == endResume {
		return err
	}
	var end history.FaultWindow
	switch {
	case a.torn == "appends":
		end, err = a.target.CutPowerInAppends(ctx, a.disks, a.victim.Number)
	case a.end == endPowerCut:
		end, err = a.target.CutPower(ctx, a.disks, a.isTorn(), a.victim.Number)
	default:
		end, err = a.target.Kill(ctx, a.victim.Number)
	}
	if err == nil {
		a.window.Killed, a.window.Reason, a.window.Limit = true, end.Reason, end.Limit
		a.window.Unsynced = end.Unsynced
		maps.Copy(a.window.Facts, end.Facts)
	}
	return err
}

// A load of a fixed size could be over before the hook is ready. So the wait and the hold each get a share of it.
const (
	waitShare    = 0.8
	holdShare    = 0.1
	paceSteps    = 80
	paceInterval = 20 * time.Millisecond
)

// awaitHit follows the plan until a thread is held. It calls a function once the hook is ready.
func (a *attempt) awaitHit(ctx context.Context, session callhook.Watch, onArmed func()) error {
	const armTimeout = 5 * time.Second
	var next, pace <-chan time.Time
	limit, miss := time.After(armTimeout), missError("could not be traced in time")
	began, released := a.target.Elapsed(), 0
	if session.IsTraced && len(a.plan.task.Calls) > 0 {
		defer func() { a.window.Facts[history.TracedMS] = (a.target.Elapsed() - began).Milliseconds() }()
	}
	for {
		select {
		case e, isOpen := <-session.Events:
			switch {
			case !isOpen:
				return fault.ErrNodeExited
			case e.Refusal != "":
				return missError("cannot be traced: " + e.Refusal)
			case e.Armed:
				onArmed()
				limit, miss = a.patience(ctx), missError(fmt.Sprintf("did not reach %s within %v", a.plan.goal, a.wait))
				if pace = time.Tick(min(paceInterval, a.wait/paceSteps)); a.plan.draw != nil {
					next = time.After(a.plan.draw.watchTime)
				}
			case e.Sent:
				close(a.sent)
			case e.Hit != nil:
				a.window.Point, a.window.Drawn = a.plan.record(*e.Hit)
				a.window.Facts["waited_ms"] = (a.target.Elapsed() - began).Milliseconds()
				return nil
			default:
				a.plan.draw.observe(e.Ran)
			}
		case <-next:
			session.Add(a.plan.draw.widen())
			next = time.After(widenInterval)
		case <-pace:
			if released++; released <= paceSteps {
				a.target.Pacer.Release(waitShare / paceSteps)
			}
		case <-limit:
			return miss
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// patience ends the wait for the place. A start needs no client to get there.
func (a *attempt) patience(ctx context.Context) <-chan time.Time {
	if expired := place.AfterClients(ctx, a.target, a.wait); expired != nil && !a.RestartsNode() {
		return expired
	}
	return time.After(a.wait)
}

// keepHeld lets the other threads run, unless the node ends first.
func (a *attempt) keepHeld(ctx context.Context, exited <-chan struct{}) error {
	began := a.target.Elapsed()
	a.target.Pacer.Release(holdShare)
	holding, cancel := context.WithTimeout(ctx, a.hold)
	defer cancel()
	if wait.For(holding, exited) {
		return fault.ErrNodeExited
	}
	a.window.Facts["held_ms"] = (a.target.Elapsed() - began).Milliseconds()
	return context.Cause(ctx)
}
