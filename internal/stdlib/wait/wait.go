// Package wait waits for a time or a channel, but not beyond a limit or the end of a context.
package wait

import (
	"context"
	"fmt"
	"time"
)

// For receives from a channel. It returns false if ctx ends first.
func For[T any](ctx context.Context, c <-chan T) bool {
	select {
	case <-c:
		return true
	case <-ctx.Done():
		return false
	}
}

// Sleep lets a time pass. It returns false if ctx ends first.
func Sleep(ctx context.Context, d time.Duration) bool { return For(ctx, time.After(d)) }

// IsClosed reports whether a channel, on which nothing is sent, is closed.
func IsClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// AfterFunc calls a function in its own goroutine once a channel is closed, unless ctx ends first.
func AfterFunc(ctx context.Context, c <-chan struct{}, do func()) {
	go func() {
		if For(ctx, c) {
			do()
		}
	}()
}

// Within receives from a channel. It returns false if the limit passes first.
func Within[T any](c <-chan T, limit time.Duration) bool {
	select {
	case <-c:
		return true
	case <-time.After(limit):
		return false
	}
}

// Notify sends on a channel unless that would block, as when the last notification is still in its buffer.
func Notify(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// ResponseTimeout is like context.WithTimeout, but the cause names the time without a response.
func ResponseTimeout(ctx context.Context, limit time.Duration) (context.Context, context.CancelFunc) {
	return context.WithTimeoutCause(ctx, limit, fmt.Errorf("no response within %v", limit))
}
