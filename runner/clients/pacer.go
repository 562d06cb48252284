package clients

import (
	"context"
	"math"
	"slices"
	"time"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
)

// Pacer holds back all operations of a part that have not begun, and releases them in shares. With a fixed rate, they begin in any
// case, and a fault that waits for them follows the load.
type Pacer struct {
	part  *Part
	first int     // index of the first operation that was held
	share float64 // that is released; guarded by part.mu
}

// Pace returns the pacer of the part. The caller must release all operations in the end.
func (p *Part) Pace() *Pacer {
	p.mu.Lock()
	defer p.mu.Unlock()
	first := p.from + each.Count(p.operations[p.from:p.to], func(op history.Operation) bool { return op.Invoked != history.Never })
	p.paced = heldOperations{from: first, released: make(chan struct{})}
	return &Pacer{part: p, first: first}
}

// Release implements fault.Pacer.
func (c *Pacer) Release(share float64) {
	p := c.part
	p.mu.Lock()
	defer p.mu.Unlock()
	if share > 0 {
		c.share = min(1, c.share+share)
	}
	close(p.paced.released)
	p.paced = heldOperations{from: c.first + int(math.Ceil(c.share*float64(p.to-c.first))), released: make(chan struct{})}
}

// readInterval is how soon AwaitReleased notices the end of a read, which wakes nobody.
const readInterval = 5 * time.Millisecond

// AwaitReleased implements fault.Pacer.
func (c *Pacer) AwaitReleased(ctx context.Context) {
	p := c.part
	for ticks := time.Tick(readInterval); ; {
		p.mu.Lock()
		isOpen := slices.ContainsFunc(p.operations[p.from:p.paced.from], func(op history.Operation) bool { return op.Returned == history.Never })
		p.mu.Unlock()
		if !isOpen {
			return
		}
		select {
		case <-ticks:
		case <-p.finished:
			return
		case <-ctx.Done():
			return
		}
	}
}
