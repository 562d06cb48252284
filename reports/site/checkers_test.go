package site_test

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
	"chaosctl/reports"
	"chaosctl/reports/evaluation"
	"chaosctl/reports/site"
	"chaosctl/reports/timeline"
)

// ownCampaign is a stored campaign with a checker that is not built in.
type ownCampaign struct {
	dir      string
	checkers []check.Checker
	info     history.CycleInfo
	history  history.History
	record   metrics.Record
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// storeOwn stores three copies of a recorded cycle that passes the built-in checkers.
func storeOwn(t *testing.T, found metrics.Finding, change func(*history.History)) ownCampaign {
	t.Helper()
	c := ownCampaign{dir: t.TempDir(), checkers: append(check.All(), check.Checker{
		Name: "in_order", Definition: "Messages keep their order.", Guarantee: "fifo", Check: func(*check.Cycle) metrics.Finding { return found },
	})}
	var err error
	c.info, c.history, err = reports.ReadHistory(filepath.Join(example, "history/partition-c1.hist.gz"))
	must(t, err)
	h := &c.history
	change(h)
	h.Checkers = check.Names(c.checkers, h.Expectations.Family)
	verdict, findings := check.EvaluateWith(c.checkers, h)
	var records bytes.Buffer
	var summary metrics.SummaryBuilder
	const cycles = 3
	for cycle := 1; cycle <= cycles; cycle++ {
		c.info.Cycle = cycle
		var encoded bytes.Buffer
		must(t, history.Encode(&encoded, c.info, h))
		must(t, reports.WriteHistory(c.dir, c.info.Fault, cycle, encoded.Bytes()))
		c.record = metrics.NewRecord(c.info, h, verdict, findings)
		must(t, json.NewEncoder(&records).Encode(c.record))
		summary.Add(c.record)
	}
	must(t, os.WriteFile(filepath.Join(c.dir, reports.RecordsFile), records.Bytes(), 0o644))
	must(t, reports.WriteSummary(c.dir, summary.Summary(metrics.CampaignInfo{
		ID: c.info.Campaign, Planned: cycles, Faults: []string{c.info.Fault}, Config: map[string]any{"checkers": h.Checkers},
	})))
	return c
}

// outputs returns the pages and the texts about the campaign, after checking that every reader gives the same verdict.
func (c ownCampaign) outputs(t *testing.T, checkers []check.Checker, want metrics.Verdict) string {
	t.Helper()
	var text bytes.Buffer
	for _, limit := range []int{0, 1} {
		report, result := evaluation.Verify(c.dir, evaluation.Options{Checkers: checkers, MaxHistories: limit})
		if report.Verdict != want || result.Summary.Faults[0].Cycles.Count(want) != 3 {
			t.Errorf("at most %d histories: got %v, want %v: %q", limit, report.Verdict, want, report.Reasons)
		}
		must(t, reports.PrintSummary(&text, result.Summary, reports.Style{}))
		must(t, reports.WriteJUnit(&text, result.Summary))
		must(t, reports.WriteMetrics(&text, result.Summary))
		must(t, json.NewEncoder(&text).Encode(result.Summary))
	}
	explained := evaluation.Explain(c.dir, c.info, &c.history, timeline.Options{Checkers: checkers})
	if explained.Verdict != want {
		t.Errorf("the timeline says %v, want %v", explained.Verdict, want)
	}
	must(t, reports.PrintTimeline(&text, explained, reports.TimelineStyle{}))

	live, err := site.NewLive(c.dir, c.dir)
	must(t, err)
	live.Checkers = checkers
	must(t, live.Update())
	results, err := live.Results()
	must(t, err)
	out := t.TempDir()
	_, err = site.Build(checkers, out, []string{c.dir})
	must(t, err)
	pages := readFiles(t, out)
	pages["live.html"] = string(results)
	for path, page := range pages {
		if filepath.Ext(path) != ".html" {
			continue
		}
		if !strings.Contains(page, `class="pill `+want.String()) || want != metrics.Pass && strings.Contains(page, `class="pill pass`) {
			t.Errorf("%s does not have the verdict %v", path, want)
		}
		text.WriteString(page)
	}
	return text.String()
}

func expect(t *testing.T, text string, present, absent []string) {
	t.Helper()
	for _, part := range slices.Concat(present, absent) {
		if got := strings.Contains(text, part); got != slices.Contains(present, part) {
			t.Errorf("the outputs contain %q: %v", part, got)
		}
	}
}

// withAndWithoutHistories calls a test twice.
func (c ownCampaign) withAndWithoutHistories(t *testing.T, test func()) {
	t.Helper()
	test()
	must(t, os.RemoveAll(filepath.Join(c.dir, reports.HistoryDir)))
	test()
}

func TestMissingCheckerIsNeverAPass(t *testing.T) {
	t.Parallel()
	c := storeOwn(t, check.Pass(), func(*history.History) {})
	c.withAndWithoutHistories(t, func() {
		c.outputs(t, c.checkers, metrics.Pass)
		expect(t, c.outputs(t, nil, metrics.Inconclusive), []string{"lacks the checker in_order"}, []string{"verdict_changed"})
	})
}

func TestFailureOfAMissingCheckerStays(t *testing.T) {
	t.Parallel()
	c := storeOwn(t, check.FailAt([]int{3, 5}, "5 overtook 3"), asQueue)
	c.withAndWithoutHistories(t, func() {
		for _, checkers := range [][]check.Checker{c.checkers, nil} {
			expect(t, c.outputs(t, checkers, metrics.Fail),
				[]string{"broken guarantees: fifo", "operation 3: ", "operation 5: ", `{"send":"<b> "}`, "◀ 5 overtook 3"}, []string{"\x1b"})
		}
	})
}

func asQueue(h *history.History) {
	h.Expectations.Family, h.Observations = "queue", nil
	for i := range h.Operations {
		op := &h.Operations[i]
		op.Key, op.Hash, op.Data = "", "", "{\"send\":\"<b>\x1b\"}"
	}
}

func TestOtherFamilyClaimsNothingAboutRows(t *testing.T) {
	t.Parallel()
	c := storeOwn(t, check.Pass(), asQueue)
	if r := c.record; len(r.Flags)+len(r.FinalCounts)+len(r.ConvergeMS) > 0 || r.ConvergenceBound != nil || r.CountNode1 != nil || r.Acked != r.OK {
		t.Errorf("got the record %+v", r)
	}
	c.withAndWithoutHistories(t, func() {
		expect(t, c.outputs(t, c.checkers, metrics.Pass),
			[]string{`"lost":null`, `"legacy_convergence_bound":null`, `chaosctl_lost_writes{fault="partition"} NaN`, "no claim about them"},
			[]string{"writes survived", "writes lost", "was lost", "were lost", "not counted", "never happened", " rows"})
	})
}

func TestControlPasses(t *testing.T) {
	t.Parallel()
	c := storeOwn(t, check.Pass(), func(h *history.History) {
		h.Expectations.Control, h.FaultWindows = true, nil
	})
	c.withAndWithoutHistories(t, func() {
		expect(t, c.outputs(t, c.checkers, metrics.Pass), []string{"(a control without faults)", "The control without faults passed"},
			[]string{"failed on purpose", "No fault had", "during the fault", "Cycles with faults"})
	})
}
