package cycle_test

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"chaosctl/cluster"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/event"
	"chaosctl/runner/load"
	"chaosctl/test/support/fakelab"
)

func TestStatedRoutingMarksEveryRequest(t *testing.T) {
	t.Parallel()
	for _, isRouted := range []bool{false, true} {
		simulate(t, "kill with(workload=mixed)", func(t *testing.T, f *fixture) {
			f.System.Routed = isRouted
			h := f.run().h
			if h.Expectations.Routed != isRouted ||
				slices.ContainsFunc(h.Operations, func(op history.Operation) bool { return op.Routed != isRouted }) ||
				slices.ContainsFunc(h.Observations, func(o history.Observation) bool { return o.Routed != isRouted }) {
				t.Errorf("not everything has Routed %v", isRouted)
			}
		})
	}
}

func TestReportedNodeReplacesTheAskedOne(t *testing.T) {
	t.Parallel()
	simulate(t, "none", func(t *testing.T, f *fixture) {
		f.store.OnWrite = func(ctx context.Context, n *fakelab.Node, _ cluster.Write) *cluster.WriteResult {
			if n.Config().Index != 2 {
				load.AnsweredBy(ctx, 1)
			}
			return nil
		}
		f.store.OnList = func(ctx context.Context, _ *fakelab.Node, rows []cluster.Row) ([]cluster.Row, error) {
			load.AnsweredBy(ctx, 1)
			return rows, nil
		}
		o := f.run()
		if !o.h.Expectations.Routed || o.duration() > time.Second {
			t.Errorf("routed is %v after %v", o.h.Expectations.Routed, o.duration())
		}
		for _, op := range o.h.Operations {
			if op.Node == 0 || op.Routed != (op.Node == 2) {
				t.Fatalf("got %+v", op)
			}
		}
		for _, list := range o.h.Observations {
			if list.Routed != (list.Node != 1) {
				t.Fatalf("a list of node %d has Routed %v", list.Node, list.Routed)
			}
		}
	})
}

func TestReportOfAnUnknownNodeEndsTheCampaign(t *testing.T) {
	t.Parallel()
	simulate(t, "none", func(_ *testing.T, f *fixture) {
		f.store.OnWrite = func(ctx context.Context, _ *fakelab.Node, _ cluster.Write) *cluster.WriteResult {
			load.AnsweredBy(ctx, 3)
			return nil
		}
		f.run().wantStop(event.HarnessFailed, "from node 3, but the nodes are 0 to 2")
	})
}

func TestHistoryHasStallsAndUnstatedKeys(t *testing.T) {
	t.Parallel()
	simulate(t, "none", func(t *testing.T, f *fixture) {
		stalls := []history.Stall{{From: 1, Until: 9, Delay: 5}}
		f.WatchStalls = func(func() time.Duration) func() []history.Stall { return func() []history.Stall { return stalls } }
		f.System.Unstated, f.Settings.Guarantees.StaleReads = []string{"stale_reads", "routing"}, true
		if h := f.run().h; !slices.Equal(h.Stalls, stalls) || !slices.Equal(h.Unstated, []string{"routing"}) {
			t.Errorf("got %v and %q", h.Stalls, h.Unstated)
		}
	})
}

func TestCrashLinesHaveTheirTimes(t *testing.T) {
	t.Parallel()
	simulate(t, "kill(node=1)", func(t *testing.T, f *fixture) {
		f.on(event.StageStarted, func(e event.Event) {
			if e.Stage == history.LoadStage || e.Stage == history.RecoverStage {
				f.lab.Node(1).Print("panic: " + e.Stage)
			}
		})
		f.on(event.FaultInjected, func(event.Event) { f.lab.Node(1).Print(strings.Repeat("panic: fault\n", 50)) })
		h := f.run().h
		if len(h.CrashLines) != 7 {
			t.Fatalf("got %+v, want one line before the fault, five during it and one after it", h.CrashLines)
		}
		before, during, after := h.CrashLines[0], h.CrashLines[1], h.CrashLines[6]
		if before.Until == 0 || before.Until > h.FaultWindows[0].InjectStarted || during.From < before.Until ||
			during.Until > h.Restarts[0].Started || after.From < h.Restarts[0].Started || after.Until < after.From {
			t.Errorf("got %+v for %+v and %+v", h.CrashLines, h.FaultWindows, h.Restarts)
		}
	})
}

func TestLogAloneShowsNoFullDisk(t *testing.T) {
	t.Parallel()
	simulate(t, "kill", func(_ *testing.T, f *fixture) {
		f.on(event.FaultInjected, func(event.Event) { f.lab.Node(0).Print("inotify_add_watch: No space left on device") })
		f.run().want(metrics.Pass)
	})
}

func TestListsGetTheLimitsOfTheSystem(t *testing.T) {
	t.Parallel()
	for i := range 3 {
		simulate(t, "none", func(_ *testing.T, f *fixture) {
			*[]*time.Duration{&f.System.Defaults.RequestTimeout, &f.System.ReadTimeout, &f.Settings.MaxRecovery}[i] = 30 * time.Second
			f.store.OnList = func(ctx context.Context, _ *fakelab.Node, rows []cluster.Row) ([]cluster.Row, error) {
				return rows, sleep(ctx, 11*time.Second)
			}
			f.run().want(metrics.Pass)
		})
	}
}

func TestWarmUpDistinguishesSlowNodesFromReplicas(t *testing.T) {
	t.Parallel()
	failure, refusal := cluster.WriteResult{Code: http.StatusServiceUnavailable}, cluster.WriteResult{Outcome: cluster.Refused, Code: http.StatusForbidden}
	for name, test := range map[string]struct {
		node                  int
		result                cluster.WriteResult
		latency, lasts, limit time.Duration
		writers               int
	}{
		"one slow failure":   {2, failure, 1200 * time.Millisecond, time.Second, 2 * time.Second, 3},
		"one slow refusal":   {2, refusal, 1200 * time.Millisecond, time.Second, 2 * time.Second, 3},
		"timeouts":           {2, failure, 2 * time.Second, 15 * time.Second, 17 * time.Second, 3},
		"prompt failures":    {2, failure, 0, 2 * time.Second, 3 * time.Second, 3},
		"slow first node":    {0, failure, 0, 20 * time.Second, 21 * time.Second, 3},
		"first node refuses": {0, refusal, 0, time.Second / 2, time.Second, 3},
		"refusing replica":   {2, refusal, 0, time.Hour, 1200 * time.Millisecond, 2},
		"failing replica":    {2, failure, 0, time.Hour, 3200 * time.Millisecond, 2},
	} {
		simulate(t, "none", func(t *testing.T, f *fixture) {
			began := time.Now()
			f.Settings.ReadyTimeout = 30 * time.Second
			f.store.OnWrite = func(ctx context.Context, n *fakelab.Node, _ cluster.Write) *cluster.WriteResult {
				if n.Config().Index != test.node || time.Since(began) > test.lasts {
					return nil
				}
				_ = sleep(ctx, test.latency)
				return &test.result
			}
			if h := f.run().h; len(h.Writers) != test.writers || h.Stages[1].Ended > test.limit {
				t.Errorf("%s: the writers are %v after %v", name, h.Writers, h.Stages[1].Ended)
			}
		})
	}
}

func TestWorkloadFinishesWithoutLostNodes(t *testing.T) {
	t.Parallel()
	simulate(t, "lose_nodes(count=1)", func(t *testing.T, f *fixture) {
		var remaining []int
		create := f.Workload.New
		f.Workload.New = func(env load.Env) (load.Workload, error) {
			w, err := create(env)
			w.Finish = func(context.Context, func(load.Request) history.Operation) error {
				for _, n := range env.Remaining() {
					remaining = append(remaining, n.Index)
				}
				return nil
			}
			return w, err
		}
		if lost := f.run().h.FaultWindows[0].Nodes[0]; len(remaining) != 2 || slices.Contains(remaining, lost) {
			t.Errorf("nodes %v remain after the loss of node %d", remaining, lost)
		}
	})
}
