package process

import (
	"context"
	"errors"
	"syscall"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
)

// CrashLoop kills a node again and again, also while it recovers from the kill before.
func CrashLoop() fault.Kind {
	return fault.Kind{
		Spec: fault.Spec{
			Name:    "crash_loop",
			Summary: "kill one node (SIGKILL) and restart it again and again, also in the middle of its start",
			Params: []fault.Param{
				fault.NodeParam("node", "any", "the node to kill"),
				{Name: "count", Default: "5", Range: "a number from 2 to 1000", Help: "how often it is killed"},
				fault.DurationParam("down", "20ms", "how long the node stays down after each kill"),
				fault.DurationParam("interval", "200ms", "how long the node runs at most once it is ready"),
			},
			ConflictKey: "process",
			Coverage:    fault.Coverage{Overlap: true},
			Needs:       fault.Needs{Lab: []lab.Capability{lab.Signals}},
			Steps:       true,
		},
		New: func(p *fault.Params) fault.Injector {
			return crashLoop{p.Node("node"), p.Number("count", 2, 1000), p.Duration("down"), p.Duration("interval")}
		},
	}
}

type crashLoop struct {
	node           fault.NodeChoice
	count          int
	down, interval time.Duration
}

// After each start that the node may complete, this many are cut short: one in each part of the time that it took.
const shortStarts = 3

// Inject returns after the last kill. The campaign then restarts the node, and reads it before others can repair it.
func (c crashLoop) Inject(ctx context.Context, t fault.Target) (fault.Injection, error) {
	n, err := c.node.Select(t)
	if err != nil {
		return nil, err
	}
	w := history.FaultWindow{Restarted: true, Facts: map[string]int64{"pid": int64(n.Process.PID()), "signal": int64(syscall.SIGKILL)}}
	if err := c.run(ctx, t, n, &w); err != nil {
		if err := interrupted(w, err); err != nil {
			return nil, err
		}
	}
	return t.Active(w, nil), nil
}

func (c crashLoop) run(ctx context.Context, t fault.Target, n fault.Node, w *history.FaultWindow) error {
	share := 0.9 / float64(2*c.count) // of the load, before and after each kill
	var startTime time.Duration
	for kill := range c.count {
		first, second := t.Rand.Float64(), t.Rand.Float64() // always both, so that the seed repeats the later ones
		isReady, err := true, error(nil)
		switch part := (kill - 1) % (shortStarts + 1); {
		case kill == 0:
		case part == 0:
			began := t.Elapsed()
			err = n.Start(ctx)
			startTime = t.Elapsed() - began
		default:
			isReady, err = startFor(ctx, n, time.Duration((float64(part-1)+first)/shortStarts*float64(startTime)))
		}
		if err != nil {
			return err
		}
		if isReady {
			if kill > 0 {
				w.Facts["restarts"]++
				wait.Sleep(ctx, time.Duration(second*float64(c.interval)))
			}
			releaseRequests(ctx, t, share)
			if _, err := n.Shutdown(ctx, syscall.SIGKILL, 0); err != nil {
				return err
			}
		} else {
			w.Facts["kills_during_start"]++
			t.Pacer.Release(share)
		}
		w.Effective, w.Nodes = true, []int{n.Number}
		w.Facts["kills"]++
		t.Pacer.Release(share)
		wait.Sleep(ctx, c.down)
	}
	return nil
}

// startFor starts a node, and kills it unless it is ready in time.
func startFor(ctx context.Context, n fault.Node, limit time.Duration) (isReady bool, err error) {
	errCutShort := errors.New("the start is cut short")
	limited, cancel := context.WithTimeoutCause(ctx, max(limit, time.Millisecond), errCutShort)
	defer cancel()
	if err = n.Start(limited); errors.Is(err, errCutShort) {
		return false, nil
	}
	return err == nil, err
}
