package etcd

import (
	"context"
	"errors"
	"net/http"
	"time"

	"chaosctl/cluster"
)

// A lock is a key with a lease, which a transaction creates unless it exists. The revision of that transaction is the fencing token.

// leaseTTL outlasts an election, so that leases survive a failover.
const leaseTTL = 2 * time.Second

// locker is the part of an Adapter that sends the requests for locks.
type locker struct{ adapter *Adapter }

var _ cluster.Locker = (*Adapter)(nil)

// LockSettings implements cluster.Locker.
func (locker) LockSettings() cluster.LockSettings {
	return cluster.LockSettings{TTL: leaseTTL, CanRenew: true, CanRelease: true}
}

func denied(reason string) cluster.WriteResult {
	return cluster.WriteResult{Outcome: cluster.Refused, Mismatch: true, Code: http.StatusOK, Body: reason}
}

// Acquire implements cluster.Locker. It looks at the lock first, so that waiting clients leave no leases behind.
func (s locker) Acquire(ctx context.Context, n cluster.NodeConfig, l *cluster.Lease, sent func()) cluster.WriteResult {
	key := []byte(fullKey(l.Namespace, l.Lock))
	var found rangeAnswer
	if result := s.adapter.change(ctx, n, rangePath, rangeRequest{Key: key}, sent, &found); result.Outcome != cluster.Acknowledged {
		return result
	}
	if len(found.KVs) > 0 {
		return denied("the lock is taken")
	}
	var granted struct{ ID string }
	if result := s.adapter.change(ctx, n, "/v3/lease/grant", map[string]any{"TTL": leaseTTL.Seconds()}, nil, &granted); result.Outcome != cluster.Acknowledged {
		return result
	}
	var created struct {
		Header    header
		Succeeded bool
	}
	result := s.adapter.change(ctx, n, "/v3/kv/txn", map[string]any{
		"compare": []any{map[string]any{"key": key, "target": "CREATE", "result": "EQUAL", "create_revision": 0}},
		"success": []any{map[string]any{"request_put": map[string]any{"key": key, "value": []byte(l.Owner), "lease": granted.ID}}},
	}, nil, &created)
	if result.Outcome != cluster.Acknowledged {
		return result
	}
	if !created.Succeeded {
		return denied("the lock is taken")
	}
	l.Token = &created.Header.Revision
	l.Handle = granted.ID
	return result
}

// Renew implements cluster.Locker. It then reads the lock, because a renewal bypasses the log, where a revocation may be waiting.
func (s locker) Renew(ctx context.Context, n cluster.NodeConfig, l *cluster.Lease, sent func()) cluster.WriteResult {
	var renewed struct {
		Result *struct {
			TTL int64 `json:"TTL,string"`
		}
	}
	switch result := s.adapter.change(ctx, n, "/v3/lease/keepalive", map[string]any{"ID": l.Handle}, sent, &renewed); {
	case result.Outcome != cluster.Acknowledged:
		return result
	case renewed.Result == nil:
		return cluster.WriteResult{Code: result.Code, Err: errors.New("the stream has ended with an error")}
	case renewed.Result.TTL <= 0:
		return denied("the lease does not exist")
	}
	row, _, err := s.adapter.Read(ctx, n, fullKey(l.Namespace, l.Lock))
	switch {
	case err != nil:
		return cluster.WriteResult{Err: err}
	case row.Value != l.Owner:
		return denied("the key of the lease is gone")
	}
	return cluster.WriteResult{Outcome: cluster.Acknowledged, Code: http.StatusOK}
}

// Release implements cluster.Locker.
func (s locker) Release(ctx context.Context, n cluster.NodeConfig, l *cluster.Lease, sent func()) cluster.WriteResult {
	result := s.adapter.change(ctx, n, "/v3/lease/revoke", map[string]any{"ID": l.Handle}, sent, &struct{}{})
	if result.Code == http.StatusNotFound {
		return denied("the lease does not exist")
	}
	return result
}
