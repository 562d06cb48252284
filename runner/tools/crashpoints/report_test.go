package crashpoints

import (
	"encoding/json"
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/reports"
	"chaosctl/runner"
	"chaosctl/runner/event"
	"chaosctl/runner/tools/journal"
)

func TestFailedSweepSaysWhatItHasChecked(t *testing.T) {
	loss := []metrics.Finding{{Checker: metrics.AckedLostCheck, Verdict: metrics.Fail}}
	r := Report{
		Coverage: Coverage{Total: 2, LiveTotal: 9, LivePlanned: 7},
	}
	r.Points = []Point{{Number: 1, Verdict: metrics.Pass}, {Number: 2, Verdict: metrics.Fail, Findings: loss}}
	r.Conclude(Task{})
	if want := "checked 2 of 2 crash points, 1 lost a write"; r.Summary != want {
		t.Errorf("got %q, want %q", r.Summary, want)
	}
	if got := r.LiveCoverage(); !strings.HasPrefix(got, "not tried") || !strings.Contains(got, "7 runs") {
		t.Errorf("got %q, want the runs that were left out", got)
	}
}

func TestJSONListsEachFailedPoint(t *testing.T) {
	r := Report{
		Coverage: Coverage{Total: 1, LiveTotal: 3, LivePlanned: 3},
		LivePoints: []Point{
			{Number: 2, Verdict: metrics.Pass}, {Number: 3, Verdict: metrics.Inconclusive, Skipped: "not reached"}, {Number: 4, Verdict: metrics.Fail},
		},
	}
	r.Points = []Point{{Number: 1, Verdict: metrics.Pass}}
	r.Conclude(Task{})
	text, err := json.Marshal(r)
	if err != nil {
		t.Fatal(err)
	}
	var got Report
	if err := json.Unmarshal(text, &got); err != nil {
		t.Fatal(err)
	}
	if got.Failed != 1 || len(got.Points) != 2 || got.Points[1].Number != got.FirstFailure || len(got.LivePoints) != 3 {
		t.Errorf("want the failed point in both lists: %s", text)
	}
	if got.Checked != 2 || got.Total != 2 || !strings.Contains(string(text), `"recorded_points":1`) {
		t.Errorf("want 2 of 2 points, of which one is recorded: %s", text)
	}
}

func TestJournalHasTheResultSoFar(t *testing.T) {
	loss := []metrics.Finding{{Checker: metrics.AckedLostCheck, Verdict: metrics.Fail, Gating: true}}
	for want, point := range map[metrics.Verdict]Point{
		metrics.Inconclusive: {Number: 1, Verdict: metrics.Pass, Acknowledged: 1},
		metrics.Fail:         {Number: 1, Verdict: metrics.Fail, Findings: loss},
	} {
		dir := t.TempDir()
		if err := reports.WriteCampaign(dir, runner.Campaign{Course: Task{Dir: dir}.Course()}); err != nil {
			t.Fatal(err)
		}
		writer := journal.New(dir)
		for kind, value := range map[event.Type]any{event.StepStarted: Coverage{Total: 1}, event.StepFinished: point} {
			step, _ := json.Marshal(value)
			writer.Append(event.Event{Type: kind, Step: step})
		}
		got, isOpen := OpenUnfinished(dir)
		if !isOpen || got.Report.Verdict != want || got.Summarize().Verdict != want || !strings.Contains(got.Report.Note, "did not finish: 1 of 1") {
			t.Errorf("got %+v, want %v", got, want)
		}
	}
}
