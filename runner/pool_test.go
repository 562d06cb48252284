package runner

import (
	"context"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/metrics"
	"chaosctl/runner/event"
	"chaosctl/runner/schedule"
)

func poolPlan(t *testing.T, cycles int) *Plan {
	t.Helper()
	p := &Plan{Campaign: Campaign{ID: "test", Course: Course{Faults: []string{"pause", "kill"}, First: 1, Cycles: cycles, Parallel: 1}, Dir: t.TempDir()}}
	for _, name := range p.Faults {
		p.Schedules = append(p.Schedules, schedule.Schedule{Name: name, Rounds: []schedule.Round{{Faults: []fault.Fault{{Text: name}}}}})
	}
	return p
}

func poolResult(spec string, cycle int, verdict metrics.Verdict) event.Event {
	return event.Event{Type: event.CycleFinished, Cycle: cycle, Record: &metrics.Record{Campaign: "test", Fault: spec, FaultSpec: spec, Cycle: cycle, Verdict: verdict}}
}

// fakePool answers each cycle with the verdicts that a test has chosen, or with one pass.
type fakePool struct {
	slots    int
	verdicts map[cycleID][]metrics.Verdict
	late     []event.Event
}

func (p *fakePool) Capacity() (slots, backlog int) { return p.slots, 2 * p.slots }
func (p *fakePool) Changed() <-chan struct{}       { return nil }

func (p *fakePool) Late() (late []event.Event) {
	late, p.late = p.late, nil
	return late
}

func (p *fakePool) Launch(_ context.Context, s Shard, _ <-chan struct{}) (<-chan event.Event, error) {
	events := make(chan event.Event, 100)
	defer close(events)
	for number := s.First; number <= s.Last; number++ {
		verdicts, ok := p.verdicts[cycleID{s.Fault, number}]
		if !ok {
			verdicts = []metrics.Verdict{metrics.Pass}
		}
		for _, v := range verdicts {
			events <- poolResult(s.Fault, number, v)
		}
	}
	return events, nil
}

func runInPool(t *testing.T, p *Plan, pool *fakePool) (map[cycleID]metrics.Verdict, metrics.Summary) {
	t.Helper()
	var mu sync.Mutex
	stored := map[cycleID]metrics.Record{}
	result, err := Run(t.Context(), p, Options{
		Launcher: pool,
		Handle: func(e event.Event) error {
			mu.Lock()
			defer mu.Unlock()
			if _, exists := stored[idOf(*e.Record)]; exists != (e.Type == event.CycleRevised) {
				t.Errorf("%s for %v, which has a record: %v", e.Type, idOf(*e.Record), exists)
			}
			stored[idOf(*e.Record)] = *e.Record
			return nil
		},
		Stored: func(yield func(metrics.Record, error) bool) {
			for r := range maps.Values(stored) {
				yield(r, nil)
			}
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	verdicts := map[cycleID]metrics.Verdict{}
	for id, r := range stored {
		verdicts[id] = r.Verdict
	}
	return verdicts, result.Summary
}

func TestOfTwoResultsAFailWins(t *testing.T) {
	t.Parallel()
	pass, fail := metrics.Pass, metrics.Fail
	interrupted, foreign := poolResult("kill", 8, metrics.Inconclusive), poolResult("kill", 7, fail)
	interrupted.Record.Interrupted, foreign.Record.Campaign = true, "other"
	verdicts, summary := runInPool(t, poolPlan(t, 20), &fakePool{
		slots: 2,
		verdicts: map[cycleID][]metrics.Verdict{
			{"pause", 2}: {pass, fail}, {"pause", 3}: {fail, pass}, {"pause", 4}: {pass, pass}, {"kill", 2}: {fail, fail}, {"kill", 3}: {pass, metrics.Inconclusive},
		},
		late: []event.Event{poolResult("kill", 9, fail), poolResult("kill", 21, fail), poolResult("other", 1, fail), interrupted, foreign},
	})
	failed := []cycleID{{"pause", 2}, {"pause", 3}, {"kill", 2}, {"kill", 9}}
	for id, v := range verdicts {
		if want := map[bool]metrics.Verdict{true: fail, false: pass}[slices.Contains(failed, id)]; v != want {
			t.Errorf("%v: %s, want %s", id, v, want)
		}
	}
	if len(verdicts) != 40 || len(summary.Faults) != 2 || summary.Verdict != fail {
		t.Fatalf("%d records of %d faults, verdict %s", len(verdicts), len(summary.Faults), summary.Verdict)
	}
	for _, f := range summary.Faults {
		if f.Cycles.Fail != 2 || f.Cycles.Pass != 18 {
			t.Errorf("%s: %+v, want 2 failed and 18 passed cycles", f.FaultSpec, f.Cycles)
		}
	}
}

func TestAGapIsInconclusive(t *testing.T) {
	t.Parallel()
	verdicts, summary := runInPool(t, poolPlan(t, 20), &fakePool{slots: 1, verdicts: map[cycleID][]metrics.Verdict{{"pause", 2}: nil}})
	if len(verdicts) != 39 || summary.Verdict != metrics.Inconclusive {
		t.Errorf("%d records and the verdict %s", len(verdicts), summary.Verdict)
	}
}

func TestPoolShardsCoverEachCycleOnce(t *testing.T) {
	t.Parallel()
	for _, test := range []struct{ slots, reuse, first, last int }{{0, 1, 1, 1}, {4, 1, 10, 1}, {100, 1, 1, 1}, {2, 20, 20, 1}} {
		p := poolPlan(t, 100)
		p.Reuse = test.reuse
		seen := map[cycleID]bool{{"pause", 50}: true, {"kill", 1}: true}
		source := newPoolSource(p, &fakePool{slots: test.slots})
		source.finished = maps.Clone(seen)
		var sizes []int
		for s := source.next(); s != nil; s = source.next() {
			sizes = append(sizes, s.Last-s.First+1)
			for number := s.First; number <= s.Last; number++ {
				if seen[cycleID{s.Fault, number}] || number > 100 {
					t.Fatalf("%+v: cycle %d of %s must not run", test, number, s.Fault)
				}
				seen[cycleID{s.Fault, number}] = true
			}
		}
		if len(seen) != 200 || sizes[0] != test.first || sizes[len(sizes)-1] != test.last {
			t.Errorf("%+v: %d cycles in shards of %v", test, len(seen), sizes)
		}
	}
}

func TestTimeOfWorkersCountsOnce(t *testing.T) {
	t.Parallel()
	var spent timeSpent
	for _, second := range []int64{100, 1, 0, 1} {
		spent.add(metrics.Record{Host: "a", StartedAt: time.Unix(second, 0), DurationMS: 2000})
	}
	spent.add(metrics.Record{DurationMS: 4000})
	if got := spent.total(4); got != 6*time.Second {
		t.Errorf("%v, want 6s", got)
	}
}

func TestPathsOfAWorker(t *testing.T) {
	t.Parallel()
	c := Campaign{Binary: "/a/server", Selection: Selection{Folder: "/a"}, FaultFiles: []FaultFile{{Folder: "/a/b"}}, Plugins: []Plugin{{Path: "/a/p"}, {Path: "/c/p"}}}
	moved := c.withPaths(map[string]string{"/a/server": "/1/server", "/a": "/2", "/a/b": "/3"})
	got := []string{moved.Binary, moved.Folder, moved.FaultFiles[0].Folder, moved.Plugins[0].Path, moved.Plugins[1].Path, c.Plugins[0].Path}
	if want := []string{"/1/server", "/2", "/3", "/2/p", "/c/p", "/a/p"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestLogsOfAWorkerStayInTheirFolder(t *testing.T) {
	t.Parallel()
	s := Shard{Dir: t.TempDir(), Label: "kill"}
	if err := WriteLogs(s.Dir, "../kill", 3, map[string][]byte{"../../node0.log": []byte("text")}); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join(s.Dir, "logs", "kill-c3", "node0.log")); err != nil {
		t.Error(err)
	}
	if logs, err := s.ReadLogs(3, false); err != nil || len(logs) != 1 || string(logs["node0.log"]) != "text" {
		t.Errorf("%q, %v", logs, err)
	}
}
