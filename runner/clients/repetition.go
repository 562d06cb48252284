package clients

import (
	"context"
	"slices"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// Repetition imitates the load of an earlier interval: the same mix of reads and changes, at the same nodes and the same mean rate.
// Its changes are probes, because another change of a row could hide its loss.
type Repetition struct {
	From, Until time.Duration
	Length      time.Duration // at most that of the interval
	Limit       time.Duration // after which no request begins, if the service has become slower
	Down        []int         // the nodes that get no requests
}

// Run returns once all requests have ended.
func (r Repetition) Run(ctx context.Context, l *Load) {
	originals := r.originals(ctx, l)
	count := len(originals) * int(r.Length.Microseconds()+1) / int((r.Until-r.From).Microseconds()+1)
	limited, cancel := context.WithTimeout(ctx, r.Limit)
	defer cancel()
	next := make(chan history.Operation)
	var clients sync.WaitGroup
	for range max(1, l.config.Clients) {
		clients.Go(func() {
			for op := range next {
				imitate(ctx, l, op, limited.Done())
				l.config.Progressed()
			}
		})
	}
	began := time.Now()
	for i := 0; i < count && limited.Err() == nil; i++ {
		next <- originals[i*len(originals)/count]
		wait.Sleep(limited, r.Length*time.Duration(i+1)/time.Duration(count)-time.Since(began))
	}
	close(next)
	clients.Wait()
}

// originals returns the operations of the interval. Changes go to the present leader, if there is one.
func (r Repetition) originals(ctx context.Context, l *Load) (all []history.Operation) {
	leader := cluster.AnyNode
	if l.config.Leader != nil {
		leader = l.config.Leader(ctx)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, op := range l.operations {
		if op.Kind != history.Read && leader != cluster.AnyNode {
			op.Node = leader
		}
		isAccepted := op.Kind == history.Read || slices.Contains(l.writers(), op.Node)
		if r.From < op.Returned && op.Returned <= r.Until && isAccepted && !slices.Contains(r.Down, op.Node) {
			all = append(all, op)
		}
	}
	return all
}

func imitate(ctx context.Context, l *Load, op history.Operation, giveUp <-chan struct{}) {
	if op.Kind != history.Read {
		l.mu.Lock()
		client := l.takeClient()
		l.mu.Unlock()
		defer l.releaseClient(client)
		l.probe(ctx, client, op.Node, giveUp)
		return
	}
	if l.config.Workload.Recheck == nil {
		return
	}
	var read load.Request
	var isPossible bool
	l.locked(func() { read, isPossible = l.config.Workload.Recheck(op) })
	if isPossible {
		read.Route = load.To(op.Node)
		l.Do(ctx, read)
	}
}
