package search_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"chaosctl/internal/input/faultexpr"
	"chaosctl/metrics"
	"chaosctl/metrics/profile"
	"chaosctl/runner/schedule"
	"chaosctl/runner/search"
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

// swept returns the rounds of the sweep, as in "order: UPDATE stock #2: drop_acks".
func (c *campaign) swept(t *testing.T) (all []string) {
	t.Helper()
	for _, s := range c.schedules {
		for _, round := range s.Rounds {
			if round.Operation() == "" || schedule.MayRestart(round.Faults[0]) {
				continue
			}
			if len(round.Faults) != 1 || round.Faults[0].Param("count") != "1" {
				t.Fatalf("a round of the sweep has more than one hit: %s", s.Text)
			}
			f := round.Faults[0]
			outcome := faultexpr.Read(f.Brief())
			for _, aim := range []string{"node", "direction", "for", "peers", "request", "nth", "wait", "count", "reconnect"} {
				outcome = outcome.Without(aim)
			}
			all = append(all, fmt.Sprintf("%s: %s #%s: %v", round.Operation(), f.Param("request"), f.Param("nth"), outcome))
		}
	}
	return all
}

func TestSweepFollowsTheSurveyOnItsCluster(t *testing.T) {
	c := shop().run(t, shopConfig(t, 1), 1)
	if got := c.schedules[0].Brief(); got != "none with(clients=1,burst=1)" {
		t.Errorf("the search opens with %s", got)
	}
	want := []string{
		"order: INSERT INTO orders #1: drop_acks(end=close)",
		"order: POST /messages/* #1: drop_acks(end=close)",
		"order: UPDATE stock #1: drop_acks(end=close)",
		"order: UPDATE stock #2: drop_acks(end=close)",
		"order: INSERT INTO orders #1: server_error(error=deadlock)",
	}
	if got := c.swept(t); len(got) < len(want) || !slices.Equal(got[:len(want)], want) {
		t.Errorf("the first cluster sweeps %q", got)
	}
}

func TestSweepTriesEachStepWithoutADecoder(t *testing.T) {
	c := shop()
	step := profile.Request{From: "worker", To: "mail", Name: "later exchange", Protocol: profile.TCP, Count: 90}
	c.usual.Requests = append(c.usual.Requests, step)
	order := &c.survey.Operations[1]
	order.Requests = append(order.Requests, profile.CausedRequest{From: step.From, To: step.To, Name: step.Name, Times: 7})
	if got := c.run(t, shopConfig(t, 1), 5).swept(t); !slices.Contains(got, "order: later exchange #7: drop_acks") {
		t.Errorf("the sweep lacks the last step: %q", got)
	}
}

func TestSmallApplicationGetsEachCheapOutcomeWithAnySeed(t *testing.T) {
	first := shop().run(t, shopConfig(t, 1), 5).swept(t)
	for _, want := range []string{
		"order: INSERT INTO orders #1: drop_acks",
		"order: INSERT INTO orders #1: drop_acks(response=half)",
		"order: INSERT INTO orders #1: reset_connections(end=close)",
		"order: INSERT INTO orders #1: server_error(error=timeout)",
		"order: UPDATE stock #2: reset_connections",
		"order: POST /messages/* #1: http_error(status=429)",
		"browse: SELECT FROM stock #1: reset_connections",
		"order: SELECT FROM stock #1: reset_connections",
		"*: INSERT INTO audit #1: drop_acks(end=close)",
		"order: startup #1: drop_acks",
	} {
		if !slices.Contains(first, want) {
			t.Errorf("the sweep lacks %s", want)
		}
	}
	position := func(text string) int {
		return slices.IndexFunc(first, func(round string) bool { return strings.Contains(round, text) })
	}
	if position("error=timeout") > position("SELECT") || position("SELECT") > position("startup") || position("sessions") >= 0 {
		t.Errorf("the order is not changes, reads, handshakes: %q", first)
	}
	for seed := uint64(2); seed < 5; seed++ {
		if other := shop().run(t, shopConfig(t, seed), 5).swept(t); !slices.Equal(other, first) {
			t.Errorf("seed %d sweeps %q", seed, other)
		}
	}
}

func TestSharedRoundsReplaceTheSweepAtAFixedRate(t *testing.T) {
	config := shopConfig(t, 1)
	config.IsRestless = true
	c := shop().run(t, config, 1)
	if c.schedules[0].Load == 0 || len(c.swept(t)) > 0 || !strings.Contains(c.schedules[1].Text, "request=") {
		t.Errorf("the first cluster runs:\n%s", c.text())
	}
}

func TestFailedRequestWaitsForTheOthers(t *testing.T) {
	c := shop()
	c.failsAt = "INSERT INTO orders"
	tried := strings.Join(c.run(t, shopConfig(t, 1), 4).tried, "\n")
	before, _, isTried := strings.Cut(tried, "UPDATE stock: reset_connections")
	if !isTried || strings.Count(before, c.failsAt) > 2 {
		t.Errorf("one bug keeps the other requests waiting:\n%s", tried)
	}
}

func TestFailedOperationWaitsForTheOthers(t *testing.T) {
	c := shop()
	c.failsAt = "INSERT INTO part"
	order := &c.survey.Operations[1]
	for _, table := range strings.Fields("part_a part_b part_c part_d part_e part_f") {
		r := profile.Request{From: "web", To: "db", Name: "INSERT INTO " + table, Count: 30}
		c.usual.Requests = append(c.usual.Requests, r)
		order.Requests = append(order.Requests, profile.CausedRequest{From: r.From, To: r.To, Name: r.Name, Times: 1})
	}
	tried := strings.Join(c.run(t, shopConfig(t, 1), 10).tried, "\n")
	before, _, isTried := strings.Cut(tried, "SELECT FROM stock")
	if !isTried || strings.Contains(before, "part_e") {
		t.Errorf("one bug keeps the other operations waiting:\n%s", tried)
	}
}

func TestOtherOperationsFollowTheFirstFailure(t *testing.T) {
	c := shop()
	c.failsAt = "INSERT INTO orders"
	r := profile.Request{From: "web", To: "db", Name: "INSERT INTO reviews", Count: 30}
	c.usual.Requests = append(c.usual.Requests, r)
	c.survey.Operations = append(c.survey.Operations, profile.Operation{Name: "review", Requests: []profile.CausedRequest{{From: r.From, To: r.To, Name: r.Name, Times: 1}}})
	tried := strings.Join(c.run(t, shopConfig(t, 1), 4).tried, "\n")
	before, _, isTried := strings.Cut(tried, r.Name)
	if !isTried || strings.Contains(before, "UPDATE stock") {
		t.Errorf("the operation that has failed goes on first:\n%s", tried)
	}
}

func TestWaitsForFailuresLeaveTheSweepItsHeadStart(t *testing.T) {
	c := shop()
	c.failsAt = "INSERT INTO orders"
	c.slowAt = c.failsAt
	config := shopConfig(t, 1)
	g := search.New(config)
	for range 4 {
		c.runCycles(t, config, g, g.Next(config.For, 1))
	}
	before, _, hasReads := strings.Cut(c.text(), `request="SELECT FROM stock"`)
	if !hasReads || strings.Contains(before, "power_cut") {
		t.Errorf("a failure has ended the head start:\n%s", c.text())
	}
}

func TestSweepEndsWithoutTheOtherOutcomesOfAFailure(t *testing.T) {
	c := shop()
	c.failsAt = "INSERT INTO orders"
	config := shopConfig(t, 1)
	g := search.New(config)
	c.runCycles(t, config, g, g.Next(config.For, 1))
	for range 20 {
		if g.IsSweeping() {
			c.runCycles(t, config, g, g.Next(config.For, 1))
		}
	}
	tried := strings.Join(c.tried, "\n")
	if g.IsSweeping() || strings.Count(tried, c.failsAt) != 1 || !strings.Contains(tried, "SELECT FROM stock") {
		t.Errorf("the sweep has tried:\n%s", tried)
	}
}

// Another bug may be at the same requests.
func TestKnownEntryTakesNothingFromTheSweep(t *testing.T) {
	config := shopConfig(t, 1)
	config.Known = []metrics.KnownFailure{{Signature: "outage: no response", Scope: metrics.Scope{Request: "web → db: *"}}}
	swept := shop().run(t, config, 1).swept(t)
	if want := shop().run(t, shopConfig(t, 1), 1).swept(t); len(want) == 0 || !slices.Equal(swept, want) {
		t.Errorf("the sweep begins with:\n%s", strings.Join(swept, "\n"))
	}
}

func TestAbsentRequestCostsTwoWaits(t *testing.T) {
	c := shop()
	c.absent = "POST /messages"
	c.run(t, shopConfig(t, 1), 10)
	if c.waits != 2 {
		t.Errorf("the sweep has waited %d times for a request that never comes", c.waits)
	}
}

func TestLargeSweepLeavesTimeForTheGuarantees(t *testing.T) {
	c := shop()
	for i := range 200 {
		r := profile.Request{From: "web", To: "db", Name: fmt.Sprint("SELECT FROM table", i), IsRead: true, Count: 50}
		c.usual.Requests = append(c.usual.Requests, r)
		c.survey.Operations[1].Requests = append(c.survey.Operations[1].Requests, profile.CausedRequest{From: r.From, To: r.To, Name: r.Name, Times: 1})
	}
	c.run(t, shopConfig(t, 1), 12)
	cut := slices.IndexFunc(c.schedules, func(s schedule.Schedule) bool { return strings.Contains(s.Text, "power_cut") })
	if cut < 0 {
		t.Fatal("no cycle tests the guarantee synced")
	}
	c.schedules = c.schedules[:cut]
	const headStart, oneChain = 300, 64 // rounds of 100 ms in half a minute
	if got := len(c.swept(t)); got < headStart-oneChain || got > headStart+2*oneChain {
		t.Errorf("%d rounds of the sweep come first", got)
	}
}

func TestResumedSearchGoesOnWithItsSweep(t *testing.T) {
	c := shop()
	g := search.New(shopConfig(t, 1))
	g.Recall(c.record(schedule.Schedule{}, profile.Operations))
	g.Recall(metrics.Record{Targets: profile.Targets{Tried: []string{"request web → db: INSERT INTO orders: drop_acks"}}})
	c.runCycles(t, shopConfig(t, 1), g, g.Next(time.Minute, 1))
	if got := c.swept(t)[0]; got != "order: POST /messages/* #1: drop_acks(end=close)" {
		t.Errorf("it goes on with %s", got)
	}
}

func TestCallerIsFirstStoppedWhileItsOperationRunsAlone(t *testing.T) {
	for _, s := range shop().run(t, shopConfig(t, 1), 60).schedules {
		for _, round := range s.Rounds {
			if len(round.Faults) == 0 || round.Faults[0].Spec.Name != "stop" || round.Faults[0].Param("request") != "POST /messages/*" {
				continue
			}
			if round.Operation() != "order" {
				t.Errorf("the first stop is in %s", s.Text)
			}
			return
		}
	}
	t.Error("the worker was never stopped at its request")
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

func TestSlowSweepLeavesTimeForTheGuarantees(t *testing.T) {
	const remaining = 210 * time.Second
	c := shop()
	c.survey.StartMS = 40_000
	config := shopConfig(t, 1)
	config.For = 5 * time.Minute
	g := search.New(config)
	survey := g.Next(config.For, search.MaxCycles)
	c.runCycles(t, config, g, survey)
	if limit := g.Continue(survey[0], remaining, 1)[0].Limit; limit == 0 || limit > remaining/3 {
		t.Errorf("the first chain may take %v of the remaining %v", limit, remaining)
	}
}
