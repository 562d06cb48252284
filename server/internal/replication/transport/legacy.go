package transport

import (
	"context"
	"errors"
	"hash/fnv"
	"io"
	"slices"
	"sync"
	"time"

	"chaosctl/server/internal/merge"
	"chaosctl/server/internal/replication"
	"chaosctl/server/internal/replication/legacy"
)

// A legacy peer is checked for the stream route, which it has after an upgrade, at this interval and when a node connects.
const (
	probeInterval = 10 * time.Second
	minProbePause = 50 * time.Millisecond
)

const (
	minPushTimeout = 100 * time.Millisecond
	maxPushTimeout = 30 * time.Second
	// A push takes no further messages from maxPushSize bytes on, and gets more time for each byte, so it ends on a slow link.
	maxPushSize     = 512 << 10
	pushTimePerByte = time.Second / (16 << 10)
)

// legacyProgress survives the connection to a legacy peer.
type legacyProgress struct {
	mu          sync.Mutex
	reached     replication.Cursor // what the peer has got
	pushTimeout time.Duration
}

func (p *legacyProgress) cursor() replication.Cursor {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.reached
}

// timeout returns the time for the next push. As in 0.6.0, it is the time that a write waits. After a push without an answer,
// the peer gets more time for the same changes.
func (p *legacyProgress) timeout(least time.Duration) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.pushTimeout = max(p.pushTimeout, least)
	return p.pushTimeout
}

func (p *legacyProgress) unanswered() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.pushTimeout = min(2*p.pushTimeout, maxPushTimeout)
}

func (p *legacyProgress) stored(reached replication.Cursor) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.reached, p.pushTimeout = reached, 0
}

// legacyPeer pretends to the node that a peer of ai-memory 0.6.0 is a node. It sends the memories to the sync route of
// that version.
type legacyPeer struct {
	client legacy.Client
	driver *Driver
	peer   *peer
	ready  chan struct{} // there are messages
	ended  chan struct{} // closed by close

	mu       sync.Mutex
	messages []replication.Message
	closed   bool
}

func (l *legacyPeer) send(_ *encoder, m replication.Message) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.messages = append(l.messages, m)
}

func (l *legacyPeer) flush() {
	select {
	case l.ready <- struct{}{}:
	default:
	}
}

func (l *legacyPeer) close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.closed {
		l.closed = true
		close(l.ended)
	}
}

func (l *legacyPeer) take() []replication.Message {
	l.mu.Lock()
	defer l.mu.Unlock()
	messages := l.messages
	l.messages = nil
	return messages
}

// runLegacy serves a legacy peer until it fails.
func (d *Driver) runLegacy(ctx context.Context, p *peer, client legacy.Client) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	l := &legacyPeer{client: client, driver: d, peer: p, ready: make(chan struct{}, 1), ended: make(chan struct{})}
	id := d.open(endpoint{l, p.index}, func(now replication.Time, c replication.Conn) { d.node.Opened(now, c, p.index) })
	defer d.closed(id)
	if p.problem.Swap(nil) != nil || p.legacy.cursor() == (replication.Cursor{}) {
		d.options.Logger.Info("replication: connected to " + p.url + ", which runs an older version: it gets only memories, and deletions and links if it knows them")
	}
	upgraded := make(chan struct{})
	d.background(func() {
		defer close(upgraded)
		d.awaitUpgrade(ctx, p)
	}, func() {})
	var waiting []*replication.Changes
	pushed := make(chan error)
	isPushing := false
	for {
		select {
		case <-l.ready:
		case err := <-pushed:
			isPushing = false
			if err != nil {
				return err
			}
		case <-upgraded:
			return errors.New("the peer was upgraded")
		case <-l.ended:
			return errors.New("the connection ended")
		case <-ctx.Done():
			return ctx.Err()
		}
		for _, m := range l.take() {
			if changes, ok := m.(*replication.Changes); ok {
				waiting = append(waiting, changes)
			} else if answer := l.answer(m); answer != nil {
				d.received(id, answer)
			}
		}
		if !isPushing && len(waiting) > 0 {
			batch, size := nextPush(waiting)
			waiting, isPushing = slices.Clone(waiting[len(batch):]), true
			go func() {
				err := l.push(ctx, id, batch, size)
				select {
				case pushed <- err:
				case <-ctx.Done():
				}
			}()
		}
	}
}

// awaitUpgrade returns when a legacy peer has the stream route, or ctx ends.
func (d *Driver) awaitUpgrade(ctx context.Context, p *peer) {
	for {
		sleep(ctx, probeInterval, p.wake)
		c, err := d.dial(ctx, p, toPeer)
		if err == nil {
			c.close()
		}
		if err == nil || errors.Is(err, errRejected) || ctx.Err() != nil {
			return
		}
		sleep(ctx, minProbePause, nil)
	}
}

// nextPush returns the first of the waiting messages, and their size.
func nextPush(waiting []*replication.Changes) (batch []*replication.Changes, size int) {
	count := 0
	for ; count < len(waiting) && size < maxPushSize; count++ {
		size += sizeOf(waiting[count])
	}
	return waiting[:count], size
}

// answer returns what a node would answer.
func (l *legacyPeer) answer(m replication.Message) replication.Message {
	switch m := m.(type) {
	case *replication.Hello:
		id := fnv.New64a()
		_, _ = io.WriteString(id, l.peer.url)
		return &replication.Welcome{
			Protocol: replication.Protocol, Cluster: m.Cluster, Epochs: []replication.Epoch{{ID: id.Sum64()}},
			Cursors: []replication.Cursor{l.peer.legacy.cursor()}, Wall: time.Now().UnixNano(),
			IsJoining: true, // like a new disk, it knows no deletions; so it can be a founder
		}
	case *replication.Ping:
		return &replication.Pong{Sent: m.Sent, Wall: time.Now().UnixNano(), Cursors: []replication.Cursor{l.peer.legacy.cursor()}}
	case *replication.Compare:
		return &replication.Missing{}
	}
	return nil
}

// push sends changes and reports to the node which ones the peer has stored.
func (l *legacyPeer) push(ctx context.Context, id replication.Conn, batch []*replication.Changes, size int) error {
	last := batch[len(batch)-1]
	latest := map[merge.Key]int{} // place in items
	var items []merge.Item
	for _, m := range batch {
		for _, item := range m.Items {
			if i, isKnown := latest[item.Key]; isKnown {
				items[i] = item
			} else {
				latest[item.Key], items = len(items), append(items, item)
			}
		}
	}
	items, renamed, err := withoutRenamed(l.driver.store, items)
	if err != nil {
		return err
	}
	timeout := l.peer.legacy.timeout(max(l.driver.options.Timeout, minPushTimeout))
	limited, cancel := context.WithTimeout(ctx, timeout+time.Duration(size)*pushTimePerByte)
	defer cancel()
	missing, err := l.client.Push(limited, items)
	if err == nil {
		l.peer.pushFailure.Store(nil)
	} else {
		l.peer.pushFailure.Store(new(err.Error()))
	}
	if _, answered := errors.AsType[*legacy.AnswerError](err); answered { // the writes fail at once, but the peer gets them again
		for key := range latest {
			missing = append(missing, key)
		}
	} else if err != nil {
		l.peer.legacy.unanswered()
		return err
	} else {
		l.peer.legacy.stored(last.Cursor)
	}
	l.driver.received(id, &replication.Ack{Number: last.Number, Quarantined: append(missing, renamed...)})
	return err
}

// withoutRenamed separates the tombstones of memories that live on under another title. A legacy peer deletes by id, and would pass that
// on to all nodes.
func withoutRenamed(store replication.Store, items []merge.Item) (rest []merge.Item, renamed []merge.Key, err error) {
	isTrace := func(i merge.Item) bool { return i.Kind == "" && !i.Exists() }
	if !slices.ContainsFunc(items, isTrace) {
		return items, nil, nil
	}
	err = store.Update(func(tx replication.Tx) error {
		rest, renamed = nil, nil
		for _, i := range items {
			isInUse := false
			if isTrace(i) {
				var err error
				if _, isInUse, err = tx.KeyOf(i.ID); err != nil {
					return err
				}
			}
			if isInUse {
				renamed = append(renamed, i.Key)
			} else {
				rest = append(rest, i)
			}
		}
		return nil
	})
	return rest, renamed, err
}
