package crashat

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"syscall"

	"chaosctl/faults/fault"
	"chaosctl/faults/internal/place"
	"chaosctl/internal/stdlib/wait"
)

// catchStarting kills the node, and watches its next start from the first instruction.
func (a *attempt) catchStarting(ctx context.Context) error {
	if _, err := a.victim.Shutdown(ctx, syscall.SIGKILL, 0); err != nil {
		return err
	}
	a.window.Restarted = true
	a.StayAway(ctx, a.target)
	switch err := a.watchStart(ctx); {
	case ctx.Err() != nil: // the node is down, which only a window can report
		return missError(fmt.Sprintf("was starting when the fault was interrupted: %v", context.Cause(ctx)))
	case err != nil || a.end != endPowerCut:
		return err
	}
	disk := a.disks[a.victim.Number]
	err := disk.Remount(ctx, a.victim)
	disk.AddEvidence(&a.window)
	return err
}

// watchStart starts the node. If it returns nil, it has killed the node after a hold.
func (a *attempt) watchStart(ctx context.Context) (err error) {
	gate := a.hook.NewGate()
	defer gate.Open()
	starting, endStart := context.WithCancelCause(ctx)
	var start sync.WaitGroup
	start.Go(func() {
		if err := a.victim.Start(starting); err != nil {
			endStart(missError(fmt.Sprintf("did not start: %v", err)))
		}
		if a.plan.task.ReportsSend { // a node may open its port before it reads its data
			wait.For(starting, a.sent)
		}
		if a.During == place.Start {
			endStart(missError("was ready before it reached " + a.plan.goal))
		}
	})
	killUnlessReady := func() {
		endStart(errors.New("the start is cut short"))
		start.Wait()
	}
	defer killUnlessReady()
	run := gate.Await(starting)
	if run == nil {
		return context.Cause(starting)
	}
	session, err := a.hook.WatchStart(run, a.plan.task)
	if err != nil {
		return err
	}
	defer func() {
		if failure := session.Close(); failure != nil {
			err = failure
		}
	}()
	if err := a.awaitHit(starting, session, gate.Open); err != nil {
		return err
	}
	_ = a.keepHeld(starting, nil) // it ends early if other threads make the node ready
	killUnlessReady()
	if _, err := a.victim.Shutdown(ctx, syscall.SIGKILL, 0); !errors.Is(err, fault.ErrNodeExited) {
		return err
	}
	return nil
}
