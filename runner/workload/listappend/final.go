package listappend

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"chaosctl/cluster"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

const (
	keysPerRead   = 100
	finalTimeout  = 10 * time.Second // without an answer to a final read, unless the service may take longer
	retryInterval = 100 * time.Millisecond
)

// allKeys returns a read of every key that was used so far.
func (w *workload) allKeys() []cluster.Step {
	w.mu.Lock()
	defer w.mu.Unlock()
	steps := make([]cluster.Step, w.begun/keyLife+activeKeys)
	for i := range steps {
		steps[i].Key = i
	}
	return steps
}

// readNode returns a row for each list that is not empty.
func (w *workload) readNode(ctx context.Context, n cluster.NodeConfig, namespace string) (load.Reading, error) {
	reading, elements := load.Reading{PageSize: keysPerRead}, 0
	for steps := range slices.Chunk(w.allKeys(), keysPerRead) {
		result := w.transact(ctx, n, cluster.Transaction{Namespace: namespace, Steps: steps, Local: true})
		if reading.Pages++; result.Outcome != cluster.Acknowledged {
			return reading, fmt.Errorf("read %s: %w", n.Label(), cmp.Or(result.Err, fmt.Errorf("status %d: %s", result.Code, result.Body)))
		}
		for i, list := range result.Lists {
			if elements += len(list); len(list) > 0 {
				reading.Rows = append(reading.Rows, history.Row{Key: strconv.Itoa(steps[i].Key), Hash: history.ContentHash(fmt.Sprint(list))})
			}
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.elements[n.Index] = elements
	return reading, nil
}

// finish reads every list once more, which shows the order of all appends. Without an answer the checkers are inconclusive.
func (w *workload) finish(ctx context.Context, do func(load.Request) history.Operation) error {
	nodes := w.Remaining()
	if len(nodes) == 0 {
		return nil
	}
	ticker := time.NewTicker(retryInterval)
	defer ticker.Stop()
	node := w.bestNode(ctx, nodes)
	for steps := range slices.Chunk(w.allKeys(), keysPerRead) {
		for deadline := time.Now().Add(max(finalTimeout, w.Timeout)); ; node = w.bestNode(ctx, nodes) {
			r := w.request(steps, load.To(node))
			if r.ID = history.FinalRead; do(r).Outcome == history.OK {
				break
			}
			select {
			case <-ctx.Done():
				return nil
			case now := <-ticker.C:
				if now.After(deadline) {
					return nil
				}
			}
		}
	}
	return nil
}

// bestNode returns the leader, or else the node that showed most. An append is not lost just because a node lags.
func (w *workload) bestNode(ctx context.Context, nodes []cluster.NodeConfig) int {
	leader, err := w.Server.Leader(ctx, w.Nodes)
	if err == nil && slices.ContainsFunc(nodes, func(n cluster.NodeConfig) bool { return n.Index == leader }) {
		return leader
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.MaxFunc(nodes, func(m, n cluster.NodeConfig) int { return w.elements[m.Index] - w.elements[n.Index] }).Index
}
