package runner_test

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"chaosctl/metrics"
	"chaosctl/runner"
	"chaosctl/runner/cycle"
	"chaosctl/runner/event"
	"chaosctl/runner/schedule"
)

// campaign returns a valid campaign.
func campaign(t *testing.T, change func(*runner.Campaign)) runner.Campaign {
	t.Helper()
	c := runner.Campaign{
		ID: "test", Binary: "/bin/true",
		Course: runner.Course{Faults: []string{"kill_primary_mid_write"}, First: 1, Cycles: 4, Parallel: 1},
		Settings: cycle.Settings{
			Nodes: 3, Quorum: 2, Writes: 100, Concurrency: 8, Seed: 0x5f3a,
			QuorumTimeout: runner.DefaultQuorumTimeout, SettleTimeout: runner.DefaultSettleTimeout,
			Threshold: runner.DefaultThreshold,
		},
		Dir: t.TempDir(),
	}
	if change != nil {
		change(&c)
	}
	return c
}

func validate(c runner.Campaign) error {
	_, err := runner.NewPlan(registry(), c)
	return err
}

func run(ctx context.Context, c runner.Campaign, o runner.Options) (runner.Result, error) {
	p, err := runner.NewPlan(registry(), c)
	if err != nil {
		return runner.Result{}, err
	}
	return runner.Run(ctx, p, o)
}

// specOf returns a schedule with all its parameters, as records have it.
func specOf(text string) string {
	s, err := schedule.Parse(registry().Faults, text)
	if err != nil {
		panic(err)
	}
	return s.String()
}

// fakeLauncher runs script instead of each shard.
type fakeLauncher struct {
	script func(ctx context.Context, s runner.Shard, stop <-chan struct{}, emit func(event.Event))

	mu       sync.Mutex // guards the fields below
	launched []string
	err      error
}

func (l *fakeLauncher) Launch(ctx context.Context, s runner.Shard, stop <-chan struct{}) (<-chan event.Event, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.launched = append(l.launched, fmt.Sprintf("%s %d-%d", s.Fault, s.First, s.Last))
	if l.err != nil {
		return nil, l.err
	}
	events := make(chan event.Event)
	go func() {
		defer close(events)
		l.script(ctx, s, stop, func(e event.Event) { events <- e })
	}()
	return events, nil
}

func recordSeq(records []metrics.Record) iter.Seq2[metrics.Record, error] {
	return func(yield func(metrics.Record, error) bool) {
		for _, r := range records {
			if !yield(r, nil) {
				return
			}
		}
	}
}

// record returns the last event of a cycle.
func record(s runner.Shard, cycle int, v metrics.Verdict) event.Event {
	return event.Event{Type: event.CycleFinished, Cycle: cycle, Record: &metrics.Record{Cycle: cycle, Fault: s.Fault, OK: 1, Verdict: v}}
}

// passAll is a script in which every cycle passes.
func passAll(_ context.Context, s runner.Shard, _ <-chan struct{}, emit func(event.Event)) {
	for cycle := s.First; cycle <= s.Last; cycle++ {
		emit(record(s, cycle, metrics.Pass))
	}
}

// recorder consumes events. It keeps one line per record, or fails with err.
type recorder struct {
	lines []string
	err   error
}

func (r *recorder) handle(e event.Event) error {
	if e.Type != event.CycleFinished {
		return nil
	}
	if r.err != nil {
		return r.err
	}
	r.lines = append(r.lines, fmt.Sprintf("%s %d %v", e.Record.Fault, e.Record.Cycle, e.Record.Verdict))
	return nil
}

func TestRunSplitsCyclesIntoShards(t *testing.T) {
	for _, test := range []struct {
		cycles, parallel int
		want             []string
	}{
		{4, 1, []string{"pause 1-4"}},
		{5, 2, []string{"pause 1-3", "pause 4-5"}},
		{2, 4, []string{"pause 1-1", "pause 2-2"}},
		{120, 1, []string{"pause 1-50", "pause 51-100", "pause 101-120"}},
	} {
		launcher, records := &fakeLauncher{script: passAll}, &recorder{}
		c := campaign(t, func(c *runner.Campaign) {
			c.Faults, c.Cycles, c.Parallel = []string{"pause"}, test.cycles, test.parallel
		})
		result, err := run(t.Context(), c, runner.Options{Launcher: launcher, Handle: records.handle})
		if err != nil || result.StopReason != nil {
			t.Fatalf("run: %v, stopped %+v", err, result.StopReason)
		}
		slices.Sort(launcher.launched)
		slices.Sort(test.want)
		if d := cmp.Diff(test.want, launcher.launched); d != "" {
			t.Errorf("%d cycles, %d at a time (-want +got):\n%s", test.cycles, test.parallel, d)
		}
		if len(records.lines) != test.cycles {
			t.Errorf("%d lines for %d cycles", len(records.lines), test.cycles)
		}
	}
}

// The cycle in which a shard dies gets a record. A new shard runs the remaining cycles.
func TestRunReplacesDeadShard(t *testing.T) {
	launcher, records := &fakeLauncher{}, &recorder{}
	launcher.script = func(ctx context.Context, s runner.Shard, _ <-chan struct{}, emit func(event.Event)) {
		if s.First > 1 {
			passAll(ctx, s, nil, emit)
			return
		}
		emit(record(s, 1, metrics.Pass))
		emit(event.Event{Type: event.StageStarted, Stage: "load", Cycle: 2})
		emit(event.Event{Type: event.ShardDied, Error: "the shard died: signal: killed"})
	}
	result, err := run(t.Context(), campaign(t, nil), runner.Options{Launcher: launcher, Handle: records.handle})
	if err != nil {
		t.Fatal(err)
	}
	want := []string{
		"kill_primary_mid_write 1 pass", "kill_primary_mid_write 2 error",
		"kill_primary_mid_write 3 pass", "kill_primary_mid_write 4 pass",
	}
	if d := cmp.Diff(want, records.lines); d != "" {
		t.Errorf("lines (-want +got):\n%s", d)
	}
	if d := cmp.Diff([]string{"kill_primary_mid_write 1-4", "kill_primary_mid_write 3-4"}, launcher.launched); d != "" {
		t.Errorf("launched (-want +got):\n%s", d)
	}
	if result.Summary.Verdict != metrics.Error {
		t.Errorf("verdict %v, want error", result.Summary.Verdict)
	}
}

// A shard that ends before its last cycle without giving a reason counts as dead.
func TestRunReplacesShardThatEndsEarly(t *testing.T) {
	launcher, records := &fakeLauncher{}, &recorder{}
	launcher.script = func(context.Context, runner.Shard, <-chan struct{}, func(event.Event)) {}
	if _, err := run(t.Context(), campaign(t, nil), runner.Options{Launcher: launcher, Handle: records.handle}); err != nil {
		t.Fatal(err)
	}
	if len(records.lines) != 4 || len(launcher.launched) != 4 {
		t.Errorf("%d lines, %d shards, want 4 of each", len(records.lines), len(launcher.launched))
	}
}

func TestRunStopsWithItsShard(t *testing.T) {
	launcher, records := &fakeLauncher{}, &recorder{}
	launcher.script = func(_ context.Context, s runner.Shard, _ <-chan struct{}, emit func(event.Event)) {
		emit(record(s, s.First, metrics.Inconclusive))
		emit(event.Event{Type: event.ShardStopped, StopReason: &event.StopReason{Code: event.WriteRefused, Message: "no"}})
	}
	c := campaign(t, func(c *runner.Campaign) { c.Faults = []string{"pause", "partition"} })
	result, err := run(t.Context(), c, runner.Options{Launcher: launcher, Handle: records.handle})
	if err != nil {
		t.Fatal(err)
	}
	if result.StopReason == nil || result.StopReason.Code != event.WriteRefused {
		t.Errorf("stopped: %+v", result.StopReason)
	}
	if len(launcher.launched) > 2 || result.Summary.Verdict != metrics.Inconclusive {
		t.Errorf("launched %v, verdict %v", launcher.launched, result.Summary.Verdict)
	}
}

func TestRunInterrupted(t *testing.T) {
	stop := make(chan struct{})
	launcher, records := &fakeLauncher{}, &recorder{}
	launcher.script = func(_ context.Context, s runner.Shard, stopShard <-chan struct{}, emit func(event.Event)) {
		emit(record(s, 1, metrics.Pass))
		close(stop)
		<-stopShard
		emit(event.Event{Type: event.CycleFinished, Cycle: 2, Record: &metrics.Record{Cycle: 2, Fault: s.Fault, Interrupted: true}})
		emit(event.Event{Type: event.ShardStopped, StopReason: &event.StopReason{Code: event.Interrupted}})
	}
	result, err := run(t.Context(), campaign(t, nil), runner.Options{Launcher: launcher, Handle: records.handle, Stop: stop})
	if err != nil {
		t.Fatal(err)
	}
	if result.StopReason == nil || result.StopReason.Code != event.Interrupted || result.Summary.Verdict == metrics.Pass {
		t.Errorf("stopped %+v, verdict %v", result.StopReason, result.Summary.Verdict)
	}
	if len(records.lines) != 2 {
		t.Errorf("lines: %v", records.lines)
	}
}

func TestRunWithCanceledContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	launcher := &fakeLauncher{}
	launcher.script = func(ctx context.Context, _ runner.Shard, _ <-chan struct{}, _ func(event.Event)) {
		cancel()
		<-ctx.Done()
	}
	if _, err := run(ctx, campaign(t, nil), runner.Options{Launcher: launcher, Handle: (&recorder{}).handle}); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want %v", err, context.Canceled)
	}
}

func TestRunFailsFast(t *testing.T) {
	launcher, records := &fakeLauncher{}, &recorder{}
	launcher.script = func(_ context.Context, s runner.Shard, stop <-chan struct{}, emit func(event.Event)) {
		emit(record(s, 1, metrics.Fail))
		<-stop
		emit(event.Event{Type: event.ShardStopped, StopReason: &event.StopReason{Code: event.Interrupted}})
	}
	c := campaign(t, func(c *runner.Campaign) { c.FailFast = true })
	result, err := run(t.Context(), c, runner.Options{Launcher: launcher, Handle: records.handle})
	if err != nil {
		t.Fatal(err)
	}
	if result.StopReason == nil || result.StopReason.Code != event.FailedFast || result.Summary.Verdict != metrics.Fail {
		t.Errorf("stopped %+v, verdict %v", result.StopReason, result.Summary.Verdict)
	}
}

func TestRunReturnsHandlerError(t *testing.T) {
	full := errors.New("no space left")
	launcher := &fakeLauncher{script: passAll}
	_, err := run(t.Context(), campaign(t, nil), runner.Options{Launcher: launcher, Handle: (&recorder{err: full}).handle})
	if !errors.Is(err, full) {
		t.Errorf("got %v, want %v", err, full)
	}
}

func TestRunReturnsLauncherError(t *testing.T) {
	refused := errors.New("fork refused")
	launcher := &fakeLauncher{script: passAll, err: refused}
	if _, err := run(t.Context(), campaign(t, nil), runner.Options{Launcher: launcher, Handle: (&recorder{}).handle}); !errors.Is(err, refused) {
		t.Errorf("got %v, want %v", err, refused)
	}
}

// An unproven heal replaces every earlier reason to stop.
func TestRunReportsUnprovenHeal(t *testing.T) {
	launcher, records := &fakeLauncher{}, &recorder{}
	launcher.script = func(_ context.Context, s runner.Shard, stop <-chan struct{}, emit func(event.Event)) {
		if s.First > 1 {
			<-stop
			emit(event.Event{Type: event.ShardStopped, StopReason: &event.StopReason{Code: event.HealUnproven}})
			return
		}
		emit(event.Event{Type: event.ShardStopped, StopReason: &event.StopReason{Code: event.NotReady}})
	}
	c := campaign(t, func(c *runner.Campaign) { c.Parallel = 2 })
	result, err := run(t.Context(), c, runner.Options{Launcher: launcher, Handle: records.handle})
	if err != nil {
		t.Fatal(err)
	}
	if len(launcher.launched) == 2 && result.StopReason.Code != event.HealUnproven {
		t.Errorf("stopped: %+v", result.StopReason)
	}
}

func TestRunInterruptedWhileSeedingLoss(t *testing.T) {
	stop := make(chan struct{})
	launcher := &fakeLauncher{script: func(_ context.Context, s runner.Shard, stopShard <-chan struct{}, emit func(event.Event)) {
		if s.SeedLoss {
			close(stop)
			<-stopShard
			return
		}
		<-stopShard
		emit(event.Event{Type: event.ShardStopped, StopReason: &event.StopReason{Code: event.Interrupted}})
	}}
	c := campaign(t, func(c *runner.Campaign) { c.SeedLoss = true })
	result, err := run(t.Context(), c, runner.Options{Launcher: launcher, Handle: (&recorder{}).handle, Stop: stop})
	if err != nil {
		t.Fatal(err)
	}
	if result.StopReason == nil || result.StopReason.Code != event.Interrupted || result.Summary.Verdict == metrics.Pass {
		t.Errorf("stopped %+v, verdict %v", result.StopReason, result.Summary.Verdict)
	}
}

// A cluster that does not start ends a campaign only if no other cluster has worked.
func TestRunContinuesAfterOneClusterFailsToStart(t *testing.T) {
	launcher, records := &fakeLauncher{}, &recorder{}
	launcher.script = func(ctx context.Context, s runner.Shard, _ <-chan struct{}, emit func(event.Event)) {
		if s.First == 3 {
			emit(record(s, 3, metrics.Error))
			emit(event.Event{Type: event.ShardStopped, StopReason: &event.StopReason{Code: event.NotReady, Message: "slow"}})
			return
		}
		emit(event.Event{Type: event.StageStarted, Stage: "load", Cycle: s.First})
		passAll(ctx, s, nil, emit)
	}
	c := campaign(t, func(c *runner.Campaign) { c.Cycles, c.Parallel = 4, 1 })
	finished := []metrics.Record{{Cycle: 2, FaultSpec: specOf(c.Faults[0]), Verdict: metrics.Pass}}
	result, err := run(t.Context(), c, runner.Options{Launcher: launcher, Handle: records.handle, Finished: recordSeq(finished)})
	if err != nil || result.StopReason != nil {
		t.Fatalf("err %v, stopped %+v", err, result.StopReason)
	}
	want := []string{"kill_primary_mid_write 1 pass", "kill_primary_mid_write 3 error", "kill_primary_mid_write 4 pass"}
	if d := cmp.Diff(want, records.lines); d != "" {
		t.Errorf("records (-want +got):\n%s", d)
	}
}

// A second Ctrl-C kills the shards. Their cycles must count as interrupted, so that a resumed
// campaign runs them again.
func TestKilledRunMarksCyclesAsInterrupted(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	launcher := &fakeLauncher{}
	launcher.script = func(ctx context.Context, s runner.Shard, _ <-chan struct{}, emit func(event.Event)) {
		emit(record(s, 1, metrics.Pass))
		cancel()
		<-ctx.Done()
		emit(event.Event{Type: event.ShardDied, Error: "signal: killed"})
	}
	interrupted := map[int]bool{}
	_, err := run(ctx, campaign(t, nil), runner.Options{Launcher: launcher, Handle: func(e event.Event) error {
		if e.Type == event.CycleFinished {
			interrupted[e.Cycle] = e.Record.Interrupted
		}
		return nil
	}})
	if !errors.Is(err, context.Canceled) {
		t.Errorf("err %v, want %v", err, context.Canceled)
	}
	if d := cmp.Diff(map[int]bool{1: false, 2: true}, interrupted); d != "" {
		t.Errorf("interrupted cycles (-want +got):\n%s", d)
	}
}

// With --fail-fast, cycles that the failure of another cycle interrupted get no record.
func TestRunFailFastDropsInterruptedCycles(t *testing.T) {
	launcher, records := &fakeLauncher{}, &recorder{}
	launcher.script = func(_ context.Context, s runner.Shard, stop <-chan struct{}, emit func(event.Event)) {
		if s.First == 1 {
			emit(record(s, 1, metrics.Fail))
			return
		}
		<-stop
		interrupted := record(s, s.First, metrics.Inconclusive)
		interrupted.Record.Interrupted = true
		emit(interrupted)
	}
	c := campaign(t, func(c *runner.Campaign) { c.FailFast, c.Cycles, c.Parallel = true, 2, 2 })
	result, err := run(t.Context(), c, runner.Options{Launcher: launcher, Handle: records.handle})
	if err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff([]string{"kill_primary_mid_write 1 fail"}, records.lines); d != "" {
		t.Errorf("records (-want +got):\n%s", d)
	}
	for _, reason := range result.Summary.Reasons {
		if strings.Contains(reason, "inconclusive") {
			t.Errorf("reason %q", reason)
		}
	}
}

// A campaign may have a million cycles, so that it must not keep their records.
func TestRunMemory(t *testing.T) {
	const cycles = 20_000
	launcher := &fakeLauncher{script: func(_ context.Context, s runner.Shard, _ <-chan struct{}, emit func(event.Event)) {
		for cycle := s.First; cycle <= s.Last; cycle++ {
			e := record(s, cycle, metrics.Pass)
			e.Record.Decisions = []string{strings.Repeat("d", 1000)}
			emit(e)
		}
	}}
	var before, after runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	finished := 0
	handle := func(e event.Event) error {
		if e.Type == event.CycleFinished {
			finished++
		}
		if finished == cycles && after.HeapAlloc == 0 {
			runtime.GC()
			runtime.ReadMemStats(&after)
		}
		return nil
	}
	c := campaign(t, func(c *runner.Campaign) { c.Cycles = cycles })
	if _, err := run(t.Context(), c, runner.Options{Launcher: launcher, Handle: handle}); err != nil {
		t.Fatal(err)
	}
	if perCycle := (int64(after.HeapAlloc) - int64(before.HeapAlloc)) / cycles; finished != cycles || perCycle > 500 {
		t.Errorf("after %d cycles the campaign keeps %d bytes per cycle", finished, perCycle)
	}
}
