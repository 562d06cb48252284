// Package throttle carries the news of a rate limit from an HTTP client to its caller, past adapters that return only an error.
package throttle

import (
	"context"
	"net/http"
	"strconv"
	"sync/atomic"
	"time"
)

// maxDelay is the longest Retry-After that is honoured.
const maxDelay = time.Minute

type key struct{}

// Watch returns the context for a request, and a function that reports whether it got status 429, and with which Retry-After.
func Watch(ctx context.Context) (_ context.Context, result func() (delay time.Duration, isThrottled bool)) {
	var seen atomic.Pointer[time.Duration]
	return context.WithValue(ctx, key{}, &seen), func() (time.Duration, bool) {
		delay := seen.Load()
		if delay == nil {
			return 0, false
		}
		return *delay, true
	}
}

// Observe notes a response for Watch.
func Observe(ctx context.Context, status int, header http.Header) {
	if status != http.StatusTooManyRequests {
		return
	}
	if seen, ok := ctx.Value(key{}).(*atomic.Pointer[time.Duration]); ok {
		seen.Store(new(retryAfter(header.Get("Retry-After"))))
	}
}

func retryAfter(value string) time.Duration {
	var delay time.Duration
	if seconds, err := strconv.ParseUint(value, 10, 32); err == nil {
		delay = time.Duration(seconds) * time.Second
	} else if date, err := http.ParseTime(value); err == nil {
		delay = time.Until(date)
	}
	return min(max(delay, 0), maxDelay)
}
