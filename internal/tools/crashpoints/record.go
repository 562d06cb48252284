package crashpoints

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"chaosctl/cluster/system"
	"chaosctl/internal/runner/cycle"
	"chaosctl/internal/sys/wait"
)

// Limits of a recording that waits for rare operations.
const (
	maxWrites          = 20_000
	maxSingleKeyWrites = 1000 // each crash point reads all keys one by one
	maxRecordedBytes   = 256 << 20
)

// A compaction often follows several rotations. So a recording ends early only after minWrites, and after patience times the writes
// that led to the newest operation.
const (
	minWrites = 2000
	patience  = 5
)

const (
	actionRuns  = 3
	actionPause = 200 * time.Millisecond
)

// recording has the operations that decide which flushes are checked.
type recording struct {
	cycle.Recording
	Operations []timedOperation
}

// plannedWrites returns the most operations that a new recording may need.
func (t Task) plannedWrites(service system.Kind) int {
	switch {
	case t.For == 0:
		return t.Campaign.Writes
	case service.ReadsSingleKeys:
		return max(t.Campaign.Writes, maxSingleKeyWrites)
	}
	return max(t.Campaign.Writes, maxWrites)
}

// recorder makes a new recording.
type recorder struct {
	task    Task
	test    *cycle.CrashTest
	actions []system.Action

	log             operationLog
	known, newestAt int // the number of operations, and the writes after which it last grew
}

func (r *recorder) record(ctx context.Context) (recording, error) {
	r.test.Observe(func(operation, file string) {
		now := r.test.Elapsed()
		r.log.note(operation, file, interval{now, now})
	})
	beside, stop := context.WithCancel(ctx)
	var tasks sync.WaitGroup
	actionsEnded := make(chan struct{})
	tasks.Go(func() {
		defer close(actionsEnded)
		if r.task.For > 0 {
			r.runActions(beside)
		}
	})
	err := r.test.Run(ctx, r.task.Campaign.Writes, func(done int) bool {
		return r.test.HasRoom(maxRecordedBytes) && r.test.Elapsed()-r.test.Ready < r.task.For &&
			(!r.hasSeenEnough(done) || !wait.IsClosed(actionsEnded))
	})
	stop()
	tasks.Wait()
	if _, hasGap := errors.AsType[*cycle.GapError](err); !hasGap { // the end would report it again
		err = errors.Join(err, r.test.EndRecording(ctx))
	}
	return recording{r.test.Recording, r.log.after(len(r.test.History.Operations))}, err
}

// hasSeenEnough needs a rare operation that has happened more often than the set-up of a service or the actions explain.
func (r *recorder) hasSeenEnough(writes int) bool {
	seen := r.log.after(writes)
	if len(seen) > r.known {
		r.known, r.newestAt = len(seen), writes
	}
	return writes >= max(minWrites, patience*r.newestAt) &&
		slices.ContainsFunc(seen, func(o timedOperation) bool { return o.IsRare && len(o.Times) > actionRuns })
}

func (r *recorder) runActions(ctx context.Context) {
	for _, a := range slices.Repeat(r.actions, actionRuns) {
		if a.MinNodes > 1 || !wait.Sleep(ctx, max(a.Interval, actionPause)) {
			continue
		}
		if began := r.test.Elapsed(); a.Run(ctx, r.test.ActionTarget()) == nil {
			r.log.note(actionKind, a.Name, interval{began, r.test.Elapsed()})
		}
	}
}
