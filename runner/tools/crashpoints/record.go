package crashpoints

import (
	"context"
	"slices"
	"time"

	"chaosctl/cluster/system"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/runner"
	"chaosctl/runner/load/application"
	"chaosctl/runner/tools/crashpoints/crashnode"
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
	crashnode.Recording
	Operations []timedOperation
}

// The later load has a share of the operations of the first one, but at least a few.
const (
	laterShare     = 4
	minLaterWrites = 10
)

func laterWrites(first int) int { return max(first/laterShare, min(first, minLaterWrites)) }

// firstWrites returns the most operations that the first load of a recording may need.
func (t Task) firstWrites(service system.Kind) int {
	switch {
	case t.For == 0:
		return t.Campaign.Writes
	case service.ReadsSingleKeys, t.isApplication():
		return max(t.Campaign.Writes, maxSingleKeyWrites)
	}
	return max(t.Campaign.Writes, maxWrites)
}

func (t Task) isApplication() bool { return t.Campaign.Workload == application.Workload }

// recorder makes a new recording.
type recorder struct {
	task    Task
	test    *crashnode.Test
	service system.Kind

	log             operationLog
	known, newestAt int // the number of operations, and the writes after which it last grew
}

func (r *recorder) record(ctx context.Context) (recording, error) {
	r.test.Observe(func(operation, file string) {
		now := r.test.Elapsed()
		r.log.note(operation, file, interval{now, now})
	})
	actionsEnded, stopActions := r.startActions(ctx)
	defer stopActions()
	least := r.task.Campaign.Writes
	first := crashnode.Load{Slow: least, Most: r.task.firstWrites(r.service), WantsMore: func(done int) bool {
		mayShowMore := r.test.Elapsed()-r.test.Ready < r.task.For && (!r.hasSeenEnough(done) || !wait.IsClosed(actionsEnded))
		return r.test.HasRoom(maxRecordedBytes) && (done < least || mayShowMore)
	}}
	if r.task.For > 0 {
		first.Slow = min(least, runner.DefaultWrites)
	}
	err := r.test.Record(ctx, first, func(done int) *crashnode.Load {
		stopActions()
		return &crashnode.Load{Slow: min(done, minLaterWrites), Most: laterWrites(done), WantsMore: func(int) bool {
			return r.test.HasRoom(maxRecordedBytes + maxRecordedBytes/laterShare)
		}}
	})
	return recording{r.test.Recording, r.log.after(len(r.test.History.Operations))}, err
}

// startActions runs the actions of the system beside a load that waits for rare operations. The function stop can be called again.
func (r *recorder) startActions(ctx context.Context) (_ <-chan struct{}, stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		if r.task.For > 0 {
			r.runActions(ctx)
		}
	}()
	return ended, func() {
		cancel()
		<-ended
	}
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
	for _, a := range slices.Repeat(r.service.Actions, actionRuns) {
		if a.MinNodes > 1 || !wait.Sleep(ctx, max(a.Interval, actionPause)) {
			continue
		}
		if began := r.test.Elapsed(); a.Run(ctx, r.test.ActionTarget()) == nil {
			r.log.note(actionKind, a.Name, interval{began, r.test.Elapsed()})
		}
	}
}
