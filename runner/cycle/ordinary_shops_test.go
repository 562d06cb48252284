package cycle_test

import (
	"context"
	"net/http"
	"sync/atomic"
	"testing"

	"chaosctl/cluster"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/event"
	"chaosctl/runner/load"
	"chaosctl/runner/load/application"
	"chaosctl/runner/workload/operations"
	"chaosctl/test/support/fakelab"
)

// fakeShop is an application on the fake store.
type fakeShop struct {
	*fakelab.Store
	readsPerOrder int
	isSoldOut     atomic.Bool
}

func (f *fixture) openShop(readsPerOrder int) *fakeShop {
	shop := &fakeShop{Store: f.store, readsPerOrder: readsPerOrder}
	f.Server = shop
	f.Workload = operations.Kind()
	return shop
}

func (s *fakeShop) Operations() []application.Operation {
	return []application.Operation{{Name: "order", Weight: 1}, {Name: "browse", Weight: s.readsPerOrder, IsRead: true}}
}

func (s *fakeShop) Perform(ctx context.Context, n cluster.NodeConfig, c application.Call, sent func()) (r load.Result) {
	if c.Name == "order" && !s.isSoldOut.Load() {
		r.WriteResult = s.Write(ctx, n, cluster.Write{Key: c.Key, Sent: sent})
		r.ID = ""
		return r
	}
	_, _, r.Err = readWithDelay(ctx, s.Store, n, c.Key)
	switch {
	case r.Err != nil:
	case c.Name == "order":
		r = load.Result{WriteResult: cluster.WriteResult{Outcome: cluster.Refused, Code: http.StatusConflict, Body: "sold out"}, IsListed: true}
	default:
		r.Outcome = cluster.Acknowledged
	}
	return r
}

func TestSoldOutClusterIsReplaced(t *testing.T) {
	for _, stage := range []string{"warmup", history.LoadStage} {
		simulate(t, "pause(node=1)", func(_ *testing.T, f *fixture) {
			shop := f.openShop(1)
			starts := 0
			f.on(event.StageStarted, func(e event.Event) {
				switch e.Stage {
				case "start":
					starts++
					shop.isSoldOut.Store(false)
				case stage:
					shop.isSoldOut.Store(starts == 2)
				}
			})
			for _, o := range f.runReusing(2, 1, 2) {
				o.want(metrics.Pass)
			}
		})
	}
}

func TestShopWithoutAnyStockEndsTheCampaign(t *testing.T) {
	simulate(t, "pause(node=1)", func(_ *testing.T, f *fixture) {
		f.openShop(1).isSoldOut.Store(true)
		f.run().wantStop(event.WriteRefused, "sold out")
	})
}

func TestMostlyReadsMeetEachFault(t *testing.T) {
	for schedule, faults := range map[string]int{
		"after 500ms pause(node=1,for=1s) with(clients=32)": 1,
		"pause(node=1)": 1,
		"after 10ms pause(node=1,for=300ms) then at once after 10ms pause(node=2,for=300ms) with(burst=20)": 2,
	} {
		for _, readsPerOrder := range []int{40, 1000} {
			simulate(t, schedule, func(t *testing.T, f *fixture) {
				f.openShop(readsPerOrder)
				o := f.run()
				o.want(metrics.Pass)
				if len(o.h.FaultWindows) != faults {
					t.Errorf("%s has had %d faults", schedule, len(o.h.FaultWindows))
				}
				for _, w := range o.h.FaultWindows {
					met := 0
					for _, op := range o.h.Operations {
						if op.Kind == history.Read && !op.Probe && op.Overlaps(w.ActiveFrom, w.HealStarted) {
							met++
						}
					}
					if met < 5 {
						t.Errorf("%s with %d reads per order: %d reads met the fault", schedule, readsPerOrder, met)
					}
				}
			})
		}
	}
}

func TestMostlyReadsHaveAWriteToInterrupt(t *testing.T) {
	simulate(t, "kill_primary_mid_write", func(_ *testing.T, f *fixture) {
		f.openShop(1000)
		f.run().want(metrics.Pass)
	})
}
