package cycle

import (
	"context"
	"slices"
	"time"

	"chaosctl/internal/input/faultexpr"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/metrics/profile"
	"chaosctl/runner/profiler"
)

// idleTime lets frequent timers fire, such as heartbeats.
const idleTime = 600 * time.Millisecond

// functionRecorder finds the functions of a node that only run for one kind of work, such as the load or a compaction. It leaves out those
// that also run while the service is idle or only being read.
type functionRecorder struct {
	rec      *recorder
	nodes    *nodeSet
	observer *observer

	coverage *profiler.Coverage // nil unless it records
	leader   int
	idleEnd  time.Duration
	workEnd  time.Duration
}

// begin starts to record, and then leaves the service idle for a while, to see which functions run without work.
func (f *functionRecorder) begin(ctx context.Context) {
	wait.Sleep(ctx, idleTime) // a node may still be storing the writes of the warm-up
	f.coverage = profiler.StartCoverage(ctx, f.nodes.all(), f.nodes.harness.Hooks)
	if !f.coverage.IsWatching {
		return
	}
	f.leader = f.nodes.askLeader(ctx)
	f.observer.read(ctx, history.DuringPoll, f.nodes.readable())
	wait.Sleep(ctx, idleTime)
	f.idleEnd = f.rec.elapsed()
}

// endWork marks the end of the work. Otherwise the functions that the liveness check reaches would count for the last action.
func (f *functionRecorder) endWork() { f.workEnd = f.rec.elapsed() }

// finish gives each function to the work during which it first ran on a node of its role.
func (f *functionRecorder) finish() (functions []profile.Function, gaps []string) {
	if f.coverage == nil {
		return nil, nil
	}
	entries, gaps := f.coverage.Stop()
	type key struct{ role, name string }
	isSeen := map[key]bool{}
	ranOnFollower := map[key]bool{}
	keyOf := func(e profiler.Entry) key { return key{f.rec.history.Roles.Of(e.Node).Name, e.Function} }
	for _, e := range entries {
		if e.Node != f.leader && f.workAt(e.At) == string(profile.Load) {
			ranOnFollower[keyOf(e)] = true
		}
	}
	for _, e := range entries {
		k := keyOf(e)
		work := f.workAt(e.At)
		if !isSeen[k] && work != "" && len(functions) < profile.MaxFunctions {
			needsLeader := work == string(profile.Load) && !ranOnFollower[k]
			functions = append(functions, profile.Function{Role: k.role, Work: work, Name: k.name, NeedsLeader: needsLeader})
		}
		isSeen[k] = true
	}
	return functions, gaps
}

// workAt returns a value of profile.Function.Work, or "" before and after the work.
func (f *functionRecorder) workAt(moment time.Time) string {
	at := moment.Sub(f.rec.started)
	if at < f.idleEnd || at > f.workEnd {
		return ""
	}
	for _, w := range slices.Backward(f.rec.history.FaultWindows) {
		if w.InjectStarted != history.Never && w.InjectStarted <= at {
			return faultexpr.Read(w.Fault).Kind
		}
	}
	return string(profile.Load)
}
