package site

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// generated returns a cycle that exercised durable. Its fault reorder had no effect.
func generated(verdict metrics.Verdict, checker string, kinds ...string) metrics.Record {
	r := metrics.Record{
		Schema: metrics.Schema, Generated: true, Verdict: verdict, FaultWindows: []history.FaultWindow{{Fault: "reorder(for=1s)"}},
		Guarantees: map[string]metrics.Exercise{"durable": metrics.Exercised, "failover": metrics.Missed},
		Findings:   []metrics.Finding{{Checker: checker, Verdict: verdict, Gating: true}},
	}
	if checker == metrics.AckedLostCheck {
		r.Findings[0].Guarantee = "durable"
	}
	for _, kind := range kinds {
		r.Fault, r.FaultWindows = kinds[0], append(r.FaultWindows, history.FaultWindow{Fault: kind + "(node=1)", Effective: true})
	}
	return r
}

func TestGuaranteeTable(t *testing.T) {
	t.Parallel()
	var c guaranteeCounter
	c.add(generated(metrics.Pass, metrics.AckedLostCheck))
	c.add(generated(metrics.Pass, metrics.AckedLostCheck, "kill", "kill", "latency"))
	c.add(generated(metrics.Fail, metrics.AckedLostCheck, "kill"))
	c.add(generated(metrics.Error, metrics.HostCheck, "pause"))
	c.add(generated(metrics.Fail, metrics.RecoveryTimeCheck))
	c.add(metrics.Record{Fault: "old", Verdict: metrics.Inconclusive})
	want := guaranteeTable{
		Columns: []string{"durable", otherChecks, "failover"}, Ineffective: []string{"reorder"}, Untried: []string{"wipe"},
		Rows: []guaranteeRow{
			{"kill", 2, 0, []guaranteeCell{{1, 2}, {0, 1}, {}}},
			{"latency", 1, 0, []guaranteeCell{{0, 1}, {0, 1}, {}}},
			{noFault, 1, 0, []guaranteeCell{{}, {1, 1}, {}}},
			{"old", 1, 1, []guaranteeCell{{}, {}, {}}},
			{"pause", 1, 0, []guaranteeCell{{}, {}, {}}},
		},
	}
	if diff := cmp.Diff(want, c.table(&metrics.SearchSummary{Kinds: []metrics.KindCount{{Kind: "wipe"}}})); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
}

// TestResultOfALongSearch has a pause of a year, and its simplest failure in the last cycle.
func TestResultOfALongSearch(t *testing.T) {
	t.Parallel()
	const cycles = 100_000
	var c campaign
	var summary metrics.SummaryBuilder
	for i := range cycles {
		r := generated(metrics.Pass, metrics.AckedLostCheck, fmt.Sprint("kind", i%30))
		if i == cycles-1 {
			r = generated(metrics.Fail, metrics.AckedLostCheck, r.Fault)
		} else if i < 600 {
			r = generated(metrics.Fail, metrics.AckedLostCheck, r.Fault, "kind0")
		}
		r.Cycle, r.DurationMS, r.Reached = i+1, 1000, []string{fmt.Sprint(metrics.LogBehaviour, i/10)}
		r.StartedAt = time.Unix(int64(i), 0).UTC().AddDate(2*i/cycles, 0, 0)
		c.add(r.Verdict, r)
		summary.Add(r)
	}
	c.Summary = summary.Summary(metrics.CampaignInfo{})
	if markNotable(c.byFault(), c.markLinked()); c.cycles[cycles-1].Notable == "" {
		t.Error("the simplest failure has no page")
	}
	r := newResult(&c, nil, nil)
	if len(r.Guarantees.Rows) != 30 || len(r.Problems) != 1 || len(r.Behaviour.SVG()) > 10_000 {
		t.Errorf("%d rows, %d failures, a chart of %d bytes", len(r.Guarantees.Rows), len(r.Problems), len(r.Behaviour.SVG()))
	}
	if want := fmt.Sprintf("%d of %d ", c.Summary.Search.Late, c.Summary.Search.Behaviours); !strings.HasPrefix(r.Behaviour.Finding, want) {
		t.Errorf("finding %q, want %q", r.Behaviour.Finding, want)
	}
	if rows := r.Behaviour.Tables[0].Rows; rows[len(rows)-1][0] != "27 h 46 min" {
		t.Errorf("the chart ends at %v", rows[len(rows)-1])
	}
}
