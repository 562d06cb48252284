package watch

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/input/bounded"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

const (
	retryInterval = 50 * time.Millisecond // after a request without news

	// A roaming watcher leaves its node after a random time or number of events, up to these.
	maxStay        = time.Second
	maxEventsAtOne = 60
	rewindInterval = 200 * time.Millisecond
	maxPause       = time.Second // of a slow watcher

	// A watcher accepts so many events and marks, and further ones for each change.
	baseEvents      = 100_000
	eventsPerChange = 10
	maxText         = 64 // characters of a key or a value; those of the workload are shorter
)

var (
	errLeft       = errors.New("the watcher has left")
	errNoPosition = errors.New("the position is too old, and no later one is known: give the description watch.position")
)

// habit says how a watcher behaves. With the zero value it stays connected to one node, so that a stream that falls silent shows.
type habit struct {
	roams        bool // it keeps resuming on a random node
	isSlow       bool // it stops reading for a while, and pauses before it resumes
	rewinds      bool // it keeps starting again at the oldest event that the service still has
	ignoresMarks bool // it resumes after its last event, and so gets the events that a mark has overtaken
}

// watcher follows the feed.
type watcher struct {
	*shared
	habit
	number, home int

	// Only run uses these.
	random   *rand.Rand
	recorder *recorder
	received int
	origin   int64 // its position before it received anything

	mu         sync.Mutex // guards the fields below
	state      state
	disconnect func()
}

// state is the progress of a watcher.
type state struct {
	position      int64 // after which it resumes
	lastEvent     int64 // the position of the last delivered change
	newest        int   // the highest number of a delivered change
	subscriptions int
	failures      int
	lastErr       error // of the last failure, unless it has advanced since
	mustStartOver bool
	isSilent      bool // in the last liveness check
}

func (w *watcher) update(change func(*state)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	change(&w.state)
}

func (w *watcher) current() state {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.state
}

// startOver makes the watcher forget its position.
func (w *watcher) startOver() {
	w.update(func(s *state) {
		s.mustStartOver = true
		if w.disconnect != nil {
			w.disconnect()
		}
	})
}

func (w *watcher) run(ctx context.Context, do func(load.Request) history.Operation) {
	w.recorder = &recorder{do: do, node: w.home, pending: history.WatchBatch{Watcher: w.number}}
	defer w.recorder.flush()
	w.subscribe(*w.start.Load())
	for node := w.home; ctx.Err() == nil && w.err() == nil; {
		if w.current().mustStartOver {
			w.head.Store(0)
			w.subscribe(0)
		}
		before := w.current().position
		err := w.connect(ctx, node)
		tooOld, isTooOld := errors.AsType[*cluster.TooOldError](err)
		if isTooOld {
			err = w.skipAhead(ctx, node, tooOld)
		}
		w.noteError(node, err)
		if w.current().position == before {
			wait.Sleep(ctx, retryInterval)
		}
		if w.roams && (!isTooOld || err != nil) {
			w.pause(ctx)
			w.rewind(ctx)
			node = w.Serving[w.random.IntN(len(w.Serving))]
		}
	}
}

func (w *watcher) subscribe(after int64) {
	w.update(func(s *state) {
		s.position = after
		s.subscriptions++
		s.mustStartOver = false
	})
	w.recorder.subscribe(after, w.feed.FeedSettings().MayRepeat)
}

// connect follows one response or stream. It returns nil if the watcher itself has ended that.
func (w *watcher) connect(ctx context.Context, node int) error {
	ctx, disconnect := context.WithCancel(ctx)
	defer disconnect()
	w.mu.Lock()
	w.disconnect = disconnect
	w.mu.Unlock()
	roams := w.roams && !wait.IsClosed(w.finishing)
	if roams {
		leaving := time.AfterFunc(retryInterval+time.Duration(w.random.Int64N(int64(maxStay))), disconnect)
		defer leaving.Stop()
	}
	last := w.received + 1 + w.random.IntN(maxEventsAtOne)
	deliver := func(e history.WatchEvent) error {
		if err := w.receive(node, e); err != nil {
			return err
		}
		if roams && w.received == last {
			if !w.isSlow {
				return errLeft
			}
			w.pause(ctx)
		}
		return nil
	}
	err := w.feed.Watch(ctx, w.Nodes[node], cluster.Watch{Namespace: w.Namespace, After: w.current().position, Deliver: deliver, Skip: w.advance})
	if ctx.Err() != nil || errors.Is(err, errLeft) {
		return nil //nolint:nilerr // the service has not caused it
	}
	return err
}

func (w *watcher) receive(node int, e history.WatchEvent) error {
	if w.received == 0 {
		w.origin = w.current().position
	}
	w.received++
	if limit := baseEvents + eventsPerChange*w.changes.count(); w.received > limit {
		return &bounded.LimitError{What: "it", Limit: limit, Unit: "events"}
	}
	e.Key = fmt.Sprintf("%.*s", maxText, e.Key)
	e.Value = fmt.Sprintf("%.*s", maxText, e.Value)
	if e.Deleted {
		e.Value = ""
	}
	w.recorder.add(node, e)
	if e.Key != "" || !w.ignoresMarks {
		w.advance(e.Position)
	}
	number := w.changes.numberOf(e)
	if number == 0 && e.Key != "" { // a wrong event is for the checkers, and is no silence
		number = w.changes.count()
	}
	w.update(func(s *state) {
		s.newest = max(s.newest, number)
		if e.Key != "" {
			s.lastEvent = e.Position
		}
	})
	return nil
}

func (w *watcher) advance(position int64) {
	if position > w.head.Load() { // a lost race only makes it a little older
		w.head.Store(position)
	}
	w.update(func(s *state) {
		s.position = max(s.position, position)
		s.lastErr = nil
	})
}

// skipAhead begins a new subscription after a position was too old. It prefers the oldest position, at which services make mistakes.
func (w *watcher) skipAhead(ctx context.Context, node int, tooOld *cluster.TooOldError) error {
	position := w.current().position
	if tooOld.ResumeAfter > position {
		w.subscribe(tooOld.ResumeAfter)
		return nil
	}
	latest, err := w.feed.Position(ctx, w.Nodes[node])
	switch {
	case errors.Is(err, errors.ErrUnsupported):
		latest = w.head.Load()
		if latest <= position {
			return errNoPosition
		}
	case err != nil:
		return err
	case latest <= position:
		return tooOld
	}
	w.subscribe(latest)
	return nil
}

func (w *watcher) noteError(node int, err error) {
	if err == nil {
		return
	}
	w.failIfUnreadable(node, err)
	w.update(func(s *state) {
		s.failures++
		s.lastErr = err
	})
}

// pause delays a slow watcher.
func (w *watcher) pause(ctx context.Context) {
	if w.isSlow {
		limited, cancel := context.WithTimeout(ctx, time.Duration(w.random.Int64N(int64(maxPause))))
		defer cancel()
		wait.For(limited, w.finishing)
	}
}

func (w *watcher) rewind(ctx context.Context) {
	if w.rewinds && w.received > 0 && !wait.IsClosed(w.finishing) && wait.Sleep(ctx, rewindInterval) {
		w.subscribe(w.origin)
	}
}
