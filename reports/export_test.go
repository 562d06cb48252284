package reports_test

import (
	"bytes"
	"encoding/csv"
	"encoding/xml"
	"errors"
	"io"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/reports"
	"chaosctl/test/support/needs"
)

// gated adds a gate that is met, one that is missed, and one without data.
func gated(s metrics.Summary) metrics.Summary {
	s.Gates = []metrics.GateResult{
		{Gate: "converge_p95<2s", Verdict: metrics.Pass, Fault: "partition(for=500ms)", ValueMS: new(160.0)},
		{Gate: "converge_max<10ms", Verdict: metrics.Fail, Fault: "partition(for=500ms)", ValueMS: new(160.0), Reason: "converge_max is 160ms"},
		{Gate: "write_p99<1s", Verdict: metrics.Inconclusive, Reason: "no cycle measured write_p99"},
	}
	s.Verdict, s.OverallPass = metrics.Fail, false
	return s
}

func exportedSummaries() map[string]metrics.Summary {
	missing := summary(unchanged)
	missing.Verdict, missing.Faults[1].Verdict = metrics.Inconclusive, metrics.Inconclusive
	missing.Reasons = []string{"partition: 3 of 4 cycles have a record"}
	missing.Subjects = []metrics.Reason{{Fault: "partition", Text: "3 of 4 cycles have a record"}}
	stopped := summary(unchanged)
	stopped.Verdict, stopped.Reasons = metrics.Inconclusive, []string{"the campaign ended early: no space"}
	return map[string]metrics.Summary{
		"pass": summary(unchanged), "fail": summary(failing), "missing records": missing, "stopped": stopped, "gates": gated(summary(unchanged)),
		"error": summary(func(_ string, r *metrics.Record) {
			r.Verdict = metrics.Error
			r.Findings = append(r.Findings, metrics.Finding{Checker: "host", Verdict: metrics.Error, Gating: true, Reason: "disk full"})
		}),
		"uncovered": summary(func(_ string, r *metrics.Record) {
			r.Verdict = metrics.Inconclusive
			r.Findings = append(r.Findings, metrics.Finding{Checker: "fault_coverage", Verdict: metrics.Inconclusive, Gating: true})
		}),
		"empty": metrics.Summarize(metrics.CampaignInfo{ID: "x"}, nil),
	}
}

type testSuites struct {
	Suites []struct {
		Name   string `xml:"name,attr"`
		Tests  int    `xml:"tests,attr"`
		Errors int    `xml:"errors,attr"`
		Cases  []struct {
			Name    string    `xml:"name,attr"`
			Failure *struct{} `xml:"failure"`
			Error   *struct {
				Message string `xml:"message,attr"`
			} `xml:"error"`
		} `xml:"testcase"`
		Failures int `xml:"failures,attr"`
	} `xml:"testsuite"`
}

func parseJUnit(t *testing.T, summaries ...metrics.Summary) (parsed testSuites, failures, errs int) {
	t.Helper()
	var text bytes.Buffer
	if err := reports.WriteJUnit(&text, summaries...); err != nil {
		t.Fatal(err)
	}
	if err := xml.Unmarshal(text.Bytes(), &parsed); err != nil {
		t.Fatalf("%v\n%s", err, text.String())
	}
	for _, suite := range parsed.Suites {
		f, e := 0, 0
		for _, c := range suite.Cases {
			if c.Failure != nil {
				f++
			}
			if c.Error != nil {
				e++
			}
		}
		diff(t, []int{len(suite.Cases), f, e}, []int{suite.Tests, suite.Failures, suite.Errors})
		failures, errs = failures+f, errs+e
	}
	return parsed, failures, errs
}

// CI systems look at failures and errors only, so these must agree with the verdict.
func TestJUnitAgreesWithTheVerdict(t *testing.T) {
	for name, s := range exportedSummaries() {
		_, failures, errs := parseJUnit(t, s)
		if (failures > 0) != (s.Verdict == metrics.Fail) || (failures+errs > 0) != (s.Verdict != metrics.Pass) {
			t.Errorf("%s: verdict %v, %d failures, %d errors", name, s.Verdict, failures, errs)
		}
	}
}

// TestJUnitIsComplete checks the elements and attributes that the schemas of Ant and Jenkins require.
func TestJUnitIsComplete(t *testing.T) {
	for name, s := range exportedSummaries() {
		var text bytes.Buffer
		if err := reports.WriteJUnit(&text, s); err != nil {
			t.Fatal(err)
		}
		var children []string // of the current suite
		required := map[string][]string{
			"testsuite": {"id", "name", "package", "hostname", "timestamp", "tests", "failures", "errors", "time"},
			"testcase":  {"name", "classname", "time"}, "failure": {"message", "type"}, "error": {"message", "type"}, "property": {"name", "value"},
		}
		for decoder := xml.NewDecoder(&text); ; {
			token, err := decoder.Token()
			if errors.Is(err, io.EOF) {
				break
			} else if err != nil {
				t.Fatal(err)
			}
			switch element := token.(type) {
			case xml.StartElement:
				var attributes []string
				for _, a := range element.Attr {
					attributes = append(attributes, a.Name.Local)
					if a.Value == "" && element.Name.Local == "testsuite" {
						t.Errorf("%s: a suite has an empty %s", name, a.Name.Local)
					}
				}
				diff(t, required[element.Name.Local], attributes)
				children = append(children, element.Name.Local)
			case xml.EndElement:
				if element.Name.Local == "testsuite" {
					diff(t, []string{"system-out", "system-err"}, children[len(children)-2:])
					children = nil
				}
			}
		}
	}
}

func TestJUnitExplainsMissingRecords(t *testing.T) {
	parsed, _, _ := parseJUnit(t, exportedSummaries()["missing records"])
	partition := parsed.Suites[2]
	last := partition.Cases[len(partition.Cases)-1]
	if partition.Name != "partition(for=500ms)" || last.Name != "complete" || last.Error == nil || last.Error.Message != "3 of 4 cycles have a record" {
		t.Errorf("%+v", partition)
	}
}

// FuzzExports uses texts that come from the system under test.
func FuzzExports(f *testing.F) {
	f.Add("]]> \x00\x1b[2J \xff \ufffe </failure> & \" \n|`<script>")
	f.Fuzz(func(t *testing.T, text string) {
		s := gated(summary(func(fault string, r *metrics.Record) {
			failing(fault, r)
			r.FaultSpec = text
			for i := range r.Findings {
				r.Findings[i].Reason, r.Findings[i].Keys = text, []string{text}
			}
		}))
		s.CampaignID, s.AIMemoryGitRef, s.Gates[1].Reason = text, text, text
		parseJUnit(t, s)
		var markdown bytes.Buffer
		if err := reports.WriteMarkdown(&markdown, s, reports.Style{Reproduce: text}, 5000); err != nil || markdown.Len() > 5000 {
			t.Errorf("%d bytes of Markdown, %v", markdown.Len(), err)
		}
		for line := range strings.Lines(markdown.String()) {
			if strings.HasPrefix(line, "<details>") && strings.Count(line, "<") != 3 {
				t.Errorf("a text is not escaped: %s", line)
			}
		}
	})
}

func TestMarkdown(t *testing.T) {
	var out bytes.Buffer
	style := reports.Style{Reproduce: "chaosctl replay runs/v0-r1 --cycle 3", Explain: "chaosctl show runs/v0-r1 --cycle 3"}
	if err := reports.WriteMarkdown(&out, gated(summary(failing)), style, reports.MaxMarkdown); err != nil {
		t.Fatal(err)
	}
	golden(t, "fail.md", out.Bytes())
}

func TestMarkdownLeavesOutDetails(t *testing.T) {
	s := summary(failing)
	for i := range s.Faults[1].Checks {
		s.Faults[1].Checks[i].Reason = strings.Repeat("x", 5000)
	}
	var out bytes.Buffer
	if err := reports.WriteMarkdown(&out, s, reports.Style{}, 1500); err != nil {
		t.Fatal(err)
	}
	if out.Len() > 1500 || !strings.HasPrefix(out.String(), "## ❌ FAIL") || !strings.HasSuffix(out.String(), "left out because of their size.\n\n") {
		t.Errorf("%d bytes:\n%s", out.Len(), out.String())
	}
}

// TestMetricsAreValid lets Prometheus check the metrics of all kinds of campaigns.
func TestMetricsAreValid(t *testing.T) {
	needs.Long(t)
	promtool, err := exec.LookPath("promtool")
	if err != nil {
		t.Fatalf("this test needs the program promtool, on Debian: apt-get install prometheus: %v", err)
	}
	for name, s := range exportedSummaries() {
		s.CampaignID = "a \"quoted\" \\ id\n\xff"
		var text bytes.Buffer
		if err := reports.WriteMetrics(&text, s); err != nil {
			t.Fatal(err)
		}
		check := exec.CommandContext(t.Context(), promtool, "check", "metrics")
		check.Stdin = bytes.NewReader(text.Bytes())
		if out, err := check.CombinedOutput(); err != nil || len(out) > 0 {
			t.Errorf("%s: %v\n%s\n%s", name, err, out, text.String())
		}
	}
}

// TestLastMetricsSkipDamagedSummaries has an old campaign whose summary is empty.
func TestLastMetricsSkipDamagedSummaries(t *testing.T) {
	damaged, intact := t.TempDir(), t.TempDir()
	if err := os.WriteFile(filepath.Join(damaged, reports.SummaryFile), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := reports.WriteSummary(intact, summary(unchanged)); err != nil {
		t.Fatal(err)
	}
	var text bytes.Buffer
	if err := reports.WriteLastMetrics(&text, []string{damaged, intact}); err != nil || !strings.Contains(text.String(), `verdict{verdict="pass"} 1`) {
		t.Errorf("%v\n%s", err, text.String())
	}
}

func TestMetricsFileKeepsTheLastPass(t *testing.T) {
	path := filepath.Join(t.TempDir(), "chaosctl.prom")
	passed, failed := summary(unchanged), summary(failing)
	failed.CompletedAt = passed.CompletedAt.Add(24 * time.Hour)
	for i, step := range []struct {
		summary metrics.Summary
		want    string
	}{{failed, "0"}, {passed, "1.795417283e+09"}, {failed, "1.795417283e+09"}} {
		if err := reports.WriteMetricsFile(path, step.summary); err != nil {
			t.Fatal(err)
		}
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(string(text), "\nchaosctl_campaign_last_pass_timestamp_seconds "+step.want+"\n") {
			t.Errorf("step %d: want %s in\n%s", i, step.want, text)
		}
	}
	if files, _ := os.ReadDir(filepath.Dir(path)); len(files) != 1 {
		t.Errorf("other files remain: %v", files)
	}
}

func TestCSV(t *testing.T) {
	lost := record("partition", 2)
	failing("partition", &lost)
	lost.Cycle, lost.Verdict = 3, metrics.Fail
	lost.LostAcked = []string{"c3-w1"}
	lost.Findings = append(lost.Findings,
		metrics.Finding{Checker: "recovery_time", Verdict: metrics.Pass, Numbers: map[string]float64{"outage_ms": 12.5}})
	lost.LatencyByPhase = map[history.Phase]metrics.PhaseLatency{history.DuringFault: {P95: 201.5}}
	var out bytes.Buffer
	if err := reports.WriteCSV(&out, []metrics.Record{record("partition", 1), lost}); err != nil {
		t.Fatal(err)
	}
	rows, err := csv.NewReader(&out).ReadAll()
	if err != nil || len(rows) != 3 {
		t.Fatalf("%d rows, %v", len(rows), err)
	}
	got := map[string]string{}
	for i, name := range rows[0] {
		got[name] = rows[2][i]
	}
	for name, want := range map[string]string{
		"cycle": "3", "verdict": "fail", "not_passed": "fault_effect", "lost": "1", "failover_ms": "12.5", "write_during_p95_ms": "201.5", "write_after_p95_ms": "",
	} {
		if got[name] != want {
			t.Errorf("%s is %q, want %q", name, got[name], want)
		}
	}
}

func TestExportsReportWriteErrors(t *testing.T) {
	s := summary(failing)
	for name, write := range map[string]func(io.Writer) error{
		"junit":      func(w io.Writer) error { return reports.WriteJUnit(w, s) },
		"markdown":   func(w io.Writer) error { return reports.WriteMarkdown(w, s, reports.Style{}, math.MaxInt) },
		"prometheus": func(w io.Writer) error { return reports.WriteMetrics(w, s) },
		"csv":        func(w io.Writer) error { return reports.WriteCSV(w, []metrics.Record{record("pause", 1)}) },
	} {
		if write(failingWriter{}) == nil {
			t.Errorf("%s: no error", name)
		}
	}
}
