package cycle_test

import (
	"context"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"chaosctl/cluster"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/profile"
	"chaosctl/runner/event"
	"chaosctl/runner/load"
	"chaosctl/runner/load/application"
)

// hasHadFault is true from the first fault until the end of the cluster, so it is false for a control.
func (f *fixture) hasHadFault() *atomic.Bool {
	var flag atomic.Bool
	f.on(event.FaultInjected, func(event.Event) { flag.Store(true) })
	f.on(event.ControlStarted, func(event.Event) { flag.Store(false) })
	return &flag
}

// dice returns a function that is true with some probability.
func dice(seed uint64) func(probability float64) bool {
	var mu sync.Mutex
	random := rand.New(rand.NewPCG(seed, 2))
	return func(probability float64) bool {
		mu.Lock()
		defer mu.Unlock()
		return random.Float64() < probability
	}
}

func summaryOf(o outcome) metrics.Summary {
	return metrics.Summarize(metrics.CampaignInfo{Planned: 1}, []metrics.Record{o.Record})
}

func TestRowsMustBeAsReliableAsBefore(t *testing.T) {
	for name, test := range map[string]struct {
		before, after float64
		want          metrics.Verdict
	}{
		"one in twenty fails": {0, 0.05, metrics.Fail},
		"half of them fail":   {0, 0.5, metrics.Fail},
		"a little flaky":      {0.05, 0.05, metrics.Pass},
		"very flaky":          {0.25, 0.25, metrics.Pass},
		"flaky, then worse":   {0.03, 0.4, metrics.Fail},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, "kill(node=1)", func(_ *testing.T, f *fixture) {
				isHit, fails := f.hasHadFault(), dice(1)
				f.failWrites(func(int, string) bool {
					return fails(map[bool]float64{false: test.before, true: test.after}[isHit.Load()])
				})
				o := f.run()
				o.want(test.want, metrics.RecoveryTimeCheck)
				if test.want == metrics.Fail {
					o.wantOutage("reliably", "requests failed after the limit")
				}
			})
		})
	}
}

// unreliableShop lets a function replace the response to an order with a status, unless it returns 0.
type unreliableShop struct {
	*fakeShop
	status func(client int) int
}

func (s unreliableShop) Perform(ctx context.Context, n cluster.NodeConfig, c application.Call, sent func()) load.Result {
	if c.Name != "order" {
		return s.fakeShop.Perform(ctx, n, c, sent)
	}
	client, _ := load.ClientOf(ctx)
	status := s.status(client)
	if status == 0 {
		return s.fakeShop.Perform(ctx, n, c, sent)
	}
	sent()
	sleep(ctx, time.Millisecond)
	outcome := map[bool]cluster.Outcome{false: cluster.Refused, true: cluster.Unknown}[status >= http.StatusInternalServerError]
	return load.Result{WriteResult: cluster.WriteResult{Outcome: outcome, Code: status, Body: "not now"}}
}

func TestOperationsMustBeAsReliableAsBefore(t *testing.T) {
	type request struct {
		client int
		number int64 // of its client, on its cluster
		isHit  bool
	}
	for name, test := range map[string]struct {
		status  int
		selects func(request) bool
		want    metrics.Verdict
	}{
		"one in twenty fails":         {500, func(r request) bool { return r.isHit && r.number%20 == 0 }, metrics.Fail},
		"one in twenty always fails":  {500, func(r request) bool { return r.number%20 == 0 }, metrics.Pass},
		"one in ten is refused":       {409, func(r request) bool { return r.isHit && r.number%10 == 0 }, metrics.Fail},
		"one in 30 is always refused": {409, func(r request) bool { return r.number%30 == 0 }, metrics.Pass},
		"one user often fails":        {500, func(r request) bool { return r.isHit && r.client == 1 && r.number%3 != 0 }, metrics.Fail},
		"one user has always failed":  {500, func(r request) bool { return r.client == 1 && r.number%3 != 0 }, metrics.Pass},
		"two users stay throttled":    {429, func(r request) bool { return r.isHit && r.client < 2 }, metrics.Fail},
		"two users have a quota":      {429, func(r request) bool { return r.client < 2 && r.number > 10 }, metrics.Pass},
		"all users have a quota":      {429, func(r request) bool { return r.number > 30 }, metrics.Pass},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, "after 100ms pause(node=1,for=100ms) with(load=1s,clients=4)", func(_ *testing.T, f *fixture) {
				var mu sync.Mutex
				orders := map[int]int64{}
				isHit := f.hasHadFault()
				f.on(event.ControlStarted, func(event.Event) { clear(orders) })
				f.Server = unreliableShop{f.openShop(1), func(client int) int {
					mu.Lock()
					defer mu.Unlock()
					orders[client]++
					return map[bool]int{true: test.status}[test.selects(request{client, orders[client], isHit.Load()})]
				}}
				f.run().want(test.want, metrics.RecoveryTimeCheck)
			})
		})
	}
}

func TestRateLimitOfEachUserPasses(t *testing.T) {
	simulate(t, "after 100ms pause(node=1,for=100ms) with(load=1s,clients=4)", func(t *testing.T, f *fixture) {
		var servedAt sync.Map
		f.Server = unreliableShop{f.openShop(1), func(client int) int {
			if last, exists := servedAt.Load(client); exists && time.Since(last.(time.Time)) < 2*time.Second {
				return http.StatusTooManyRequests
			}
			servedAt.Store(client, time.Now())
			return 0
		}}
		o := f.run()
		o.want(metrics.Pass)
		if len(o.h.Refusals) > 0 {
			t.Errorf("it needed a control: %+v", o.h.Refusals)
		}
	})
}

func TestSurveyLowersTheLoadOnlyForOverload(t *testing.T) {
	const most = 32
	fails := dice(1)
	var hasFailed atomic.Bool
	failsFirstWithTwo := func(running int64) bool {
		if hasFailed.Load() {
			return fails(0.1)
		}
		return running > 1 && hasFailed.CompareAndSwap(false, true)
	}
	for name, test := range map[string]struct {
		status  int
		selects func(running int64) bool
		want    int
		isLead  bool
	}{
		"a race":                 {500, func(running int64) bool { return running > 1 }, most, true},
		"a flaky service":        {503, func(int64) bool { return fails(0.1) }, most, false},
		"flaky with two clients": {503, failsFirstWithTwo, most, false},
		"one slot":               {503, func(running int64) bool { return running > 1 }, 2, true},
		"it sheds load":          {503, func(running int64) bool { return running > 5 }, 4, false},
		"a pool of ten":          {500, func(running int64) bool { return running > 10 }, 8, false},
		"nothing is wrong":       {500, func(int64) bool { return false }, most, false},
	} {
		simulate(t, "none with(burst=1)", func(t *testing.T, f *fixture) {
			var running atomic.Int64
			f.Observes = profile.Operations
			f.Fitting.MostClients = most
			f.Server = unreliableShop{f.openShop(1), func(int) int {
				defer running.Add(-1)
				isSelected := test.selects(running.Add(1))
				time.Sleep(10 * time.Millisecond)
				return map[bool]int{true: test.status}[isSelected]
			}}
			survey := f.run().Record.Profile.Survey
			if survey.Clients != test.want {
				t.Errorf("%s: got %d clients, want %d", name, survey.Clients, test.want)
			}
			if isLead := slices.Contains(survey.Contended, "order"); isLead != test.isLead {
				t.Errorf("%s: got the leads %q, want one: %v", name, survey.Contended, test.isLead)
			}
		})
	}
}

func TestErrorsWithoutAFaultAreNamed(t *testing.T) {
	for share, want := range map[float64]metrics.Verdict{0: metrics.Pass, 0.2: metrics.Pass, 0.7: metrics.Inconclusive} {
		simulate(t, "none", func(t *testing.T, f *fixture) {
			fails := dice(1)
			f.Server = unreliableShop{f.openShop(1), func(int) int { return map[bool]int{true: 500}[fails(share)] }}
			s := summaryOf(f.run())
			isNamed := len(s.Notes) > 0 && strings.Contains(s.Notes[0], `"order" got a server error, such as "status 500`)
			isCounted := s.ErrorsWithoutFault["order"].Failed > 0
			if s.Verdict != want || isNamed != (share > 0) || isCounted != (share > 0) {
				t.Errorf("share %v: got %v with %+v and the notes %q", share, s.Verdict, s.ErrorsWithoutFault, s.Notes)
			}
		})
	}
}

func TestErrorsDuringAFaultAreNotNamed(t *testing.T) {
	simulate(t, "after 100ms pause(node=1,for=1s) with(load=2s)", func(t *testing.T, f *fixture) {
		isHit := f.hasHadFault()
		f.on(event.FaultHealed, func(event.Event) { isHit.Store(false) })
		f.failWrites(func(int, string) bool { return isHit.Load() })
		if o := f.run(); len(summaryOf(o).ErrorsWithoutFault) > 0 || o.Record.WithoutFault[history.Write.String()].Sent == 0 {
			t.Errorf("got %+v", o.Record.WithoutFault)
		}
	})
}
