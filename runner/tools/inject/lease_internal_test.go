package inject

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyALongSuspensionEndsTheLease(t *testing.T) {
	for suspension, want := range map[time.Duration]bool{0: false, 5 * time.Second: false, 7 * time.Second: true} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			began := time.Now()
			if got := awaitLapse(ctx, 6*time.Second, func() bool { return time.Since(began)%(10*time.Second) < suspension }); got != want {
				t.Errorf("repeated suspensions of %v: lapsed is %t", suspension, got)
			}
		})
	}
}
