package wait

import (
	"context"
	"time"
)

// The interval between two polls grows up to MaxPollInterval.
const (
	minPollInterval = time.Millisecond
	MaxPollInterval = 100 * time.Millisecond
)

// Poll calls check at growing intervals until it returns true or ctx ends.
func Poll(ctx context.Context, check func(try int) bool) {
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
		interval = min(interval*3/2, MaxPollInterval)
	}
}
