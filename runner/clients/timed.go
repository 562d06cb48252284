package clients

import (
	"context"
	"sync"
	"time"

	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// BurstPerClient is the number of operations that each client sends without a pause around an injection.
const BurstPerClient = 2

// RunUntil runs operations of the part until stop is closed, and waits for their end. It spreads them over the expected length, and
// slows down if that is exceeded, so that they never run out. A slow service leaves some of them unused.
func (p *Part) RunUntil(ctx context.Context, stop <-chan struct{}, length time.Duration) {
	defer close(p.finished)
	var clients sync.WaitGroup
	defer clients.Wait()
	if p.config.Rate > 0 {
		p.runAtRate(ctx, &clients, stop)
		return
	}
	next := make(chan int)
	defer close(next)
	active := make(chan struct{}, (p.config.Clients+1)/2)
	for client := range p.config.Clients {
		clients.Go(func() {
			for i := range next {
				p.perform(ctx, load.Call{Index: i, Client: client}, stop)
				select {
				case <-active:
				default:
				}
			}
		})
	}
	dealing, cancel := context.WithCancel(ctx)
	defer cancel()
	wait.AfterFunc(dealing, stop, cancel)
	for _, node := range p.serving() {
		clients.Go(func() { p.readNewest(ctx, dealing.Done(), node, &clients, false) })
	}
	p.deal(dealing, next, active, length)
}

// deal hands out operations in small batches, so that they also overlap at a low rate. Half of the clients are a reserve that
// joins one by one while the others hang. Otherwise, all would wait for their timeouts long after the service has recovered.
func (p *Part) deal(ctx context.Context, next chan<- int, active chan<- struct{}, length time.Duration) {
	began := p.config.Elapsed()
	batch := (p.config.Clients + 3) / 4
	for i, size := p.from, p.config.Clients; i < p.to; {
		spent := p.config.Elapsed() - max(began, time.Duration(p.clockStart.Load()))
		left := max(length-spent, spent/2)
		pause := time.After(left * time.Duration(batch) / time.Duration(p.to-i))
		for end := min(i+size, p.to); i < end; i++ {
			select {
			case active <- struct{}{}:
			case <-time.After(reserveInterval):
			case <-ctx.Done():
				return
			}
			select {
			case next <- i:
			case <-ctx.Done():
				return
			}
		}
		select {
		case <-pause:
			size = batch
		case <-p.burst:
			size = max(batch, min(BurstPerClient*p.config.Clients, (p.to-i)/8))
		case <-ctx.Done():
			return
		}
	}
}

// LeadIn lets a timed round have acknowledged changes before its faults. It takes no more than a third of the operations, also if the
// service declines them. RunUntil then spreads the others over the whole length of the round.
func (p *Part) LeadIn(ctx context.Context) {
	const share = 3
	ctx, cancel := context.WithCancel(ctx)
	var limit sync.WaitGroup
	limit.Go(func() {
		p.awaitBegun(ctx, max((p.to-p.from)/share, p.config.Clients+1)) // a client has had a response by then
		cancel()
	})
	p.Burst(ctx, 0)
	_, _ = p.AwaitAcked(ctx, p.config.Clients+1) // the checkers notice if there are none
	cancel()
	limit.Wait()
	p.clockStart.Store(int64(p.config.Elapsed()))
}

// Burst lets the clients of RunUntil or StartBursts work without a pause for a moment. It waits briefly until they have sent some changes.
func (p *Part) Burst(ctx context.Context, changes int) {
	sent := p.Sent()
	wait.Notify(p.burst)
	limited, cancel := context.WithTimeout(ctx, maxRequestWait)
	defer cancel()
	_ = p.AwaitSent(limited, sent+changes) // all clients may be waiting for responses
}

const (
	reserveInterval = 200 * time.Millisecond
	readerInterval  = 100 * time.Millisecond
	maxOpenReads    = 4 // per node
)

// readNewest keeps asking a node for the key that was written last. Other clients leave a node that does not take their writes, and
// so never see the stale reads of a former leader. Further reads join one that hangs, for the moment at which a paused node continues.
// With readsOnce, it asks only after a new write.
func (p *Part) readNewest(ctx context.Context, stop <-chan struct{}, node int, reads *sync.WaitGroup, readsOnce bool) {
	var lastRead time.Duration // when that write was acknowledged
	open := make(chan struct{}, maxOpenReads)
	for pause := readerInterval; p.config.Workload.Recheck != nil; {
		if wait.Within(stop, pause) {
			return
		}
		pause = readerInterval * time.Duration(1+2*len(open))
		var r load.Request
		var ok bool
		var written time.Duration
		p.locked(func() {
			r, ok = p.config.Workload.Recheck(history.Operation{Kind: history.Read, Namespace: p.newest.Namespace, Key: p.newest.Key})
			written = p.newest.Returned
		})
		if readsOnce && written == lastRead {
			continue
		}
		if r.Route = load.To(node); ok && len(open) < maxOpenReads && !p.gate.isClosed() {
			lastRead = written
			open <- struct{}{}
			reads.Go(func() {
				p.DoInBackground(ctx, r)
				<-open
			})
		}
	}
}
