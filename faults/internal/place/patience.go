package place

import (
	"context"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/internal/stdlib/wait"
)

// ownPace is a fault.Pacer whose clients are a user's test. That may take any time to reach the place of a fault.
type ownPace interface {
	// Finished is closed when the test has done its part.
	Finished() <-chan struct{}
}

// AfterClients is time.After from the moment when clients with a pace of their own have finished. For all others, it returns nil.
func AfterClients(ctx context.Context, t fault.Target, d time.Duration) <-chan time.Time {
	clients, ok := t.Pacer.(ownPace)
	if !ok {
		return nil
	}
	expired := make(chan time.Time, 1)
	wait.AfterFunc(ctx, clients.Finished(), func() { time.AfterFunc(d, func() { expired <- time.Now() }) })
	return expired
}
