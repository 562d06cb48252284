package redis

import (
	"context"
	"strconv"
	"time"

	"chaosctl/cluster"
)

// The lock is the usual one for a single instance: a key that holds its owner and expires. It has no fencing token.
const (
	lockTTL = time.Second

	acquireScript = `return redis.call("SET", KEYS[1], ARGV[1], "NX", "PX", ARGV[2]) and 1 or 0`
	// The write without an effect makes a replica refuse the script, instead of judging by its own copy.
	ifOwner       = `redis.call("DEL", KEYS[2]) if redis.call("GET", KEYS[1]) ~= ARGV[1] then return 0 end `
	renewScript   = ifOwner + `return redis.call("PEXPIRE", KEYS[1], ARGV[2])`
	releaseScript = ifOwner + `return redis.call("DEL", KEYS[1])`
)

var _ cluster.Locker = (*Adapter)(nil)

// LockSettings implements cluster.Locker.
func (*Adapter) LockSettings() cluster.LockSettings {
	return cluster.LockSettings{TTL: lockTTL, CanRenew: true, CanRelease: true}
}

// Acquire implements cluster.Locker.
func (a *Adapter) Acquire(ctx context.Context, n cluster.NodeConfig, l *cluster.Lease, sent func()) cluster.WriteResult {
	return a.runLockScript(ctx, n, l, sent, acquireScript)
}

// Renew implements cluster.Locker.
func (a *Adapter) Renew(ctx context.Context, n cluster.NodeConfig, l *cluster.Lease, sent func()) cluster.WriteResult {
	return a.runLockScript(ctx, n, l, sent, renewScript)
}

// Release implements cluster.Locker.
func (a *Adapter) Release(ctx context.Context, n cluster.NodeConfig, l *cluster.Lease, sent func()) cluster.WriteResult {
	return a.runLockScript(ctx, n, l, sent, releaseScript)
}

func (a *Adapter) runLockScript(ctx context.Context, n cluster.NodeConfig, l *cluster.Lease, sent func(), script string) cluster.WriteResult {
	ttl := strconv.FormatInt(lockTTL.Milliseconds(), 10)
	result, answer := a.change(ctx, n, sent, "EVAL", script, "2", rowID(l.Namespace, l.Lock), rowID(l.Namespace, ""), l.Owner, ttl)
	if result.Outcome == cluster.Acknowledged && answer == "0" {
		return cluster.WriteResult{Outcome: cluster.Refused, Mismatch: true, Code: result.Code, Body: "the owner does not have the lock"}
	}
	return result
}
