package runner

import (
	"bytes"
	"context"
	"encoding/json"
	"slices"
	"testing"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/cluster/system"
	"chaosctl/faults"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/runner/cycle"
	"chaosctl/runner/event"
	"chaosctl/runner/schedule"
	"chaosctl/runner/search"
	"chaosctl/runner/workload"
	"chaosctl/test/support/fakelab"
)

// A starved cycle starts a new cluster, which must be prepared for the faults of the cycles after it.
func TestEachCycleKnowsTheLaterSchedules(t *testing.T) {
	store := &fakelab.Store{Lab: fakelab.New()}
	p, err := NewPlan(
		Registry{
			Faults: faults.Builtin(), Systems: []system.Kind{store.Kind()}, Labs: []lab.Kind{store.Lab.Kind()},
			Workloads: each.Map(workload.All(), workload.Workload.Kind),
		},
		Campaign{
			ID: "x", Dir: t.TempDir(), Course: Course{Faults: []string{"kill"}, First: 1, Cycles: 3, For: time.Hour, Parallel: 1, Reuse: 3},
			Settings: cycle.Settings{
				Nodes: 3, Quorum: 2, Writes: 10, Concurrency: 1, Workload: "inserts", Threshold: 1, QuorumTimeout: time.Second, SettleTimeout: time.Minute,
			},
		})
	if err != nil {
		t.Fatal(err)
	}
	s := p.shard(0, 1).withGenerated("", []string{"none", "none", "none"})
	r := s.runnerOf(1)
	r.Server = p.open(r.Schedule)
	if r.Lab, err = p.Place.Open(t.Context(), p.Nodes); err != nil {
		t.Fatal(err)
	}
	r.WorkDir = s.workDir()
	r.LogDir = s.logDir
	isChecked := false
	r.Emit = func(e event.Event) {
		if e.Type == event.CycleFinished && e.Cycle == 2 {
			isChecked = len(e.Record.PrecededBy) == 1 && len(r.Later) == 1
		}
	}
	s.run(t.Context(), nil, r, nil)
	if err := r.Lab.Close(); err != nil || !isChecked {
		t.Errorf("the second cycle of a cluster does not know the third: %v", err)
	}
}

// The cycles before the one that a replay is about must leave the cluster as the search did.
func TestOnlyTheLastCycleOfAReplayWaitsForItsFaults(t *testing.T) {
	p := &Plan{Campaign: Campaign{Course: Course{Faults: []string{"none"}}}, Schedules: []schedule.Schedule{{}}}
	named := Shard{Fault: "none", First: 1, Last: 2, plan: p}
	searched := named.withGenerated("", []string{"none", "none"})
	repeated := named.withGenerated(metrics.ForTrial, []string{"none", "none"})
	got := []cycle.Policy{named.tryOf(2).Policy, searched.tryOf(2).Policy, repeated.tryOf(1).Policy, repeated.tryOf(2).Policy}
	if want := []cycle.Policy{{}, search.Policy(), search.Policy(), search.RepeatPolicy()}; !slices.Equal(got, want) {
		t.Errorf("policies %+v, want %+v", got, want)
	}
}

// A shard that returns an error has died, and its first cycle then gets a record that a resumed campaign keeps.
func TestShardStopsWhileItsLabOpens(t *testing.T) {
	store := &fakelab.Store{Lab: fakelab.New()}
	slow := store.Lab.Kind()
	slow.Open = func(ctx context.Context, _ int) (lab.Lab, error) {
		<-ctx.Done()
		return nil, &lab.UnavailableError{Err: ctx.Err()}
	}
	registry := Registry{
		Faults: faults.Builtin(), Systems: []system.Kind{store.Kind()}, Labs: []lab.Kind{slow},
		Workloads: each.Map(workload.All(), workload.Workload.Kind),
	}
	newPlan := func(c Campaign) (*Plan, error) { return NewPlan(registry, c) }
	p, err := newPlan(Campaign{
		ID: "x", Dir: t.TempDir(), Course: Course{Faults: []string{"kill"}, First: 1, Cycles: 1, Parallel: 1},
		Settings: cycle.Settings{
			Nodes: 3, Quorum: 2, Writes: 10, Concurrency: 1, Workload: "inserts", Threshold: 1, QuorumTimeout: time.Second, SettleTimeout: time.Minute,
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	var in, out bytes.Buffer
	if err := json.NewEncoder(&in).Encode(p.shard(0, 1)); err != nil {
		t.Fatal(err)
	}
	if err := ServeShards(newPlan, nil).Main(t.Context(), nil, &in, &out); err != nil { // the end of its input stops it
		t.Fatalf("the shard died: %v", err)
	}
	var e event.Event
	_, afterHeartbeat, _ := bytes.Cut(out.Bytes(), []byte("\n"))
	if err := json.Unmarshal(afterHeartbeat, &e); err != nil || e.StopReason == nil || e.StopReason.Code != event.Interrupted {
		t.Errorf("events: %s (%v), want one that reports the interruption", &out, err)
	}
}
