package search_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/profile"
	"chaosctl/runner/cycle"
	"chaosctl/runner/search"
	"chaosctl/runner/sweep"
)

// shop has an order with a worker, and a read. Only a timer sends its last request.
func shop() *campaign {
	c := application()
	c.usual.Requests = []profile.Request{
		{From: "web", To: "db", Name: "SELECT FROM stock", IsRead: true, Count: 90},
		{From: "web", To: "db", Name: "startup", IsHandshake: true, Count: 80},
		{From: "web", To: "db", Name: "INSERT INTO orders", Errors: "deadlock timeout", Count: 70},
		{From: "web", To: "db", Name: "UPDATE stock", Count: 60},
		{From: "worker", To: "mail", Name: "POST /messages/*", Protocol: profile.HTTP, Count: 50},
		{From: "web", To: "db", Name: "INSERT INTO audit", Count: 40},
		{From: "worker", To: "db", Name: "DELETE FROM sessions", Count: 1},
	}
	causes := func(request, times int) profile.CausedRequest {
		r := c.usual.Requests[request]
		return profile.CausedRequest{From: r.From, To: r.To, Name: r.Name, Times: times}
	}
	c.survey = profile.Survey{StartMS: 500, Clients: 32, Operations: []profile.Operation{
		{Name: "browse", LatencyMS: 5, Requests: []profile.CausedRequest{causes(0, 1)}},
		{Name: "order", LatencyMS: 10, Requests: []profile.CausedRequest{causes(0, 1), causes(1, 2), causes(2, 1), causes(3, 2), causes(4, 1)}},
	}}
	c.survey.Deferred = []profile.CausedRequest{causes(5, 1), causes(6, 1)}
	return c
}

func shopConfig(t *testing.T, seed uint64) search.Config {
	c := thorough(t, seed, 5, applicationRoles())
	c.For = time.Minute
	return c
}

func TestSharedRoundsReplaceTheSweepAtAFixedRate(t *testing.T) {
	config := shopConfig(t, 1)
	config.IsRestless = true
	c := shop().run(t, config, 1)
	if c.schedules[0].Load == 0 || search.New(config).Sweep().IsSweeping() || !strings.Contains(c.schedules[1].Text, "request=") {
		t.Errorf("the first cluster runs:\n%s", c.text())
	}
}

func TestFurtherClusterTakesTheKillsOfALongSweep(t *testing.T) {
	config := shopConfig(t, 1)
	config.Elastic = true
	g := search.New(config)
	w := g.Sweep()
	_, order, _ := w.Next(1, config.For, true)
	if !slices.ContainsFunc(order.Outcomes, func(o sweep.Outcome) bool { return o.Name == "stop" }) || order.IsExtra {
		t.Errorf("the first cycle has %+v", order)
	}
	if _, _, isDue := w.Next(2, config.For/2, true); isDue {
		t.Error("the kills come before the tests of the guarantees")
	}
	c := shop()
	for range 10 {
		c.runCycles(t, config, g, g.Next(config.For, search.MaxCycles))
	}
	_, order, isDue := w.Next(2, config.For/2, true)
	isCheap := func(o sweep.Outcome) bool { return o.Name != "kill" && o.Name != "stop" }
	if !isDue || !order.IsExtra || slices.ContainsFunc(order.Outcomes, isCheap) {
		t.Errorf("the further cycle has %+v", order)
	}
	if _, _, isDue := w.Next(3, config.For/2, true); isDue {
		t.Error("a third cluster sweeps too")
	}
}

func TestRequestToAnOptionalRoleFailsBeyondTheLimit(t *testing.T) {
	roles := applicationRoles()
	roles[3].Optional = true
	c := shop().run(t, thorough(t, 1, 5, roles), 15)
	c.want(t, `(?m)^http_error\(node=worker,direction=out,for=8.5s,[^)]*request="POST /messages/\*"\) with`)
	if slices.ContainsFunc(c.seen, func(name string) bool {
		return strings.Contains(name, "→ db") && strings.HasSuffix(name, "beyond the limit")
	}) {
		t.Error("a request to the database must fail for that long too")
	}
}

const lostInsert = `on operation "order" drop_acks(node=web,direction=out,peers=db,request="INSERT INTO orders",count=1,for=4s) with(burst=1)`

func TestSweepNeedsNoSurvey(t *testing.T) {
	w := search.New(shopConfig(t, 1)).Sweep()
	c, order, ok := w.Next(1, time.Minute, true)
	if !ok || c.Limit != time.Minute || len(order.Outcomes) == 0 || order.Roles["web"].Selector != "web" {
		t.Fatalf("the first cycle is %+v with %+v", c, order)
	}
	if _, _, ok := w.Next(2, time.Minute, true); ok {
		t.Error("a second cycle repeats the rounds of the running one")
	}
	w.Learn(metrics.Record{Cycle: 1, Verdict: metrics.Pass, FaultSpec: lostInsert, Sweep: &history.Sweep{}})
	if _, _, ok := w.Next(2, time.Minute, true); ok || w.IsSweeping() {
		t.Error("it goes on although no round is left")
	}
}

func TestSweepOnTheOnlyClusterLeavesTimeForTheVerdict(t *testing.T) {
	for verdict, goesOn := range map[metrics.Verdict]bool{metrics.Pass: false, metrics.Fail: true} {
		w := search.New(shopConfig(t, 1)).Sweep()
		if c, _, _ := w.Next(1, time.Minute, false); c.Limit != 30*time.Second {
			t.Errorf("it gets %v of a minute", c.Limit)
		}
		w.Learn(metrics.Record{Cycle: 1, Verdict: verdict, DurationMS: 30_000, FaultSpec: lostInsert, Sweep: &history.Sweep{Left: 9}})
		if _, _, ok := w.Next(2, 30*time.Second, false); ok != goesOn {
			t.Errorf("after the verdict %s, going on is %t", verdict, ok)
		}
	}
}

func TestResumedSweepKnowsItsRounds(t *testing.T) {
	w := search.New(shopConfig(t, 1)).Sweep()
	w.Learn(metrics.Record{
		Cycle: 2, Verdict: metrics.Fail, FaultSpec: lostInsert, Sweep: &history.Sweep{TryOf: 1},
		FaultWindows: []history.FaultWindow{{ID: cycle.WindowID(2, 0)}}, Symptoms: []metrics.Symptom{{Suspects: []int{0}}},
	})
	_, order, ok := w.Next(3, time.Minute, true)
	if !ok || len(order.Done) != 1 || !slices.Equal(order.Guilty, []sweep.Aim{{Operation: "order", Request: "INSERT INTO orders"}}) {
		t.Errorf("it has done %q, and blames %+v", order.Done, order.Guilty)
	}
}
