package throttle_test

import (
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"chaosctl/internal/network/throttle"
)

func TestRetryAfter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		date := time.Now().Add(7 * time.Second).UTC().Format(http.TimeFormat)
		for value, want := range map[string]time.Duration{"": 0, "soon": 0, "-1": 0, "2": 2 * time.Second, "86400": time.Minute, date: 7 * time.Second} {
			ctx, result := throttle.Watch(t.Context())
			throttle.Observe(ctx, http.StatusServiceUnavailable, http.Header{"Retry-After": {value}})
			if _, isThrottled := result(); isThrottled {
				t.Errorf("%q: status 503 counts as a rate limit", value)
			}
			throttle.Observe(ctx, http.StatusTooManyRequests, http.Header{"Retry-After": {value}})
			if got, isThrottled := result(); got != want || !isThrottled {
				t.Errorf("%q: got %v and %v, want %v", value, got, isThrottled, want)
			}
		}
	})
}
