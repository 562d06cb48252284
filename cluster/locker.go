package cluster

import (
	"context"
	"time"
)

// Locker is a Server with locks that expire. Each method sends its request once. A refusal with Mismatch and a Code means that another
// owner has the lock, or that this owner no longer has it.
type Locker interface {
	Server

	// LockSettings describes the locks.
	LockSettings() LockSettings
	// Acquire takes a lock if it is free, and fills in the Token and the Handle of the lease.
	Acquire(ctx context.Context, n NodeConfig, l *Lease, sent func()) WriteResult
	// Renew starts the TTL again.
	Renew(ctx context.Context, n NodeConfig, l *Lease, sent func()) WriteResult
	// Release frees the lock if the owner still has it.
	Release(ctx context.Context, n NodeConfig, l *Lease, sent func()) WriteResult
}

// LockSettings describes a Locker.
type LockSettings struct {
	TTL                  time.Duration // 0 for an adapter that has the methods, but whose service has no locks
	CanRenew, CanRelease bool
}

// Lease is the claim of one owner to a lock.
type Lease struct {
	Namespace, Lock string
	Owner           string // unique for each attempt to acquire

	Token  *int64 // the fencing token; nil if the service has none
	Handle any    // whatever else the adapter needs to renew and release
}
