package cycle_test

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"chaosctl/cluster"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/event"
	"chaosctl/runner/search"
	"chaosctl/test/support/fakelab"
)

const (
	workerNode = 2
	jobTime    = 1500 * time.Millisecond // longer than any pause of a load
)

// jobQueue takes each write for a job, which one node does in the background.
type jobQueue struct {
	*fakelab.Store

	mu        sync.Mutex
	lastJob   time.Time
	worksFrom time.Time
}

// newJobQueue has a worker that stalls for some time after each pause of a node, unless it is killed.
func newJobQueue(f *fixture, stall time.Duration) *jobQueue {
	q := &jobQueue{Store: f.store}
	f.Server = q
	f.store.OnWrite = func(context.Context, *fakelab.Node, cluster.Write) *cluster.WriteResult {
		q.mu.Lock()
		defer q.mu.Unlock()
		q.lastJob = time.Now()
		return nil
	}
	f.on(event.FaultHealed, func(e event.Event) {
		if w := e.FaultWindow; !w.Killed {
			q.stall(stall)
		} else if slices.Contains(w.Nodes, workerNode) {
			q.stall(0)
		}
	})
	return q
}

func (q *jobQueue) stall(d time.Duration) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.worksFrom = time.Now().Add(d)
}

func (*jobQueue) Invariants() []history.Invariant {
	return []history.Invariant{{Name: "drains", Condition: ".waiting == 0", Eventually: true}}
}

func (q *jobQueue) Evaluate(context.Context, cluster.NodeConfig, string) history.Evaluation {
	q.mu.Lock()
	defer q.mu.Unlock()
	return history.Evaluation{Holds: q.lastJob.IsZero() || min(time.Since(q.lastJob), time.Since(q.worksFrom)) > jobTime}
}

func (*jobQueue) Excuse(time.Time) {}
func (*jobQueue) Remembered() int  { return 0 }
func (*jobQueue) Forget()          {}

func TestRestartHidesNoStuckWorker(t *testing.T) {
	for text, isSearch := range map[string]bool{
		"pause then at once kill(node=2,down=20ms) with(burst=4)":                 true,
		"pause then at once kill(node=0) then at once kill(node=2) with(burst=4)": true,
		"pause then at once after 6s kill(node=2,down=20ms) with(burst=4)":        false,
		"pause and after 7s kill(node=2)":                                         false,
		"pause then at once kill(node=2) with(load=7s)":                           false,
		"pause then kill(node=2)":                                                 false,
		"pause then pause then at once kill(node=2)":                              false,
	} {
		for stall, want := range map[time.Duration]metrics.Verdict{2 * time.Second: metrics.Pass, time.Hour: metrics.Fail} {
			t.Run(text+" "+stall.String(), func(t *testing.T) {
				simulate(t, text, func(_ *testing.T, f *fixture) {
					if isSearch {
						f.Policy = search.Policy()
					}
					newJobQueue(f, stall)
					f.run().want(want, "drains")
				})
			})
		}
	}
}

func TestWrittenScheduleKeepsItsTiming(t *testing.T) {
	for delay, want := range map[time.Duration]metrics.Verdict{time.Second: metrics.Pass, 5400 * time.Millisecond: metrics.Pass, 8 * time.Second: metrics.Fail} {
		simulate(t, "pause(for=500ms) and after "+delay.String()+" kill(node=2) with(load=9s)", func(t *testing.T, f *fixture) {
			newJobQueue(f, time.Hour)
			o := f.run()
			o.want(want, "drains")
			windows := o.h.FaultWindows
			if got := windows[1].InjectStarted - windows[0].InjectStarted; (got - delay).Abs() > 100*time.Millisecond {
				t.Errorf("the kill came after %v, want %v", got, delay)
			}
		})
	}
}

func TestFirstFaultWaitsForTheWorker(t *testing.T) {
	for start, want := range map[time.Duration]metrics.Verdict{7 * time.Second: metrics.Pass, time.Hour: metrics.Fail} {
		simulate(t, "kill(node=2)", func(t *testing.T, f *fixture) {
			newJobQueue(f, 0).stall(start)
			o := f.run()
			o.want(want, "drains")
			if at := o.h.FaultWindows[0].InjectStarted; at < 7*time.Second {
				t.Errorf("the fault began after %v", at)
			}
		})
	}
}

func TestSearchRestartsNoStuckServer(t *testing.T) {
	simulate(t, chainOf(1, "pause(node=1)", "kill(node=2,down=20ms)"), func(t *testing.T, f *fixture) {
		f.Policy = search.Policy()
		var isStuck atomic.Bool
		f.on(event.FaultInjected, func(e event.Event) { isStuck.Store(!e.FaultWindow.Killed) })
		f.store.OnWrite = func(_ context.Context, n *fakelab.Node, _ cluster.Write) *cluster.WriteResult {
			if isStuck.Load() && n.Config().Index == 2 {
				return &cluster.WriteResult{Code: 503}
			}
			return nil
		}
		o := f.run()
		o.want(metrics.Fail, metrics.RecoveryTimeCheck)
		if len(o.h.FaultWindows) != 1 {
			t.Errorf("%d faults began", len(o.h.FaultWindows))
		}
	})
}

func TestSearchWaitsOnlyForNodesThatLivedThroughAFault(t *testing.T) {
	simulate(t, chainOf(1, "kill(node=1,down=20ms)", "kill(node=1)", "pause", "kill(node=1)", "kill(node=2)"), func(t *testing.T, f *fixture) {
		f.Policy = search.Policy()
		newJobQueue(f, 0)
		o := f.run()
		o.want(metrics.Pass)
		for i, waits := range []bool{false, false, true, true} {
			if gap := o.h.FaultWindows[i+1].InjectStarted - o.h.FaultWindows[i].Healed; (gap > jobTime) != waits {
				t.Errorf("%v passed after fault %d", gap, i)
			}
		}
	})
}

func TestWorkerMayExitUntilItsDatabaseIsBack(t *testing.T) {
	for recovery, want := range map[time.Duration]metrics.Verdict{4900 * time.Millisecond: metrics.Pass, 8 * time.Second: metrics.Fail, time.Hour: metrics.Fail} {
		simulate(t, "kill(node=1,down=100ms)", func(_ *testing.T, f *fixture) {
			f.System.Roles = history.Roles{{Name: "db", Count: 2, Serves: true, HoldsData: true}, {Name: "worker", Count: 1, Restarts: true}}
			var worker *fakelab.Node
			var recovered time.Time
			exit := func() { worker.Exit(cluster.Exit{Status: "exit status 1"}) }
			f.lab.OnStart = func(_ context.Context, n *fakelab.Node) error {
				if n.Config().Index == workerNode {
					worker = n
					if time.Now().Before(recovered) {
						time.AfterFunc(200*time.Millisecond, exit)
					}
				}
				return nil
			}
			f.on(event.FaultInjected, func(event.Event) {
				recovered = time.Now().Add(recovery)
				exit()
			})
			f.run().want(want)
		})
	}
}

func TestLateExitHidesNoStuckWorker(t *testing.T) {
	for stall, want := range map[time.Duration]metrics.Verdict{time.Second: metrics.Pass, time.Hour: metrics.Fail} {
		simulate(t, "pause(node=1,for=200ms) with(load=12s)", func(_ *testing.T, f *fixture) {
			f.System.Roles = history.Roles{{Name: "db", Count: 2, Serves: true, HoldsData: true}, {Name: "worker", Count: 1, Restarts: true}}
			f.Settings.Quorum = 1 // the fake store would count the worker as a copy
			q := newJobQueue(f, stall)
			var firstStart sync.Once
			f.lab.OnStart = func(_ context.Context, n *fakelab.Node) error {
				if n.Config().Index == workerNode {
					q.stall(0)
					firstStart.Do(func() { time.AfterFunc(11*time.Second, func() { n.Exit(cluster.Exit{Status: "exit status 1"}) }) })
				}
				return nil
			}
			f.run().want(want, "drains")
		})
	}
}
