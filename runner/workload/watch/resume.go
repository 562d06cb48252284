package watch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"chaosctl/cluster"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// tryResuming checks that a node serves the watchers that have fallen behind. They cannot show that themselves, because they leave a node
// before its recovery limit has passed.
func (w *workload) tryResuming(ctx context.Context, c load.Check, node int) load.Attempt {
	positions := w.positionsBefore(w.resident(node).current().lastEvent)
	if len(positions) == 0 || w.mayHaveLostData() || w.err() != nil {
		return load.Attempt{IsSkipped: true}
	}
	waiting, stopWaiting := context.WithCancel(ctx)
	var writing, watching sync.WaitGroup
	writing.Go(func() {
		// A feed that skips the old events has gaps, which the checkers report. A new change keeps it from looking silent too.
		if wait.Sleep(waiting, attemptTime) {
			c.Probe(ctx, w.changes.lastWriter())
		}
	})
	errs := make([]error, len(positions))
	for i, position := range positions {
		watching.Go(func() { errs[i] = w.resumeAfter(ctx, node, position) })
	}
	watching.Wait()
	stopWaiting()
	writing.Wait()
	return load.Attempt{WriteResult: resultOf(cmp.Or(errs...))}
}

// positionsBefore returns the start and the positions of the roaming watchers, as far as they precede an event.
func (w *workload) positionsBefore(event int64) []int64 {
	positions := []int64{*w.start.Load()}
	for _, one := range w.watchers {
		if one.roams {
			positions = append(positions, one.current().position)
		}
	}
	slices.Sort(positions)
	return slices.DeleteFunc(slices.Compact(positions), func(position int64) bool { return position >= event })
}

// resumeAfter returns nil as soon as a new watch makes progress, or is told that its position is too old.
func (w *workload) resumeAfter(ctx context.Context, node int, position int64) error {
	ctx, leave := context.WithCancelCause(ctx)
	defer leave(nil)
	err := w.feed.Watch(ctx, w.Nodes[node], cluster.Watch{
		Namespace: w.Namespace, After: position,
		Skip: func(int64) { leave(errLeft) },
		Deliver: func(e history.WatchEvent) error {
			if e.Key != "" || e.Position > position {
				leave(errLeft)
			}
			return context.Cause(ctx)
		},
	})
	_, isTooOld := errors.AsType[*cluster.TooOldError](err)
	if isTooOld || errors.Is(context.Cause(ctx), errLeft) {
		return nil
	}
	w.failIfUnreadable(node, err)
	return fmt.Errorf(`an earlier position gets neither events nor "too old": %w`, cmp.Or(err, errSilent))
}
