package watch

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"

	"chaosctl/cluster"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// changes writes the requests, and numbers them from 1. An event names its change, because each value is unique and no key is deleted
// twice. It is safe for concurrent use.
type changes struct {
	feed      cluster.Feed
	namespace string

	mu      sync.Mutex // guards the fields below
	random  *rand.Rand
	numbers map[history.WatchEvent]int // by the event without its position
	live    []row                      // acknowledged and not deleted, the newest last
	writer  int                        // the node that acknowledged a change last
}

type row struct{ key, id string }

func newChanges(feed cluster.Feed, namespace string, seed uint64) *changes {
	return &changes{feed: feed, namespace: namespace, random: rand.New(rand.NewPCG(seed, 0)), numbers: map[history.WatchEvent]int{}}
}

// next inserts, overwrites and deletes equally often. Overwriting the newest key exposes a feed that merges changes.
func (c *changes) next(load.Call) load.Request {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch choice := c.random.IntN(3); {
	case choice == 0 || len(c.live) == 0:
		return c.writeNew()
	case choice == 1 || !c.feed.FeedSettings().HasDeletes:
		return c.write(c.live[len(c.live)-1].key, false)
	}
	oldest := c.live[0]
	c.live = c.live[1:]
	return c.delete(oldest)
}

func (c *changes) insert(load.Call) load.Request {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.writeNew()
}

func (c *changes) writeNew() load.Request { return c.write(fmt.Sprint("k", len(c.numbers)+1), true) }

func (c *changes) write(key string, isNew bool) load.Request {
	number := len(c.numbers) + 1
	value := fmt.Sprint("v", number)
	c.numbers[history.WatchEvent{Key: key, Value: value}] = number
	return load.Request{
		Kind: history.Write, Key: key, Data: value,
		Send: func(ctx context.Context, n cluster.NodeConfig, sent func()) load.Result {
			return c.resultOf(c.feed.Write(ctx, n, cluster.Write{Namespace: c.namespace, Key: key, Value: value, Sent: sent}))
		},
		Done: func(op history.Operation) {
			c.mu.Lock()
			defer c.mu.Unlock()
			if op.Outcome == history.OK && isNew {
				c.live = append(c.live, row{key, op.ID})
				c.writer = op.Node
			}
		},
	}
}

func (c *changes) delete(r row) load.Request {
	number := len(c.numbers) + 1
	c.numbers[history.WatchEvent{Key: r.key, Deleted: true}] = number
	return load.Request{Kind: history.Delete, Key: r.key, Send: func(ctx context.Context, n cluster.NodeConfig, sent func()) load.Result {
		return c.resultOf(c.feed.Delete(ctx, n, cluster.Deletion{ID: r.id, Sent: sent}))
	}}
}

// resultOf drops a version that is no position, such as one that counts the changes of a row.
func (c *changes) resultOf(r cluster.WriteResult) load.Result {
	if !c.feed.FeedSettings().HasVersions {
		r.Version = 0
	}
	return load.Result{WriteResult: r}
}

// count returns the number of the last change that has begun.
func (c *changes) count() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.numbers)
}

// numberOf returns the number of the change behind an event, or 0.
func (c *changes) numberOf(e history.WatchEvent) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	e.Position = 0
	return c.numbers[e]
}

func (c *changes) lastWriter() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.writer
}
