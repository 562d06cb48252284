package cycle

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"
)

// cleanupTimeout bounds all cleanup steps of a cycle, or of its cluster, together.
const cleanupTimeout = 15 * time.Second

// cleanupStack holds the cleanup steps of a cycle or a cluster. Steps are added as soon as there is something to undo,
// and run in reverse order. It is safe for concurrent use.
type cleanupStack struct {
	mu    sync.Mutex
	steps []func(context.Context) error
}

func (s *cleanupStack) push(step func(context.Context) error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.steps = append(s.steps, step)
}

// run runs every step, whatever fails and even if ctx has ended.
func (s *cleanupStack) run(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
	defer cancel()
	s.mu.Lock()
	steps := s.steps
	s.steps = nil
	s.mu.Unlock()
	var errs []error
	for _, step := range slices.Backward(steps) {
		errs = append(errs, step(ctx))
	}
	return errors.Join(errs...)
}
