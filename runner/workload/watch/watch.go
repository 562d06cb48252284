// Package watch is the workload watch: clients write and delete keys, while watchers follow the changes and resume on any node.
package watch

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"

	"chaosctl/cluster"
	"chaosctl/internal/input/unreadable"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// Kind returns the workload for a registry.
func Kind() load.Kind {
	return load.Kind{
		Name: "watch", Summary: "writes and deletes that watchers follow, to check a change feed", Family: history.Watches,
		Spread: true, New: newWorkload,
	}
}

// shared is the part of the workload that its watchers use.
type shared struct {
	load.Env
	feed    cluster.Feed
	changes *changes

	start     atomic.Pointer[int64] // a position from before the warm-up
	head      atomic.Int64          // the highest position that a watcher has reached
	problem   atomic.Pointer[error] // the first one that makes the feed unusable
	finishing chan struct{}         // closed when the slow watchers are to catch up
}

func (s *shared) fail(err error) { s.problem.CompareAndSwap(nil, &err) }

func (s *shared) failIfUnreadable(node int, err error) {
	if errors.Is(err, cluster.ErrMalformed) || unreadable.Is(err) {
		s.fail(fmt.Errorf("the watch of %s: %w", s.Nodes[node].Label(), err))
	}
}

func (s *shared) err() error {
	if problem := s.problem.Load(); problem != nil {
		return *problem
	}
	return nil
}

func (s *shared) mayHaveLostData() bool { return s.MayHaveLostData != nil && s.MayHaveLostData() }

type workload struct {
	*shared
	watchers []*watcher
}

func newWorkload(env load.Env) (load.Workload, error) {
	feed, ok := env.Server.(cluster.Feed)
	if !ok || !feed.FeedSettings().IsOffered {
		return load.Workload{}, errors.New("it has no watches")
	}
	if len(env.Serving) == 0 {
		env.Serving = history.Roles(nil).Serving(len(env.Nodes))
	}
	seed := env.Rand.Uint64()
	w := &workload{shared: &shared{Env: env, feed: feed, changes: newChanges(feed, env.Namespace, seed), finishing: make(chan struct{})}}
	roaming := []habit{{roams: true}, {roams: true, ignoresMarks: true}, {roams: true, isSlow: true}, {roams: true, rewinds: true}}
	habits := append(make([]habit, len(env.Serving)), roaming...)
	for number, h := range habits {
		w.watchers = append(w.watchers, &watcher{
			shared: w.shared, habit: h, number: number, home: env.Serving[number%len(env.Serving)],
			random: rand.New(rand.NewPCG(seed, uint64(1+number))),
		})
	}
	return load.Workload{
		Begin: w.changes.next, Probe: w.changes.insert, WarmUp: w.warmUp, Background: w.watch, Liveness: w.checklist, Finish: w.finish,
		Digest: fmt.Sprintf("%016x", seed),
	}, nil
}

// resident returns the watcher that stays on a node.
func (w *workload) resident(node int) *watcher { return w.watchers[slices.Index(w.Serving, node)] }

// warmUp also finds the position at which the watchers start. Without one, they read the feed from its beginning.
func (w *workload) warmUp(ctx context.Context, n cluster.NodeConfig, namespace string, try int) cluster.WriteResult {
	if w.start.Load() == nil {
		position, err := w.feed.Position(ctx, n)
		if err != nil && !errors.Is(err, errors.ErrUnsupported) {
			return cluster.WriteResult{Err: fmt.Errorf("ask for the position of the feed: %w", err)}
		}
		w.start.Store(&position)
	}
	return w.feed.Write(ctx, n, cluster.Write{Namespace: namespace, Key: fmt.Sprint("k", try), Value: "warm-up"})
}

func (w *workload) watch(ctx context.Context, do func(load.Request) history.Operation) {
	var running sync.WaitGroup
	for _, one := range w.watchers {
		running.Go(func() { one.run(ctx, do) })
	}
	running.Wait()
}
