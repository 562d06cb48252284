package cycle

import (
	"context"
	"time"

	"chaosctl/internal/stdlib/wait"
)

func closeAfter(c chan struct{}, d time.Duration) *time.Timer {
	return time.AfterFunc(d, func() { close(c) })
}

// until returns a context that also ends when a channel is closed.
func until(ctx context.Context, end <-chan struct{}, cause error) (context.Context, func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	wait.AfterFunc(ctx, end, func() { cancel(cause) })
	return ctx, func() { cancel(nil) }
}
