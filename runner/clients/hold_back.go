package clients

import (
	"context"
	"sync"

	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
)

// heldOperations are the last ones of a part. They may not begin yet.
type heldOperations struct {
	from     int           // index of the first
	released chan struct{} // nil if there are none
}

// HoldBack keeps half of the operations that have not begun waiting until release is called. A fast system would otherwise finish
// all of them before a fault takes effect. It has no influence on a load with a fixed rate.
func (p *Part) HoldBack() (release func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	remaining := each.Count(p.operations[p.from:p.to], func(op history.Operation) bool { return op.Invoked == history.Never })
	released := make(chan struct{})
	p.held = heldOperations{from: p.to - remaining/2, released: released}
	return sync.OnceFunc(func() { close(released) })
}

// awaitRelease waits until an operation may begin. It returns false if ctx ends before.
func (p *Part) awaitRelease(ctx context.Context, index int) bool {
	for {
		p.mu.Lock()
		held, isPaced := p.held, p.paced.holds(index)
		if isPaced {
			held = p.paced
		}
		p.mu.Unlock()
		if !held.holds(index) {
			return true
		}
		if !wait.For(ctx, held.released) {
			return false
		}
		if !isPaced { // a Pacer may have released only earlier ones
			return true
		}
	}
}

func (h heldOperations) holds(index int) bool { return h.released != nil && index >= h.from }

// HeldPart is a part that holds operations back until Release, or until a fault waits for requests. It implements fault.Requests.
type HeldPart struct {
	*Part
	Release func()
}

// Held calls HoldBack.
func (p *Part) Held() HeldPart { return HeldPart{p, p.HoldBack()} }

// AwaitAcked implements fault.Requests.
func (h HeldPart) AwaitAcked(ctx context.Context, n int) (node int, err error) {
	h.Release()
	return h.Part.AwaitAcked(ctx, n)
}
