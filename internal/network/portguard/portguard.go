// Package portguard keeps clients away from other programs where nodes share the network of the host. The guard travels in the context
// of a request, because adapters know no lab.
package portguard

import (
	"context"
	"errors"
	"net"
	"net/netip"
)

// Guard is a lab that knows who listens on its ports.
type Guard interface {
	// CheckPorts returns a *ConflictError if another program listens on a port of a node, or at one of the further addresses.
	CheckPorts(further ...netip.AddrPort) error
}

// ConflictError reports that nodes cannot share the network of the host.
type ConflictError struct{ Reason string }

func (e *ConflictError) Error() string { return e.Reason }

type contextKey struct{}

// With returns a context whose requests a lab guards, if it is a Guard.
func With(ctx context.Context, lab any) context.Context {
	if guard, ok := lab.(Guard); ok {
		return context.WithValue(ctx, contextKey{}, guard)
	}
	return ctx
}

// Check asks the guard of a context, if it has one. It precedes each request that another process sends.
func Check(ctx context.Context, further ...netip.AddrPort) error {
	if guard, ok := ctx.Value(contextKey{}).(Guard); ok {
		return guard.CheckPorts(further...)
	}
	return nil
}

// Dial opens a TCP connection. It checks afterwards, so that no program can take the port between the check and the connection.
func Dial(ctx context.Context, dialer *net.Dialer, address string) (net.Conn, error) {
	conn, err := dialer.DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	remote, _ := conn.RemoteAddr().(*net.TCPAddr)
	if err := Check(ctx, remote.AddrPort()); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return conn, nil
}
