package cycle_test

import (
	"context"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/network/throttle"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/event"
	"chaosctl/runner/load"
	"chaosctl/test/support/fakelab"
)

func (o outcome) wantOutage(words ...string) {
	o.t.Helper()
	o.want(metrics.Fail, metrics.RecoveryTimeCheck)
	for _, word := range words {
		if reason := o.finding(metrics.RecoveryTimeCheck).Reason; !strings.Contains(reason, word) {
			o.t.Errorf("the reason %q lacks %q", reason, word)
		}
	}
}

// sinceRecovery returns the time since killed nodes have returned, or false before that.
func (f *fixture) sinceRecovery() func() (time.Duration, bool) {
	var began atomic.Pointer[time.Time]
	f.on(event.StageStarted, func(e event.Event) {
		if e.Stage == history.RecoverStage {
			began.Store(new(time.Now()))
		}
	})
	return func() (time.Duration, bool) {
		if at := began.Load(); at != nil {
			return time.Since(*at), true
		}
		return 0, false
	}
}

func TestAnOutageDuringAFault(t *testing.T) {
	for _, test := range []struct {
		schedule            string
		hasLeader, isManual bool
		want                metrics.Verdict
	}{
		{schedule: "pause(node=2,for=8s)", want: metrics.Fail},
		{schedule: "pause(node=2,for=4s)", want: metrics.Pass},
		{schedule: "pause(node=2,for=8s)", isManual: true, want: metrics.Pass},
		{schedule: "partition(nodes=0+1,for=8s)", want: metrics.Fail},
		{schedule: "partition(nodes=2,peers=1,for=8s)", want: metrics.Pass},
		{schedule: "partition(nodes=2,direction=in,for=8s)", want: metrics.Pass},
		{schedule: "partition(nodes=2,direction=in,for=8s)", hasLeader: true, want: metrics.Fail},
	} {
		t.Run(test.schedule, func(t *testing.T) {
			simulate(t, test.schedule, func(t *testing.T, f *fixture) {
				var isActive atomic.Bool
				f.on(event.FaultInjected, func(event.Event) { isActive.Store(true) })
				f.on(event.FaultHealed, func(event.Event) { isActive.Store(false) })
				f.store.HasLeader = test.hasLeader
				f.Settings.Guarantees.ManualFailover = test.isManual
				f.Server = brokenDeletes{f.store, isActive.Load}
				if got := f.run().finding(metrics.RecoveryTimeCheck); got.Verdict != test.want {
					t.Errorf("%+v: got %+v", test, got)
				}
			})
		})
	}
}

type brokenDeletes struct {
	*fakelab.Store
	isBroken func() bool
}

func (b brokenDeletes) Delete(ctx context.Context, n cluster.NodeConfig, d cluster.Deletion) cluster.WriteResult {
	if b.isBroken() {
		return cluster.WriteResult{Code: 500, Body: "unknown message"}
	}
	return b.Store.Delete(ctx, n, d)
}

// describedDeletes claims to offer its broken operation.
type describedDeletes struct{ brokenDeletes }

func (describedDeletes) Facts() cluster.Facts { return cluster.Facts{IsDescribed: true} }

func TestAnOperationThatNeverWorks(t *testing.T) {
	for isDescribed, want := range map[bool]metrics.Verdict{false: metrics.Pass, true: metrics.Inconclusive} {
		simulate(t, "kill(node=1)", func(t *testing.T, f *fixture) {
			broken := brokenDeletes{f.store, func() bool { return true }}
			f.Server = broken
			if isDescribed {
				f.Server = describedDeletes{broken}
			}
			s := metrics.Summarize(metrics.CampaignInfo{Planned: 1}, []metrics.Record{f.run().Record})
			if s.Verdict != want {
				t.Errorf("described %v: the campaign is %v, want %v: %q", isDescribed, s.Verdict, want, s.Reasons)
			}
		})
	}
}

func TestTheLimitSeparatesRecoveries(t *testing.T) {
	for _, hangs := range []bool{false, true} {
		for outage, want := range map[time.Duration]metrics.Verdict{4900 * time.Millisecond: metrics.Pass, 5500 * time.Millisecond: metrics.Fail} {
			simulate(t, "kill(node=1)", func(_ *testing.T, f *fixture) {
				since := f.sinceRecovery()
				f.store.OnWrite = func(ctx context.Context, _ *fakelab.Node, _ cluster.Write) *cluster.WriteResult {
					if took, ok := since(); !ok || took >= outage {
						return nil
					}
					if hangs {
						<-ctx.Done()
					}
					return &cluster.WriteResult{Code: 503}
				}
				f.run().want(want, metrics.RecoveryTimeCheck)
			})
		}
	}
}

func TestSlowRequestsDoNotAddUpToAnOutage(t *testing.T) {
	simulate(t, "kill(node=1)", func(_ *testing.T, f *fixture) {
		restarted := f.hasRestarted()
		f.store.OnWrite = func(ctx context.Context, _ *fakelab.Node, _ cluster.Write) *cluster.WriteResult {
			if restarted.Load() {
				sleep(ctx, 3*time.Second)
			}
			return nil
		}
		f.run().want(metrics.Pass)
	})
}

func TestRateLimits(t *testing.T) {
	for name, test := range map[string]struct {
		refill     time.Duration
		status     int
		retryAfter string
		want       metrics.Verdict
	}{
		"one a second":         {time.Second, 429, "", metrics.Pass},
		"a plain refusal":      {time.Second, 400, "", metrics.Pass},
		"a long Retry-After":   {8 * time.Second, 429, "8", metrics.Pass},
		"no allowance returns": {time.Hour, 429, "1", metrics.Fail},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, "pause(node=2,for=12s)", func(t *testing.T, f *fixture) {
				var mu sync.Mutex
				var next time.Time
				burst := 90
				f.store.OnWrite = func(ctx context.Context, _ *fakelab.Node, _ cluster.Write) *cluster.WriteResult {
					mu.Lock()
					defer mu.Unlock()
					burst--
					if burst > 0 || !time.Now().Before(next) {
						next = time.Now().Add(test.refill)
						return nil
					}
					throttle.Observe(ctx, test.status, http.Header{"Retry-After": {test.retryAfter}})
					return &cluster.WriteResult{Outcome: cluster.Refused, Code: test.status}
				}
				if got := f.run().finding(metrics.RecoveryTimeCheck); got.Verdict != test.want {
					t.Errorf("got %+v, want %v", got, test.want)
				}
			})
		})
	}
}

func TestAControlMustServe(t *testing.T) {
	simulate(t, "none", func(_ *testing.T, f *fixture) {
		var writes atomic.Int64
		f.Settings.Guarantees = history.Guarantees{}
		f.failWrites(func(int, string) bool { return writes.Add(1) > 60 })
		f.run().wantOutage("did not serve write", "still not", "status 503")
	})
}

func TestNoLimitJudgesNoOutage(t *testing.T) {
	simulate(t, "kill(node=1)", func(_ *testing.T, f *fixture) {
		restarted := f.hasRestarted()
		f.Settings.MaxRecovery = 0
		f.failWrites(func(int, string) bool { return restarted.Load() })
		f.run().want(metrics.Pass)
	})
}

func TestAFailedKeyIsWrittenOnlyAfterTheFinalRead(t *testing.T) {
	simulate(t, "pause(node=1)", func(t *testing.T, f *fixture) {
		var isRead, wasEarly atomic.Bool
		var tries atomic.Int64
		f.on(event.StageStarted, func(e event.Event) { isRead.Store(e.Stage == "final_read") })
		f.failWrites(func(_ int, key string) bool {
			if key == "c1-w90" && tries.Add(1) > 1 && !isRead.Load() {
				wasEarly.Store(true)
			}
			return key == "c1-w90"
		})
		f.run().wantOutage("overwrite of c1-w90")
		if wasEarly.Load() {
			t.Error("the key was written again before the final read")
		}
	})
}

func TestWorkloadsWithoutAChecklistAreChecked(t *testing.T) {
	for _, isBroken := range []bool{false, true} {
		simulate(t, "kill(node=1) with(workload=mixed)", func(_ *testing.T, f *fixture) {
			create := f.Workload.New
			f.Workload.New = func(env load.Env) (load.Workload, error) {
				w, err := create(env)
				w.Liveness = nil
				return w, err
			}
			if !isBroken {
				f.run().want(metrics.Pass)
				return
			}
			f.Server = brokenReads{f.store, f.hasRestarted()}
			f.run().wantOutage("node1 did not serve read")
		})
	}
}

func TestNotFoundIsNoResponseToAWrite(t *testing.T) {
	simulate(t, "kill(node=1)", func(_ *testing.T, f *fixture) {
		restarted := f.hasRestarted()
		f.store.OnWrite = func(context.Context, *fakelab.Node, cluster.Write) *cluster.WriteResult {
			if restarted.Load() {
				return &cluster.WriteResult{Outcome: cluster.Refused, Code: 404, NotFound: true}
			}
			return nil
		}
		f.run().wantOutage("status 404")
	})
}

// blindReads finds no single key.
type blindReads struct {
	*fakelab.Store
	isBroken *atomic.Bool
}

func (b blindReads) Read(ctx context.Context, n cluster.NodeConfig, id string) (cluster.Row, bool, error) {
	row, found, err := b.Store.Read(ctx, n, id)
	return row, found && !b.isBroken.Load(), err
}

func TestAListedRowMustBeFound(t *testing.T) {
	simulate(t, "kill(node=1)", func(_ *testing.T, f *fixture) {
		f.Server = blindReads{f.store, f.hasRestarted()}
		f.run().wantOutage("did not serve read", "although the node lists it")
	})
}

func TestAServerNeedNotReadSingleRows(t *testing.T) {
	simulate(t, "kill(node=1)", func(_ *testing.T, f *fixture) {
		var always atomic.Bool
		always.Store(true)
		f.Server = blindReads{f.store, &always}
		f.run().want(metrics.Pass)
	})
}
