package diskcalls

import (
	"context"
	"io"

	"chaosctl/internal/stdlib/wait"
)

// Gate delays one start of a node before its first instruction, until an observer or a tracer is in place.
type Gate struct {
	// Open lets the start go on. A gate that no start has reached is removed. It must be called, and can be called again.
	Open func()

	arrived chan *Run
	opened  chan struct{}
}

// Await returns the run that waits at the gate. It returns nil if ctx ends first.
func (g *Gate) Await(ctx context.Context) *Run {
	select {
	case run := <-g.arrived:
		return run
	case <-ctx.Done():
		return nil
	}
}

// awaitGates closes the connection to a run once its gates are open, which starts its command.
func awaitGates(ctx context.Context, run *Run, gates []*Gate, conn io.Closer) {
	defer conn.Close()
	if run.PID == 0 {
		return
	}
	for _, g := range gates {
		g.arrived <- run
	}
	for _, g := range gates {
		wait.For(ctx, g.opened)
	}
}
