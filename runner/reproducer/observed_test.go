package reproducer_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"chaosctl/faults"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/cycle"
	"chaosctl/runner/reproducer"
	"chaosctl/runner/schedule"
)

func settings() cycle.Settings {
	return cycle.Settings{Nodes: 3, Quorum: 2, Writes: 100, Concurrency: 8}
}

func hit(node int, seconds time.Duration) history.FaultWindow {
	return history.FaultWindow{Nodes: []int{node}, InjectStarted: seconds * time.Second, Effective: true}
}

// Node 2 leads, and the failure shows after 10 s.
func TestObserved(t *testing.T) {
	drawn := hit(2, 1)
	drawn.Drawn = map[string]string{"call": "rename", "file": "state"}
	heldAction := history.FaultWindow{Action: true, Nodes: []int{1}, InjectStarted: time.Second, Healed: 3 * time.Second}
	filled := history.FaultWindow{Nodes: []int{0}, InjectStarted: time.Second, Facts: map[string]int64{history.BytesFilled: 1}}
	restarted := history.FaultWindow{Restarted: true, Nodes: []int{1}, InjectStarted: time.Second, Healed: 2 * time.Second}
	for _, test := range []struct {
		planned string
		windows []history.FaultWindow
		want    string
	}{
		{"latency then kill(node=2) then pause", []history.FaultWindow{{}, hit(2, 2), hit(0, 11)}, "kill(node=primary)"},
		{"disk_full(node=0) then kill(node=0)", []history.FaultWindow{filled, hit(0, 2)}, "disk_full(node=0) then kill(node=0)"},
		{"disk_error(during=start) then pause", []history.FaultWindow{restarted, hit(1, 3)}, "kill(node=1,down=20ms) then pause(node=1)"},
		{"disk_error(during=start)", []history.FaultWindow{restarted}, "disk_error(node=peer,during=start)"},
		{"kill", []history.FaultWindow{hit(1, 1)}, "kill(node=peer)"},
		{"pause then kill", []history.FaultWindow{hit(1, 1), hit(1, 2)}, "pause(node=1) then kill(node=1)"},
		{"latency and kill", []history.FaultWindow{heldAction, hit(1, 2)}, "latency(nodes=1) and kill(node=1)"},
		{"crash_at", []history.FaultWindow{drawn}, "crash_at(node=primary,call=rename,file=state)"},
		{"crash_at(call=any,file=s*)", []history.FaultWindow{drawn}, `crash_at(node=primary,call=rename,file="s*")`},
		{"after 1s kill and after 2s pause", []history.FaultWindow{hit(0, 5), hit(1, 2)}, "after 2s pause(node=1) and after 5s kill(node=0)"},
		{"after 12s kill", []history.FaultWindow{hit(0, 12)}, "none with(load=12s)"},
	} {
		for i := range test.windows {
			test.windows[i].ID = cycle.WindowID(7, i)
		}
		failed := reproducer.Cycle{
			Record:  metrics.Record{Cycle: 7, Generated: true, FaultSpec: test.planned, FaultWindows: test.windows},
			Leaders: []history.LeaderReport{{Node: 2}}, SeenMS: 10_000,
		}
		planned, err := failed.Planned(faults.Builtin(), settings())
		if got := failed.Observed(faults.Builtin(), planned).Schedule().Brief(); err != nil || got != test.want {
			t.Errorf("%s: got %s, %v, want %s", test.planned, got, err, test.want)
		}
	}
}

func TestTaskHasTheSizeAndTheOtherSteps(t *testing.T) {
	s, err := schedule.Parse(faults.Builtin(), "crash_at(call=truncate,file=db/state.json) with(nodes=5,writes=10)")
	if err != nil {
		t.Fatal(err)
	}
	task, err := reproducer.NewCase(s, settings()).Task(faults.Builtin(), settings())
	if err != nil || task.Schedule != s.String() || !strings.Contains(strings.Join(slices.Concat(task.Substitutes...), " "), `call=rename,file="db/*state*"`) {
		t.Errorf("got %+v, %v", task, err)
	}
}
