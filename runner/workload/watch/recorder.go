package watch

import (
	"context"
	"errors"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// Events enter the history in batches, because an operation for each would multiply its size.
const (
	batchTime = 50 * time.Millisecond
	batchSize = 100
)

// recorder adds the events of one watcher to the history, in their order. It is safe for concurrent use.
type recorder struct {
	do func(load.Request) history.Operation

	mu      sync.Mutex // guards the fields below
	node    int
	pending history.WatchBatch
}

// subscribe records the start of a subscription.
func (r *recorder) subscribe(after int64, mayRepeat bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.write()
	r.pending.StartsAfter = &after
	r.pending.MayRepeat = mayRepeat
	r.write()
}

func (r *recorder) add(node int, e history.WatchEvent) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if node != r.node || len(r.pending.Events) == batchSize {
		r.write()
	}
	if len(r.pending.Events) == 0 {
		time.AfterFunc(batchTime, r.flush)
	}
	r.node = node
	r.pending.Events = append(r.pending.Events, e)
}

func (r *recorder) flush() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.write()
}

func (r *recorder) write() {
	if len(r.pending.Events) == 0 && r.pending.StartsAfter == nil {
		return
	}
	r.do(load.Request{
		Kind: history.Read, ID: history.Pushed, Data: r.pending.String(), Route: load.To(r.node),
		Send: func(context.Context, cluster.NodeConfig, func()) load.Result {
			return load.Result{WriteResult: resultOf(nil)}
		},
	})
	r.pending = history.WatchBatch{Watcher: r.pending.Watcher}
}

// resultOf returns the result of a request that has only an error to show.
func resultOf(err error) cluster.WriteResult {
	if err != nil {
		return cluster.WriteResult{Err: err, NotLeader: errors.Is(err, cluster.ErrLeaderOnly)}
	}
	return cluster.WriteResult{Outcome: cluster.Acknowledged}
}
