package inject

import (
	"bytes"
	"context"
	"errors"
	"os"
	"time"

	"chaosctl/internal/linux/procs"
	"chaosctl/internal/stdlib/wait"
)

var errLapsed = errors.New("the lease lapsed while chaosctl was suspended, so the fault was healed early: a longer --lease allows more time")

// awaitLapse reports whether a suspension has lasted for the time of patience before the end of ctx.
func awaitLapse(ctx context.Context, patience time.Duration, isSuspended func() bool) bool {
	const checks = 12
	for seen, ticks := time.Now(), time.Tick(patience/checks); wait.For(ctx, ticks); {
		if !isSuspended() {
			seen = time.Now()
		} else if time.Since(seen) >= patience {
			return true
		}
	}
	return false
}

// isParentSuspended is about the process that the user has started. Ctrl-Z does not reach this one, which renews the lease for it.
func isParentSuspended() bool {
	states, _ := procs.ThreadStates(os.Getppid()) // its end closes stdin
	return bytes.ContainsRune(states, 'T')
}
