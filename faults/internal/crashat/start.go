package crashat

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"sync"
	"sync/atomic"
	"syscall"

	"chaosctl/faults/fault"
	"chaosctl/internal/sys/tracer"
	"chaosctl/internal/sys/wait"
	"chaosctl/metrics/history"
)

// gateSlot holds the gate for the next start of a node. Other starts stay as they are.
type gateSlot struct{ atomic.Pointer[tracer.Gate] }

// gatesOf wraps the commands of a cluster the first time.
func gatesOf(s fault.Setup) ([]gateSlot, error) {
	type key struct{}
	return fault.Once(s, key{}, func() ([]gateSlot, error) {
		slots := make([]gateSlot, len(s.Nodes))
		for i, node := range s.Nodes {
			node.WrapCommand(func(cmd *exec.Cmd) error {
				if gate := slots[i].Swap(nil); gate != nil {
					gate.Wrap(cmd)
				}
				return nil
			})
		}
		return slots, nil
	})
}

// catchStarting kills the node, and traces its next start from the first instruction.
func (a *attempt) catchStarting(ctx context.Context) error {
	gate, err := tracer.NewGate()
	if err != nil {
		return err
	}
	defer gate.Close()
	if _, err := a.victim.Shutdown(ctx, syscall.SIGKILL, 0); err != nil {
		return err
	}
	a.window.Restarted = true
	wait.Sleep(ctx, a.away)
	a.gates[a.victim.Number].Store(gate)
	defer a.gates[a.victim.Number].Store(nil)
	switch err := a.traceStart(ctx, gate); {
	case ctx.Err() != nil: // the node is down, which only a window can report
		return missError(fmt.Sprintf("was starting when the fault was interrupted: %v", context.Cause(ctx)))
	case err != nil || a.end != endPowerCut:
		return err
	}
	a.window.Facts[history.DisksCut] = 1
	return a.disks[a.victim.Number].Remount(ctx, a.victim)
}

// traceStart starts the node. If it returns nil, it has killed the node after a hold.
func (a *attempt) traceStart(ctx context.Context, gate *tracer.Gate) (err error) {
	starting, endStart := context.WithCancelCause(ctx)
	var start sync.WaitGroup
	start.Go(func() {
		if err := a.victim.Start(starting); err != nil {
			endStart(missError(fmt.Sprintf("did not start: %v", err)))
		}
		if a.plan.task.ReportsSend { // a node may open its port before it reads its data
			wait.For(starting, a.sent)
		}
		if a.during == duringStart {
			endStart(missError("was ready before it reached " + a.plan.goal))
		}
	})
	killUnlessReady := func() {
		endStart(errors.New("the start is cut short"))
		start.Wait()
	}
	defer killUnlessReady()
	pid, ok := gate.Await(starting)
	if !ok {
		return context.Cause(starting)
	}
	a.plan.task.Processes = tracer.Identify([]int{pid})
	session, err := tracer.Start(ctx, a.plan.task)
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
