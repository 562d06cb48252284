package search_test

import (
	"slices"
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/metrics/failure"
	"chaosctl/metrics/history"
	"chaosctl/metrics/profile"
	"chaosctl/runner/cycle"
	"chaosctl/runner/schedule"
	"chaosctl/runner/search"
)

const halfDone metrics.Signature = "half done: order"

// stalledShop is a search whose first chain has stalled at the damage of its first round.
type stalledShop struct {
	*search.Generator
	t      *testing.T
	config search.Config
	first  search.Cycle
}

func newStalledShop(t *testing.T, known ...metrics.KnownFailure) *stalledShop {
	s := &stalledShop{t: t, config: shopConfig(t, 1)}
	s.config.Known = known
	s.Generator = search.New(s.config)
	shop().runCycles(t, s.config, s.Generator, s.Next(s.config.For, 1))
	s.first = s.Stall(s.next(), 1, cycle.WindowID(1, 0), halfDone)
	return s
}

func (s *stalledShop) next() search.Cycle { return s.Next(s.config.For, 1)[0] }

// finish gives a cycle a record of its first rounds. With a request, it has failed there.
func (s *stalledShop) finish(c search.Cycle, rounds int, guilty failure.Request) (tried []string) {
	parsed, err := schedule.Parse(s.config.Kinds, c.Schedule)
	if err != nil {
		s.t.Fatal(err)
	}
	r := metrics.Record{Cycle: 1, Verdict: metrics.Pass, DurationMS: 100}
	for i, f := range parsed.Faults()[:rounds] {
		r.FaultWindows = append(r.FaultWindows, history.FaultWindow{ID: cycle.WindowID(1, i), Fault: f.String(), Effective: true})
	}
	if guilty != "" {
		r.Verdict = metrics.Fail
		r.Findings = []metrics.Finding{{Checker: metrics.AllOrNothingCheck, Verdict: metrics.Fail, Gating: true}}
		scope := metrics.Scope{Operation: "order", Request: guilty}
		r.Symptoms = []metrics.Symptom{{Signature: halfDone, Checker: metrics.AllOrNothingCheck, Scope: scope}}
	}
	return s.Learn(c, r)
}

func firstRound(c search.Cycle) string {
	round, _, _ := strings.Cut(c.Schedule, " then at once ")
	return round
}

func TestAnotherClusterGetsTheRestOfAStalledChain(t *testing.T) {
	s := newStalledShop(t)
	second := s.next()
	if !strings.Contains(firstRound(second), "POST /messages/*") || strings.Contains(second.Schedule, "INSERT INTO orders") {
		t.Errorf("the next chain is %s", second.Schedule)
	}
	if !slices.Equal(second.LeftOpen, []metrics.Signature{halfDone}) {
		t.Errorf("it leaves open %q", second.LeftOpen)
	}
}

func TestDamageThatWasLeftOpenIsJudgedAfterAHarmlessStall(t *testing.T) {
	s := newStalledShop(t)
	second := s.next()
	second.LeaveOpen(1, cycle.WindowID(1, 0), halfDone)
	if tried := s.finish(second, 1, ""); len(tried) > 0 {
		t.Errorf("a round without a result counts for %q", tried)
	}
	s.finish(s.first, 1, "")
	if again := s.next(); firstRound(again) != firstRound(second) || len(again.LeftOpen) > 0 {
		t.Errorf("the next chain leaves open %q: %s", again.LeftOpen, again.Schedule)
	}
}

func TestOnlyAnEntryForTheOperationSparesFurtherProofs(t *testing.T) {
	const first, second failure.Request = "web → db: INSERT INTO orders", "worker → mail: POST /messages/*"
	for _, requests := range [][]failure.Request{nil, {failure.AnyRequest}, {first, second}} {
		var known []metrics.KnownFailure
		for _, r := range requests {
			known = append(known, metrics.KnownFailure{Signature: halfDone, Scope: metrics.Scope{Operation: "order", Request: r}})
		}
		s := newStalledShop(t, known...)
		s.finish(s.first, 1, first)
		s.finish(s.next(), 1, second)
		if got, want := len(s.next().LeftOpen) > 0, len(requests) < 2; got != want {
			t.Errorf("with entries for %q, the damage is left open: %v", requests, got)
		}
	}
}

func TestRequestsOfARestartAreDisturbedAtARestart(t *testing.T) {
	c := shop()
	config := shopConfig(t, 1)
	g := search.New(config)
	c.runCycles(t, config, g, g.Next(config.For, 1))
	requeue := profile.Request{From: "worker", To: "db", Name: "UPDATE jobs", Count: 12}
	g.Recall(metrics.Record{
		Profile:      &profile.Profile{Requests: append(c.usual.Requests, requeue)},
		FaultWindows: []history.FaultWindow{{Fault: "kill(node=all)", Nodes: []int{0, 1, 2, 3, 4}, Killed: true, Effective: true}},
	})
	for range 30 {
		c.runCycles(t, config, g, g.Next(config.For, search.MaxCycles))
	}
	c.want(t, `request="UPDATE jobs"[^)]*\) and after 150ms kill\(node=worker`)
	if strings.Contains(strings.Join(c.seen, "\n"), "INSERT INTO orders: drop_acks, at a restart") {
		t.Error("a request of an operation counts as one of a restart")
	}
}

func TestSlowAndSilentDependenciesBeginBesideTheSweep(t *testing.T) {
	config := shopConfig(t, 1)
	config.For *= 2
	config.Elastic = true
	c := shop().run(t, config, 1)
	if text := c.text(); strings.Contains(text, "latency") || len(c.swept(t)) == 0 {
		t.Errorf("the first cluster has:\n%s", text)
	}
	c = shop().run(t, config, 5)
	c.want(t, `latency\(nodes=db,[^)]*delay=700ms[^)]*for=12s`, `reset_connections\([^)]*silent=true`)
}
