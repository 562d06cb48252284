package evaluation_test

import (
	"bytes"
	"compress/gzip"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
	"chaosctl/reports"
	"chaosctl/reports/evaluation"
)

// oldCampaign returns a copy of a folder that the release b1b88a4 wrote.
func oldCampaign(t *testing.T, name string) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), name)
	must(t, os.CopyFS(dir, os.DirFS(filepath.Join("../../internal/input/oldformat/testdata/b1b88a4", name))))
	return dir
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// equateHistograms compares the counts of histograms, because the bytes of deflate differ between releases of Go.
func equateHistograms() cmp.Option {
	isHistogram := func(p cmp.Path) bool { return p.Last().String() == ".HDR" }
	return cmp.FilterPath(isHistogram, cmp.Comparer(func(a, b string) bool {
		first, firstErr := hdrhistogram.Decode([]byte(a))
		second, secondErr := hdrhistogram.Decode([]byte(b))
		return a == b || firstErr == nil && secondErr == nil && first.Equals(second)
	}))
}

// TestOldCampaignsOpenWhole also compares each stored record with the one that its history gives. The two are converted separately.
func TestOldCampaignsOpenWhole(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]metrics.Verdict{
		"faults": metrics.Pass, "deletes": metrics.Pass, "failing": metrics.Fail, "interrupted": metrics.Inconclusive,
	} {
		dir := oldCampaign(t, name)
		var evaluated []metrics.Record
		report, result := evaluation.Verify(dir, evaluation.Options{
			Handle: func(_ metrics.Verdict, r metrics.Record) { evaluated = append(evaluated, r) },
		})
		if report.Verdict != want || report.Differs || len(result.Differences) > 0 || result.Histories != len(evaluated) {
			t.Errorf("%s: %v, want %v: %v, %v", name, report.Verdict, want, report.Reasons, result.Differences)
		}
		run, err := reports.ReadRun(dir)
		must(t, err)
		if diff := cmp.Diff(evaluated, run.Records, cmpopts.EquateEmpty(), equateHistograms(),
			cmpopts.IgnoreFields(metrics.Record{}, "Findings", "ConvergeMS", "ReconnectMS"),           // they are measured differently now
			cmpopts.IgnoreFields(metrics.Record{}, "WritesByNode", "Guarantees", "Excuses", "Outage"), // the release had no such fields
			cmpopts.IgnoreFields(metrics.Record{}, "Symptoms"),                                        // Failures derives them
			cmpopts.IgnoreFields(history.FaultWindow{}, "Stopped", "Isolated", "InjectStarted", "HealStarted"),
			cmpopts.IgnoreFields(history.ResourceUsage{}, "At"),
			cmp.Comparer(func(a, b time.Duration) bool { return (a - b).Abs() < time.Microsecond }), // the precision of records
		); diff != "" {
			t.Errorf("%s (-history +record):\n%s", name, diff)
		}
		for i, r := range run.Records {
			newFields := cmpopts.IgnoreFields(metrics.Symptom{}, "Suspects", "Cause", "Scope", "Loss") // the release had no such fields
			if diff := cmp.Diff(evaluated[i].Failures(), r.Failures(), newFields); diff != "" {
				t.Errorf("failures of %s (-history +record):\n%s", name, diff)
			}
			if diff := cmp.Diff(r.Findings, evaluated[i].Findings); diff != "" {
				t.Errorf("findings of %s (-stored +shown):\n%s", name, diff)
			}
			wantSameFindings(t, dir, r)
		}
	}
}

// wantSameFindings compares a migrated record with the findings that today's checkers give its history.
func wantSameFindings(t *testing.T, dir string, stored metrics.Record) {
	t.Helper()
	_, h, err := reports.ReadCycle(dir, reports.CycleSelector{Cycle: stored.Cycle, Faults: []string{stored.FaultSpec}})
	must(t, err)
	_, findings := check.Evaluate(&h)
	today := map[string]metrics.Finding{}
	for _, f := range findings {
		today[f.Checker] = f
	}
	for _, f := range stored.Findings {
		if got, found := today[f.Checker]; !found || !stored.Interrupted && (got.Verdict != f.Verdict || got.Gating != f.Gating) {
			t.Errorf("%s, cycle %d: stored %+v, evaluated %+v", stored.Campaign, stored.Cycle, f, got)
		}
	}
}

func TestOldRecordsPassWithoutHistories(t *testing.T) {
	t.Parallel()
	dir := oldCampaign(t, "faults")
	must(t, os.RemoveAll(filepath.Join(dir, reports.HistoryDir)))
	report, result := evaluation.Verify(dir, evaluation.Options{})
	if loss := result.Summary.SeededLoss; report.Verdict != metrics.Pass || loss == nil || !loss.Reported {
		t.Errorf("%v with the seeded loss %+v: %v", report.Verdict, loss, report.Reasons)
	}
}

func TestOldSummaryGivesMetrics(t *testing.T) {
	t.Parallel()
	dir := oldCampaign(t, "deletes")
	var stored, evaluated strings.Builder
	must(t, reports.WriteLastMetrics(&stored, []string{dir}))
	_, result := evaluation.Verify(dir, evaluation.Options{})
	must(t, reports.WriteMetrics(&evaluated, result.Summary))
	compared := 0
	for line := range strings.Lines(evaluated.String()) {
		if !strings.Contains(line, "seconds") && !strings.HasPrefix(line, "#") { // the old summary lacks some times
			if compared++; !strings.Contains(stored.String(), line) {
				t.Errorf("the stored summary lacks %s", line)
			}
		}
	}
	if compared == 0 {
		t.Error("there are no metrics")
	}
}

func TestHistoryIsNotStoredOverThatOfAnotherFault(t *testing.T) {
	t.Parallel()
	dir := oldCampaign(t, "faults")
	other, err := os.ReadFile(filepath.Join(dir, reports.HistoryDir, "partition_minority-c1.hist.gz"))
	must(t, err)
	must(t, os.Remove(filepath.Join(dir, reports.HistoryDir, "partition_minority-c1.hist.gz")))
	for range 2 { // the second one replaces the first
		must(t, reports.WriteHistory(dir, "partition", 1, other))
	}
	if report, result := evaluation.Verify(dir, evaluation.Options{}); result.Histories != 4 || len(result.Differences) > 0 {
		t.Errorf("%v with %d histories: %v", report.Verdict, result.Histories, result.Differences)
	}
}

func TestUnknownFormatsAreNoPass(t *testing.T) {
	t.Parallel()
	const historyFile = "history/pause-c1.hist.gz"
	for _, test := range []struct{ file, old, changed, want string }{
		{reports.CampaignFile, `"id"`, `"schema": "chaosctl/2", "id"`, `"chaosctl/2"`},
		{reports.SummaryFile, `chaosctl/1`, `chaosctl/2`, `"chaosctl/2"`},
		{reports.RecordsFile, `"schema":"chaosctl/1","campaign":"deletes"`, `"schema":"chaosctl/2","campaign":{}`, `"chaosctl/2"`},
		{historyFile, `"chaosctl-history/1"`, `"chaosctl-history/2","written_by":"v9","info":1`, `"chaosctl-history/2", written by "v9"`},
		{reports.CampaignFile, `"id"`, `"format": 1000, "id"`, "newer format 1000"},
		{reports.SummaryFile, `"schema"`, `"format": 1000, "schema"`, "newer format 1000"},
		{reports.RecordsFile, `"schema"`, `"format":1000,"schema"`, "newer format 1000"},
		{historyFile, `"schema"`, `"format":1000,"written_by":"v9","schema"`, `newer format 1000, written by "v9"`},
		{historyFile, `"durable"`, `"serializable"`, `"serializable"`},
	} {
		dir := oldCampaign(t, "deletes")
		replaceInFile(t, filepath.Join(dir, test.file), test.old, test.changed)
		report, _ := evaluation.Verify(dir, evaluation.Options{})
		if report.Verdict != metrics.Inconclusive || !strings.Contains(strings.Join(report.Reasons, "\n"), test.want) {
			t.Errorf("%s with %s: %v: %v", test.file, test.changed, report.Verdict, report.Reasons)
		}
	}
}

func replaceInFile(t *testing.T, path, old, changed string) {
	t.Helper()
	text, err := os.ReadFile(path)
	must(t, err)
	isCompressed := filepath.Ext(path) == ".gz"
	if isCompressed {
		reader, err := gzip.NewReader(bytes.NewReader(text))
		must(t, err)
		text, err = io.ReadAll(reader)
		must(t, err)
	}
	if text = bytes.Replace(text, []byte(old), []byte(changed), 1); isCompressed {
		var compressed bytes.Buffer
		writer := gzip.NewWriter(&compressed)
		_, err := writer.Write(text)
		must(t, err)
		must(t, writer.Close())
		text = compressed.Bytes()
	}
	must(t, os.WriteFile(path, text, 0o644))
}
