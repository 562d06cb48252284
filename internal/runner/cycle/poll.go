package cycle

import (
	"context"
	"time"

	"chaosctl/internal/sys/wait"
)

// Interval between two polls.
const (
	minPollInterval = time.Millisecond
	maxPollInterval = 100 * time.Millisecond
)

// poll calls check at growing intervals until it returns true or ctx ends.
func poll(ctx context.Context, check func(try int) bool) {
	interval := minPollInterval
	timer := time.NewTimer(0)
	defer timer.Stop()
	for try := 1; ; try++ {
		select {
		case <-ctx.Done():
			return
		case <-timer.C:
		}
		if check(try) {
			return
		}
		timer.Reset(interval)
		interval = min(interval*3/2, maxPollInterval)
	}
}

func closeAfter(c chan struct{}, d time.Duration) *time.Timer {
	return time.AfterFunc(d, func() { close(c) })
}

// until returns a context that also ends when a channel is closed.
func until(ctx context.Context, end <-chan struct{}, cause error) (context.Context, func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	wait.AfterFunc(ctx, end, func() { cancel(cause) })
	return ctx, func() { cancel(nil) }
}
