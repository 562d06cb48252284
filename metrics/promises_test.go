package metrics_test

import (
	"strings"
	"testing"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

func TestOnlyItsEventExercisesAPromise(t *testing.T) {
	t.Parallel()
	type change = func(*history.History)
	unchanged := func(*history.History) {}
	cutPower := func(nodes ...int) change {
		return func(h *history.History) {
			h.FaultWindows[0].Nodes = nodes
			h.FaultWindows[0].Facts = map[string]int64{history.DisksCut: 1}
		}
	}
	noCrash := func(h *history.History) {
		h.FaultWindows[0].Killed = false
		h.Exits = nil
	}
	readAlone := func(h *history.History) {
		cutPower(0)(h)
		h.Observations = []history.Observation{read(history.AtFirst, 0, 600*time.Millisecond)}
	}
	killIn := func(role history.Role) change {
		return func(h *history.History) {
			h.Roles = history.Roles{role, {Name: "app", Count: 2, Serves: true, HoldsData: true}}
			h.Expectations.Nodes = 4
			h.Leaders = nil
			h.Writers = []int{2, 3}
		}
	}
	worker := history.Role{Name: "worker", Count: 2}
	for name, test := range map[string]struct {
		change  change
		promise string
		want    metrics.Exercise
	}{
		"a kill":                     {unchanged, "durable", metrics.Exercised},
		"no crash":                   {noCrash, "durable", metrics.Untested},
		"a kill before any write":    {func(h *history.History) { h.Operations = h.Operations[1:] }, "durable", metrics.Untested},
		"a kill without data":        {killIn(worker), "durable", metrics.Untested},
		"no power cut":               {unchanged, "synced", metrics.Untested},
		"a power cut of all":         {cutPower(0, 1, 2), "synced", metrics.Exercised},
		"peers repair the power cut": {cutPower(0), "synced", metrics.Untested},
		"the disk is read alone":     {readAlone, "synced", metrics.Exercised},
		"no promise to sync":         {func(h *history.History) { h.Expectations.Guarantees.Unsynced = true }, "synced", ""},
		"three copies":               {unchanged, "converges", metrics.Exercised},
		"one copy":                   {func(h *history.History) { h.Expectations.Nodes = 1 }, "converges", metrics.Untested},
		"a dead database":            {killIn(history.Role{Name: "db", Count: 2, HoldsData: true}), "failover", metrics.Exercised},
		"a dead worker":              {killIn(worker), "failover", metrics.Untested},
		"a dead cache":               {killIn(history.Role{Name: "cache", Count: 2, HoldsData: true, Optional: true}), "failover", metrics.Untested},
		"an intact disk":             {unchanged, "rejoins-after-data-loss", metrics.Untested},
		"a lost disk":                {func(h *history.History) { h.FaultWindows[0].Disk = history.DiskEmpty }, "rejoins-after-data-loss", metrics.Exercised},
		"no checker":                 {unchanged, "linearizable", metrics.Untested},
	} {
		h := afterKill(200 * time.Millisecond)
		h.Expectations.Guarantees.Convergent = true
		h.Expectations.Guarantees.RejoinsAfterDataLoss = true
		test.change(h)
		r := metrics.NewRecord(cycleInfo(), h, metrics.Pass, []metrics.Finding{upheld("durable"), upheld("converges")})
		s := metrics.Summarize(metrics.CampaignInfo{Planned: 1}, []metrics.Record{r})
		if got := r.Guarantees[test.promise]; got != test.want || s.Verdict != metrics.Pass {
			t.Errorf("%s: %s is %q, want %q; the verdict is %v %q", name, test.promise, got, test.want, s.Verdict, s.Reasons)
		}
	}
}

func upheld(guarantee string) metrics.Finding {
	return metrics.Finding{Checker: guarantee, Guarantee: guarantee, Verdict: metrics.Pass, Gating: true}
}

func TestDurableApplicationNeedsAnInvariantAboutItsOperations(t *testing.T) {
	t.Parallel()
	for condition, want := range map[string]metrics.Exercise{".healthy": metrics.Untested, "length >= ($acked | length)": metrics.Exercised} {
		h := afterKill(200 * time.Millisecond)
		h.Expectations.Family = history.Applications
		h.Invariants = []history.Invariant{{Name: "kept", Condition: condition, Evaluations: []history.Evaluation{{Holds: true, Final: true, Ended: time.Minute}}}}
		findings := []metrics.Finding{upheld("kept"), {Checker: "false_ack", Guarantee: "durable", Verdict: metrics.Inconclusive}}
		if got := metrics.NewRecord(cycleInfo(), h, metrics.Pass, findings).Guarantees["durable"]; got != want {
			t.Errorf("%s: durable is %q, want %q", condition, got, want)
		}
	}
}

func TestOnlyMissedTimeLimitsCountAsStarved(t *testing.T) {
	t.Parallel()
	starved := func(checker string) metrics.Finding {
		return metrics.Finding{Checker: checker, Verdict: metrics.Inconclusive, Gating: true, Numbers: map[string]float64{metrics.StarvedNumber: 900}}
	}
	slow := starved(metrics.RecoveryTimeCheck)
	for name, test := range map[string]struct {
		findings []metrics.Finding
		want     bool
	}{
		"a slow restart":    {[]metrics.Finding{slow}, true},
		"another doubt":     {[]metrics.Finding{{Checker: metrics.RecoveryTimeCheck, Verdict: metrics.Inconclusive, Gating: true}}, false},
		"a loss":            {[]metrics.Finding{slow, {Verdict: metrics.Fail, Gating: true}}, false},
		"a possible loss":   {[]metrics.Finding{slow, {Verdict: metrics.Inconclusive, Gating: true, Keys: []string{"a"}}}, false},
		"a false invariant": {[]metrics.Finding{slow, starved("orders_are_kept")}, false},
	} {
		if got := metrics.IsOnlyStarved(test.findings); got != test.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestSummaryReportsStarvedRepeats(t *testing.T) {
	t.Parallel()
	s := metrics.Summarize(metrics.CampaignInfo{}, []metrics.Record{{Cycle: 1, StarvedRepeats: 2}, {Cycle: 2, StarvedRepeats: 1}})
	if s.StarvedRepeats != 3 || !strings.Contains(strings.Join(s.Notes, "\n"), "starved: 3") {
		t.Errorf("%d repeats, with the notes %q", s.StarvedRepeats, s.Notes)
	}
}
