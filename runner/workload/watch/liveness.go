package watch

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/event"
	"chaosctl/runner/load"
)

const (
	pollInterval = 5 * time.Millisecond
	attemptTime  = 500 * time.Millisecond // for which one attempt of the liveness check waits for an event
	briefWait    = time.Second            // for an event whose absence proves nothing
)

var (
	errSilent  = errors.New("the watch stays silent")
	errLagging = errors.New("the watch lags behind the changes")
)

// checklist demands an event of each node's own watcher. A new watch would hide that the old one has fallen silent.
func (w *workload) checklist(c load.Check) load.Checklist {
	earlier := w.changes.count()
	try := func(ctx context.Context, node int) load.Attempt {
		if c.Occasion == load.BeforeLoad {
			return w.tryNewWatch(ctx, node, c.Namespace)
		}
		return w.awaitEvent(ctx, c, w.resident(node), earlier)
	}
	steps := []load.Step{
		{Operation: "write", Try: c.Probe, IsProven: true, IsSampled: true},
		{Operation: "watch", Try: try, IsRead: true, IsRequired: true, IsOwedByWriters: true},
	}
	if c.Occasion == load.AfterLoad {
		resume := func(ctx context.Context, node int) load.Attempt { return w.tryResuming(ctx, c, node) }
		// It shares the name of the step above, so that the same nodes owe it.
		steps = append(steps, load.Step{Operation: "watch", Key: "earlier changes", Try: resume, IsRead: true})
	}
	return load.Checklist{Steps: steps}
}

// tryNewWatch finds out whether a node accepts watches. One that does and then stays silent owes them too.
func (w *workload) tryNewWatch(ctx context.Context, node int, namespace string) load.Attempt {
	ctx, cancel := context.WithTimeout(ctx, briefWait)
	defer cancel()
	err := w.feed.Watch(ctx, w.Nodes[node], cluster.Watch{
		Namespace: namespace, After: *w.start.Load(), Deliver: func(history.WatchEvent) error { return errLeft }, Skip: func(int64) {},
	})
	if _, isTooOld := errors.AsType[*cluster.TooOldError](err); isTooOld || errors.Is(err, errLeft) || ctx.Err() != nil {
		err = nil
	}
	return load.Attempt{WriteResult: resultOf(err)}
}

// awaitEvent waits until a watcher has a change that follows the earlier ones. If it has not, it writes one for the next attempt.
func (w *workload) awaitEvent(ctx context.Context, c load.Check, one *watcher, earlier int) load.Attempt {
	before := one.current()
	now := one.await(ctx, attemptTime, func(s state) bool { return s.newest > earlier })
	isSilent := now.newest <= earlier
	one.update(func(s *state) { s.isSilent = isSilent })
	if !isSilent {
		return load.Attempt{WriteResult: resultOf(nil)}
	}
	lacksPosition := errors.Is(now.lastErr, errNoPosition)
	if lacksPosition && !slices.ContainsFunc(w.Serving, func(node int) bool { return w.resident(node).current().lastErr == nil }) {
		w.fail(errNoPosition)
	}
	if w.err() != nil {
		return load.Attempt{IsSkipped: true}
	}
	if now.position == before.position && w.mayHaveLostData() { // its position may lie in the future now
		one.startOver()
	}
	if probe := c.Probe(ctx, w.changes.lastWriter()); probe.Outcome == cluster.Unknown {
		return probe // the writes are the problem
	}
	if now.failures > before.failures && now.lastErr != nil {
		return load.Attempt{WriteResult: resultOf(now.lastErr)}
	}
	if now.newest > before.newest {
		return load.Attempt{WriteResult: resultOf(errLagging)}
	}
	return load.Attempt{WriteResult: resultOf(errSilent)}
}

// await returns the state of the watcher once that meets a condition, or after a limit.
func (w *watcher) await(ctx context.Context, limit time.Duration, isMet func(state) bool) state {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for {
		s := w.current()
		if isMet(s) || w.err() != nil || !wait.Sleep(ctx, pollInterval) {
			return s
		}
	}
}

// finish writes one more key, and waits until the watchers have it. Otherwise the last events could be missing unnoticed.
func (w *workload) finish(ctx context.Context, do func(load.Request) history.Operation) error {
	if !wait.IsClosed(w.finishing) {
		close(w.finishing)
		w.drain(ctx, do)
	}
	if err := w.err(); err != nil {
		return &event.StopReason{Code: event.HarnessFailed, Message: err.Error()}
	}
	return nil
}

func (w *workload) drain(ctx context.Context, do func(load.Request) history.Operation) {
	last := w.changes.insert(load.Call{})
	last.Route = load.To(w.changes.lastWriter())
	if do(last).Outcome != history.OK {
		return
	}
	var waiting sync.WaitGroup
	for _, one := range w.watchers {
		waiting.Go(func() { one.drain(ctx, do) })
	}
	waiting.Wait()
}

// drain waits for the last change. It records the wait if a missing change would then be the fault of the service.
func (w *watcher) drain(ctx context.Context, do func(load.Request) history.Operation) {
	hasLast := func(s state) bool { return s.newest == w.changes.count() }
	before := w.current()
	if w.roams || before.isSilent || w.mayHaveLostData() {
		w.await(ctx, briefWait, hasLast)
		return
	}
	isDisturbed := func(s state) bool { return s.failures > before.failures || s.subscriptions > before.subscriptions }
	do(load.Request{
		Kind: history.Read, ID: history.FinalRead, Data: history.WatchBatch{Watcher: w.number}.String(), Route: load.To(w.home),
		Send: func(ctx context.Context, _ cluster.NodeConfig, _ func()) load.Result {
			after := w.await(ctx, w.Timeout, func(s state) bool { return hasLast(s) || isDisturbed(s) })
			if isDisturbed(after) || ctx.Err() != nil || w.err() != nil {
				return load.Result{WriteResult: resultOf(errors.New("the watch was interrupted"))}
			}
			return load.Result{WriteResult: resultOf(nil)}
		},
	})
}
