package cluster

import (
	"context"
	"errors"
	"net"
	"time"

	"chaosctl/internal/input/unreadable"
)

// Await repeats a check until it succeeds. When ctx ends, it returns the error of the last complete check.
func Await(ctx context.Context, interval time.Duration, check func(context.Context) error) error {
	return await(ctx, interval, nil, check)
}

// AwaitOutput is Await for a node that starts. It also repeats the check when the node has written output, because many programs say
// that they are ready.
func AwaitOutput(ctx context.Context, n NodeConfig, interval time.Duration, check func(context.Context) error) error {
	return await(ctx, interval, n.Wrote, check)
}

func await(ctx context.Context, interval time.Duration, now <-chan struct{}, check func(context.Context) error) error {
	last := errors.New("no response")
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	for {
		err := check(ctx)
		if err == nil || unreadable.Is(err) {
			return err
		}
		if !hasEnded(ctx) { // otherwise the check was only interrupted
			last = err
		}
		select {
		case <-ctx.Done():
			return last
		case <-ticker.C:
		case <-now:
		}
	}
}

// CheckListening returns an error unless a server accepts connections at an address.
func CheckListening(ctx context.Context, address string) error {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return err
	}
	return conn.Close()
}

// hasEnded reports whether the time of ctx is over. Connections notice that a moment before ctx does.
func hasEnded(ctx context.Context) bool {
	deadline, limited := ctx.Deadline()
	return ctx.Err() != nil || limited && !time.Now().Before(deadline)
}
