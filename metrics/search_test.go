package metrics_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/profile"
)

// generatedCycles returns passes on clusters of ten cycles each.
func generatedCycles(count int, hasEffect bool) (records []metrics.Record) {
	for i := range count {
		kind := []string{"kill", "pause"}[i%2]
		r := metrics.Record{
			Cycle: i + 1, Fault: kind, FaultSpec: fmt.Sprintf("after %dms %s", i, kind), Generated: true, Verdict: metrics.Pass, Acked: 5,
			StartedAt: time.Unix(int64(i), 0), Reached: []string{metrics.LogBehaviour + "1"}, Probes: &metrics.WriteCount{},
			FaultWindows: []history.FaultWindow{{Fault: kind + "(node=1)", Effective: hasEffect}, {Fault: "reorder"}},
			Findings: []metrics.Finding{
				{Checker: metrics.AckedLostCheck, Verdict: metrics.Pass, Gating: true}, {Checker: metrics.FaultEffectCheck, Verdict: metrics.Pass, Gating: hasEffect},
			},
		}
		if i%10 > 0 {
			r.PrecededBy = []history.Attempt{{Cycle: i/10*10 + 1, Attempt: 1}}
		}
		records = append(records, r)
	}
	return records
}

func TestSummaryOfASearch(t *testing.T) {
	records, facts := generatedCycles(40, true), metrics.CampaignInfo{Offered: []string{"kill", "latency(delay=1s)"}}
	s := metrics.Summarize(facts, records)
	if s.Verdict != metrics.Pass || len(s.Faults) != 2 || s.Clusters != 4 || *s.Upper < 0.5 || s.Search.Late != 0 {
		t.Errorf("%v with %d groups, the claim %q, and %+v", s.Verdict, len(s.Faults), s.Text, s.Search)
	}
	records[39].Reached = []string{metrics.FileBehaviour + "create *.snap"}
	text := strings.Join(metrics.Summarize(facts, records).Search.Describe(), "\n")
	for _, want := range []string{"on 4 clusters: kill 20, pause 20", "effect: reorder", "time: latency", "create *.snap", "still appearing: 1 of 2"} {
		if !strings.Contains(text, want) {
			t.Errorf("no %q in %s", want, text)
		}
	}
	records[0].Guarantees = map[string]metrics.Exercise{"failover": metrics.Missed}
	if s := metrics.Summarize(facts, records); s.Verdict != metrics.Inconclusive {
		t.Errorf("%v, although failover was never exercised", s.Verdict)
	}
}

func TestSearchWithoutEffectIsInconclusive(t *testing.T) {
	if s := metrics.Summarize(metrics.CampaignInfo{}, generatedCycles(5, false)); s.Verdict != metrics.Inconclusive || s.Counted != 0 {
		t.Errorf("%v, and %d cycles count", s.Verdict, s.Counted)
	}
}

func TestSequentialTestCountsClusters(t *testing.T) {
	test := metrics.SequentialTest{Rate: 0.2, GoodRate: 0.02, Confidence: 0.95}
	if r := test.Evaluate(generatedCycles(40, true)); r.Counted != 4 || r.Decision != metrics.Continue {
		t.Errorf("%+v", r)
	}
}

func TestSearchThatSkipsThePromisedCycleIsInconclusive(t *testing.T) {
	const promise = "promise synced"
	for name, test := range map[string]struct {
		targets profile.Targets
		verdict metrics.Verdict
		text    string
	}{
		"skipped":   {profile.Targets{Seen: []string{promise, "a"}, Tried: []string{"a"}}, metrics.Inconclusive, "2 targets seen, 1 tried"},
		"tried":     {profile.Targets{Seen: []string{promise, "a"}, Tried: []string{promise}}, metrics.Pass, "2 targets seen, 1 tried"},
		"ruled out": {profile.Targets{Seen: []string{"a"}}, metrics.Pass, "1 targets seen, 0 tried"},
	} {
		records := generatedCycles(2, true)
		records[0].Guarantees = map[string]metrics.Exercise{"synced": metrics.Untested}
		records[1].Targets = test.targets
		if s := metrics.Summarize(metrics.CampaignInfo{}, records); s.Verdict != test.verdict || s.Search.Targets.String() != test.text {
			t.Errorf("%s: %v with %v", name, s.Verdict, s.Search.Targets)
		}
	}
}
