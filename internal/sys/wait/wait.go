// Package wait waits for a time or a channel, but not beyond the end of a context.
package wait

import (
	"context"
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
