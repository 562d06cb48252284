package cycle

import (
	"context"
	"errors"
	"sync"

	"chaosctl/internal/stdlib/each"
)

// lastingFaults holds the faults that stay until the nodes have settled. It is safe for concurrent use.
type lastingFaults struct {
	mu    sync.Mutex
	heals []func(context.Context) error
}

func (l *lastingFaults) add(heal func(context.Context) error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.heals = append(l.heals, heal)
}

func (l *lastingFaults) anyActive() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.heals) > 0
}

// heal heals all faults, even if some of the heals fail.
func (l *lastingFaults) heal(ctx context.Context) error {
	l.mu.Lock()
	heals := l.heals
	l.heals = nil
	l.mu.Unlock()
	errs := each.Map(heals, func(heal func(context.Context) error) error { return heal(ctx) })
	return errors.Join(errs...)
}
