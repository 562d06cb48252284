//go:build integration

package selftest_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/stats"
	"chaosctl/runner/tools/selftest"
)

// TestMutants checks that every mutant is complete.
func TestMutants(t *testing.T) {
	t.Parallel()
	var checkers, names []string
	for _, c := range check.All() {
		checkers = append(checkers, c.Name)
	}
	for _, m := range selftest.Mutants() {
		if slices.Contains(names, m.Name) {
			t.Errorf("%s is listed twice", m.Name)
		}
		names = append(names, m.Name)
		if m.Kind == "" || m.Bug == "" {
			t.Errorf("%s has no kind or no description", m.Name)
		}
		for _, c := range m.Checkers {
			if !slices.Contains(checkers, c) {
				t.Errorf("%s: unknown checker %s", m.Name, c)
			}
		}
		if len(m.Checkers) == 0 {
			t.Errorf("%s: no checkers", m.Name)
		}
	}
	if len(names) != 49 {
		t.Errorf("%d mutants, want 49", len(names))
	}
}

func TestDocsListMutants(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("README.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range selftest.Mutants() {
		if row := "| `" + m.Name + "` | " + m.Bug + " |"; !strings.Contains(string(page), row) {
			t.Errorf("README.md does not have the row %s", row)
		}
	}
}

func record(v metrics.Verdict, findings ...metrics.Finding) metrics.Record {
	return metrics.Record{Cycle: 7, Verdict: v, Findings: findings}
}

func finding(checker string, v metrics.Verdict, gating bool) metrics.Finding {
	signatures := map[string]metrics.Signature{"acked_lost": "data loss", "corrupted": "corrupted data"}
	return metrics.Finding{Checker: checker, Verdict: v, Gating: gating, Reason: "because", Signature: signatures[checker]}
}

func TestEvaluateCampaign(t *testing.T) {
	t.Parallel()
	m := selftest.Mutant{Name: "truncate", Checkers: []string{"corrupted"}}
	missed := []metrics.Record{
		record(metrics.Fail, finding("acked_lost", metrics.Fail, true)),                                                   // another checker failed
		record(metrics.Pass, finding("corrupted", metrics.Fail, false)),                                                   // not gating
		record(metrics.Inconclusive, finding("corrupted", metrics.Inconclusive, true), finding("x", metrics.Error, true)), // no failure
	}
	want := selftest.Campaign{Cycles: 3, Failed: []string{"acked_lost"}, Signatures: []metrics.Signature{"data loss"}}
	if diff := cmp.Diff(want, selftest.EvaluateCampaign(m, missed)); diff != "" {
		t.Errorf("a missed mutant (-want +got):\n%s", diff)
	}
	caught := record(metrics.Fail, finding("corrupted", metrics.Fail, true), finding("acked_lost", metrics.Fail, true))
	caught.FaultSpec = "kill"
	want = selftest.Campaign{Caught: true, Cycles: 4, Schedule: "kill", Failed: []string{"acked_lost", "corrupted"},
		Signatures: []metrics.Signature{"corrupted data", "data loss"}}
	if diff := cmp.Diff(want, selftest.EvaluateCampaign(m, append(missed, caught, record(metrics.Pass)))); diff != "" {
		t.Errorf("a caught mutant (-want +got):\n%s", diff)
	}
}

func TestNewDetection(t *testing.T) {
	t.Parallel()
	campaign := func(cycles int) selftest.Campaign {
		return selftest.Campaign{Caught: cycles > 0, Cycles: cycles, Seconds: float64(2 * cycles)}
	}
	number := func(n float64) *float64 { return &n }
	for name, test := range map[string]struct {
		cycles          []int // 0 for a campaign that missed the mutant
		caught          int
		median, seconds *float64
	}{
		"all caught":      {[]int{9, 1, 4}, 3, number(4), number(8)},
		"even number":     {[]int{9, 1, 4, 5}, 4, number(4.5), number(9)},
		"one miss of 3":   {[]int{0, 9, 1}, 2, number(9), number(18)},
		"one miss of 2":   {[]int{0, 1}, 1, nil, nil},
		"half are misses": {[]int{0, 1, 2, 0}, 2, nil, nil},
		"never caught":    {[]int{0}, 0, nil, nil},
		"no campaign":     {nil, 0, nil, nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var campaigns []selftest.Campaign
			for _, c := range test.cycles {
				campaigns = append(campaigns, campaign(c))
			}
			want := selftest.Detection{Mutant: "leak", Campaigns: campaigns, Caught: test.caught, MedianCycles: test.median, MedianSeconds: test.seconds}
			if diff := cmp.Diff(want, selftest.NewDetection(selftest.Mutant{Name: "leak"}, campaigns)); diff != "" {
				t.Errorf("detection (-want +got):\n%s", diff)
			}
		})
	}
}

func TestEvaluateControl(t *testing.T) {
	t.Parallel()
	got := selftest.EvaluateControl(metrics.Fail, []metrics.Record{
		record(metrics.Pass, finding("phantom", metrics.Fail, false)),
		record(metrics.Fail, finding("phantom", metrics.Fail, true)),
		record(metrics.Fail, finding("phantom", metrics.Fail, true)),
		record(metrics.Inconclusive, finding("phantom", metrics.Inconclusive, true)),
		record(metrics.Error, finding("harness", metrics.Error, true)),
	})
	want := selftest.Control{
		Verdict: metrics.Fail, Cycles: 5, Passed: 1, FalsePositives: 2, FalsePositiveRateUpper: stats.UpperBound(2, 5, 0.95),
		Issues: []selftest.Issue{
			{Checker: "phantom", Verdict: metrics.Fail, Cycles: 2, Example: 7, Reason: "because"},
			{Checker: "phantom", Verdict: metrics.Inconclusive, Cycles: 1, Example: 7, Reason: "because"},
			{Checker: "harness", Verdict: metrics.Error, Cycles: 1, Example: 7, Reason: "because"},
		},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("control (-want +got):\n%s", diff)
	}
}

func TestEvaluateResult(t *testing.T) {
	t.Parallel()
	median := 1.0
	good := func() selftest.Result {
		r := selftest.Result{Healthy: selftest.Control{Verdict: metrics.Pass, Cycles: 3}}
		for range 9 {
			r.Mutants = append(r.Mutants, selftest.Detection{MedianCycles: &median})
		}
		r.Mutants = append(r.Mutants, selftest.Detection{})
		return r
	}
	for name, test := range map[string]struct {
		change func(*selftest.Result)
		want   bool
	}{
		"9 of 10 mutants caught":     {func(*selftest.Result) {}, true},
		"8 of 10 mutants caught":     {func(s *selftest.Result) { s.Mutants[0].MedianCycles = nil }, false},
		"missing mutant":             {func(s *selftest.Result) { s.Mutants = s.Mutants[1:] }, false},
		"the healthy server fails":   {func(s *selftest.Result) { s.Healthy.Verdict = metrics.Fail }, false},
		"inconclusive":               {func(s *selftest.Result) { s.Healthy.Verdict = metrics.Inconclusive }, false},
		"too few cycles":             {func(s *selftest.Result) { s.Healthy.Cycles = 2 }, false},
		"no mutants and no campaign": {func(s *selftest.Result) { *s = selftest.Result{} }, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := good()
			test.change(&s)
			if s.Evaluate(10, 3); s.Passed != test.want {
				t.Errorf("passed %v, want %v", s.Passed, test.want)
			}
		})
	}
}
