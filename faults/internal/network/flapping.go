package network

import (
	"context"
	"fmt"
	"sync"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
)

// Flapping is a partition that heals and returns repeatedly.
func Flapping() fault.Kind {
	return fault.Kind{
		Spec: linkSpec(fault.Spec{
			Name:    "flapping",
			Summary: "cut some nodes off from all others, heal the links, and repeat",
			Params: []fault.Param{
				sideParam("any"),
				fault.DurationParam("interval", "100ms", "how long links stay cut, and then healed"),
				fault.DurationParam("for", "1s", "when the links are healed for good"),
			},
			ConflictKey: "network",
		}),
		Variants: []string{"", "interval=300ms", "interval=1s,for=4s"},
		New: func(p *fault.Params) fault.Injector {
			return flapping{readSide(p), p.Duration("interval")}
		},
	}
}

type flapping struct {
	side
	interval time.Duration
}

// Inject cuts the nodes off for the first time. They do not count as separated, because they are not so all the time.
func (f flapping) Inject(ctx context.Context, t fault.Target) (fault.Injection, error) {
	nodes, err := f.nodes.Select(t)
	if err != nil {
		return nil, err
	}
	if t, err = t.OnPorts(f.ports); err != nil {
		return nil, err
	}
	cut := &repeatedCut{network: t.Network, interval: f.interval}
	injection, err := t.Impair(ctx, nodes, t.Links(nodes, "both"), "dropped", cut.start)
	if err != nil {
		return nil, err
	}
	return flappingInjection{injection, cut}, nil
}

type flappingInjection struct {
	fault.Injection
	cut *repeatedCut
}

// Window adds the number of cuts once it is final.
func (f flappingInjection) Window() history.FaultWindow {
	w := f.Injection.Window()
	if w.IsHealed() {
		w.Facts["cuts"] = f.cut.cuts()
	}
	return w
}

// repeatedCut is an lab.Impairment that cuts and heals links in turn.
type repeatedCut struct {
	network  lab.Network
	links    []lab.Link
	interval time.Duration

	stop    context.CancelFunc
	stopped chan struct{}

	mu    sync.Mutex     // guards the fields below
	last  lab.Impairment // counts the packets of all cuts
	count int64
	err   error // why the links no longer change
}

// start cuts the links for the first time.
func (r *repeatedCut) start(ctx context.Context, links []lab.Link) (lab.Impairment, error) {
	r.links = links
	if err := r.cut(ctx); err != nil {
		return nil, err
	}
	ctx = context.WithoutCancel(ctx) // Heal ends it, not the caller
	waiting, stop := context.WithCancel(ctx)
	r.stop, r.stopped = stop, make(chan struct{})
	go func() {
		defer close(r.stopped)
		ticks := time.Tick(r.interval)
		for isCut := true; waiting.Err() == nil; isCut = !isCut { // after a slow change, select might prefer the tick
			if !wait.For(waiting, ticks) {
				return
			}
			change := r.cut
			if isCut {
				change = r.heal
			}
			if err := change(ctx); err != nil {
				r.fail(err)
				return
			}
		}
	}()
	return r, nil
}

func (r *repeatedCut) fail(err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.err = fmt.Errorf("the links stopped flapping: %w", err)
}

func (r *repeatedCut) cut(ctx context.Context) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	cut, err := r.network.Cut(ctx, r.links)
	if err != nil {
		return err
	}
	r.last = cut
	r.count++
	return nil
}

func (r *repeatedCut) heal(ctx context.Context) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.last.Heal(ctx)
}

// Heal implements lab.Impairment.
func (r *repeatedCut) Heal(ctx context.Context) error {
	r.stop()
	if !wait.For(ctx, r.stopped) {
		return context.Cause(ctx)
	}
	return r.heal(ctx)
}

// Packets implements lab.Impairment.
func (r *repeatedCut) Packets(ctx context.Context) (uint64, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.err != nil {
		return 0, r.err
	}
	return r.last.Packets(ctx)
}

func (r *repeatedCut) cuts() int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.count
}
