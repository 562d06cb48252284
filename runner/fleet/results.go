package fleet

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics"
	"chaosctl/runner/event"
)

// readResults passes on the stream of results in order, beginning with those that came while no coordinator ran.
func (c *Coordinator) readResults(ctx context.Context) {
	for ctx.Err() == nil {
		if err := c.consumeResults(ctx); err != nil { // watchEngine notices if it lasts
			wait.Sleep(ctx, retryDelay)
		}
	}
}

// consumeResults reads with one consumer, until a message gets lost or the consumer ends with its server. The ordered consumer of the
// library does the same, but needs ten times as long to notice that.
func (c *Coordinator) consumeResults(ctx context.Context) error {
	c.mu.Lock()
	start := c.position + 1
	c.mu.Unlock()
	request, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	consumer, err := c.store.js.CreateConsumer(request, c.store.resultsStream(), jetstream.ConsumerConfig{
		DeliverPolicy: jetstream.DeliverByStartSequencePolicy, OptStartSeq: start, AckPolicy: jetstream.AckNonePolicy,
		InactiveThreshold: 3 * lease, MemoryStorage: true, Replicas: 1,
	})
	for received := uint64(0); err == nil; {
		before := received
		if received, err = c.fetchResults(ctx, consumer, received); err == nil && received == before {
			request, cancel := context.WithTimeout(ctx, requestTimeout)
			var info *jetstream.ConsumerInfo
			if info, err = consumer.Info(request); err == nil && info.Delivered.Consumer != received {
				err = errLost
			}
			cancel()
		}
	}
	return err
}

var errLost = errors.New("a message got lost")

func (c *Coordinator) fetchResults(ctx context.Context, consumer jetstream.Consumer, received uint64) (uint64, error) {
	const batchSize = 64
	request, cancel := context.WithTimeout(ctx, heartbeat)
	defer cancel()
	batch, err := consumer.Fetch(batchSize, jetstream.FetchContext(request))
	if err != nil {
		return received, err
	}
	for m := range batch.Messages() {
		meta, err := m.Metadata()
		if received++; err != nil || meta.Sequence.Consumer != received {
			return received, errLost
		}
		var r report
		err = c.store.decode(ctx, m, &r)
		if _, isUseless := errors.AsType[permanent](err); err != nil && !isUseless {
			return received, err
		}
		c.mu.Lock()
		if c.position = meta.Sequence.Stream; err == nil {
			c.pass(r)
		}
		if name := m.Headers().Get(objectHeader); name != "" {
			c.objects = append(c.objects, name)
		}
		c.mu.Unlock()
	}
	return received, ctx.Err()
}

// pass gives a result to its launch. The caller holds the mutex.
func (c *Coordinator) pass(r report) {
	var e event.Event
	if r.Event != nil && json.Unmarshal(r.Event, &e) != nil {
		return
	}
	isCycle := e.Type == event.CycleFinished && e.Record != nil
	if e.Logs = r.Logs; isCycle {
		e.Record.Host = r.Host
	}
	l := c.launches[r.Job]
	switch {
	case l == nil || r.Session != c.session:
		if isCycle {
			c.late = append(c.late, e)
			wait.Notify(c.changed)
		}
	case r.Event == nil:
		l.host = r.Host
		c.end(r.Job)
	case isCycle:
		if e.Cycle >= l.next || e.Record.Verdict == metrics.Fail {
			l.next, l.deliveries, l.host = max(l.next, e.Cycle+1), 0, r.Host
			l.add(e)
		}
	case e.Type == event.ShardStopped && e.StopReason != nil, e.Type == event.SeededLossChecked && e.SeededLoss != nil, e.Type == event.ShardDied:
		l.add(e)
	}
}

// purgeInterval is how long results stay in the engine after they were passed on, so that they are on the disk by then.
const purgeInterval = 5 * time.Second

// watchEngine removes old results, looks for lost jobs, and ends the campaign if JetStream stays unusable.
func (c *Coordinator) watchEngine(ctx context.Context) {
	var position uint64
	var objects []string
	for wait.Sleep(ctx, min(purgeInterval, c.Timeout)) {
		var queue, results jetstream.Stream
		err := c.store.retry(ctx, c.Timeout, func(ctx context.Context) (err error) {
			if queue, err = c.store.js.Stream(ctx, c.store.shardsStream()); err == nil {
				_, err = queue.Consumer(ctx, c.session)
			}
			if err == nil {
				results, err = c.store.js.Stream(ctx, c.store.resultsStream())
			}
			if err == nil && position > 0 {
				err = results.Purge(ctx, jetstream.WithPurgeSequence(position+1))
			}
			return err
		})
		if err == nil && c.awaitPosition(ctx, results.CachedInfo().State) {
			c.resubmit(queue.CachedInfo().State.FirstSeq)
		}
		if err != nil && ctx.Err() == nil {
			c.endAll(c.lostEngine() + ": " + err.Error())
			return
		}
		for _, name := range objects {
			c.store.delete(ctx, name) // Close removes the rest
		}
		c.mu.Lock()
		position, objects, c.objects = c.position, c.objects, nil
		c.mu.Unlock()
	}
}

// poll is the pause between two looks at something that takes a few milliseconds.
const poll = 20 * time.Millisecond

// awaitResults waits a while until the coordinator has passed on all results that the engine has.
func (c *Coordinator) awaitResults(ctx context.Context) {
	var results jetstream.Stream
	err := c.store.retry(ctx, lease, func(ctx context.Context) (err error) {
		if results, err = c.store.js.Stream(ctx, c.store.resultsStream()); err != nil && !c.store.nats.IsConnected() {
			return permanent{err}
		}
		return err
	})
	if err == nil {
		c.awaitPosition(ctx, results.CachedInfo().State)
	}
}

// awaitPosition reports whether the coordinator soon has the results that a stream had.
func (c *Coordinator) awaitPosition(ctx context.Context, results jetstream.StreamState) bool {
	for deadline := time.Now().Add(lease); ; {
		c.mu.Lock()
		hasAll := results.Msgs == 0 || results.LastSeq <= c.position
		c.mu.Unlock()
		if hasAll || time.Now().After(deadline) || !wait.Sleep(ctx, poll) {
			return hasAll
		}
	}
}
