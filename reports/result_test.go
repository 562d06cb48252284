package reports_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/mattn/go-runewidth"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/problem"
	"chaosctl/reports"
)

func printResult(t *testing.T, s metrics.Summary, style reports.Style) string {
	t.Helper()
	var out strings.Builder
	command := func(verb, _ string, cycle int) []string {
		return []string{"chaosctl", verb, style.Dir, fmt.Sprint("--cycle ", cycle)}
	}
	if err := reports.PrintResult(&out, s, reports.ResultStyle{Style: style, Command: command}); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func TestPrintResult(t *testing.T) {
	golden(t, "result_pass.txt", []byte(printResult(t, summary(unchanged), reports.Style{Dir: "runs/v0-r1"})))
	golden(t, "result_fail.txt", []byte(printResult(t, summary(failing), reports.Style{Dir: "runs/v0-r1"})))
}

func TestResultHasEachFailureOnceWithItsSimplestSchedule(t *testing.T) {
	var records []metrics.Record
	for i, faults := range []int{3, 1, 2} {
		r := record(fmt.Sprint("fault", i), i+1)
		r.Verdict, r.Generated, r.FaultSpec, r.FaultWindows = metrics.Fail, true, fmt.Sprint("schedule", i), make([]history.FaultWindow, faults)
		r.Findings = []metrics.Finding{
			{Checker: "acked_lost", Guarantee: "durable", Verdict: metrics.Fail, Gating: true, Rank: 1, Reason: "gone"},
			{Checker: "lost_update", Guarantee: "durable", Verdict: metrics.Fail, Gating: true, Rank: 2, Reason: "older"},
		}
		for i := range r.Findings {
			r.Findings[i].Signature = "data loss"
			r.Findings[i].Title = "Acknowledged writes are lost"
		}
		records = append(records, r)
	}
	const want = `
  seen in 3 of 3 cycles (cycle 2)
  gone
  Faults     schedule1
  Explain    chaosctl show x --cycle 2
  Reproduce  chaosctl replay x --cycle 2

`
	for range 2 {
		if got := printResult(t, metrics.Summarize(metrics.CampaignInfo{}, records), reports.Style{Dir: "x"}); !strings.Contains(got, want) || strings.Count(got, "gone") != 1 {
			t.Errorf("want\n%s\nin\n%s", want, got)
		}
		slices.Reverse(records)
	}
}

func TestAnyResultFitsOneScreen(t *testing.T) {
	for seed := range uint64(150) {
		random := rand.New(rand.NewPCG(seed, 0))
		text := func() string {
			return strings.Repeat([]string{"word, ", "x", "漢字", "\x1b[2J\n", "\xff "}[random.IntN(5)], random.IntN(80))
		}
		var records []metrics.Record
		for cycle := range random.IntN(20) {
			r := record(fmt.Sprint("fault", random.IntN(40)), cycle+1)
			r.Verdict = []metrics.Verdict{metrics.Pass, metrics.Fail, metrics.Error, metrics.Inconclusive}[random.IntN(4)]
			r.Generated, r.FaultSpec, r.Outage = seed%2 == 0, text(), &metrics.Outage{MS: 13700}
			r.Findings = []metrics.Finding{{Checker: fmt.Sprint("checker", cycle), Guarantee: text(), Verdict: r.Verdict, Gating: true, Reason: text(), Hint: text()}}
			records = append(records, r)
		}
		gate, _ := metrics.ParseGate("outage_max<2s")
		s := metrics.Summarize(metrics.CampaignInfo{ID: text(), Service: metrics.Service{Name: text()}, Stopped: text(), Gates: []metrics.Gate{gate}}, records)
		got := printResult(t, s, reports.Style{Dir: strings.Repeat("d", 1+random.IntN(70)), ASCII: seed%3 == 0, Resume: "resume", StoredRuns: []string{text()}})
		lines := strings.Split(strings.TrimSuffix(got, "\n"), "\n")
		isWide := func(line string) bool { return new(runewidth.Condition).StringWidth(line) > 80 }
		if len(lines) > 23 || slices.ContainsFunc(lines, isWide) || strings.Contains(got, "\x1b") {
			t.Fatalf("seed %d: the result does not fit:\n%s", seed, got)
		}
		if len(problem.List(s)) > 0 && (!strings.Contains(got, " 1. ") || !strings.Contains(got, "chaosctl show")) {
			t.Fatalf("seed %d: the first problem or its command is missing:\n%s", seed, got)
		}
	}
}

func TestReportsOpenWithTheSameProblems(t *testing.T) {
	s := summary(failing)
	example := s.Failures[0]
	s.Failures = nil
	for i, kind := range []string{"power_cut", "kill", "stop"} {
		f := example
		f.Title = fmt.Sprint("Bug ", i)
		f.Signature = metrics.Signature(f.Title)
		f.Reason = strings.Repeat("a long response ", 50)
		f.Cause = metrics.Attribution{Faults: []string{kind}, Shown: true, Harshness: 3 - i}
		f.Entries = []metrics.KnownFailure{{Signature: f.Signature}}
		s.Failures = append(s.Failures, f)
	}
	s.Notes = []string{strings.Repeat("a long note ", 50)}
	s.AddNote(metrics.AdviceNote, "a missing statement would explain acked_lost: stale_reads")
	var markdown strings.Builder
	if err := reports.WriteMarkdown(&markdown, s, reports.Style{}, reports.MaxMarkdown); err != nil {
		t.Fatal(err)
	}
	for _, got := range []string{printResult(t, s, reports.Style{Dir: "x"}), markdown.String()} {
		for _, want := range []string{"1. Bug 2, after stop", "2. Bug 1, after kill", "3. Bug 0", `{signature: "Bug 0"`, "would explain"} {
			if !strings.Contains(got, want) {
				t.Errorf("want %q in\n%s", want, got)
			}
		}
	}
}

func TestResultShortensThePathOfAReproducer(t *testing.T) {
	s := summary(failing)
	s.Failures[0].Reproducer = "/home/shop/runs/loss.yaml"
	var out strings.Builder
	style := reports.ResultStyle{ShortPath: func(path string) string { return strings.TrimPrefix(path, "/home/shop/") }}
	if err := reports.PrintResult(&out, s, style); err != nil || !strings.Contains(out.String(), "chaosctl replay runs/loss.yaml") {
		t.Errorf("got %v:\n%s", err, &out)
	}
}

func TestFullResultKeepsTheResponseThatBrokeAnInvariant(t *testing.T) {
	for _, response := range []string{`the response was {"charges": 2}`, "the first response was status 404"} {
		s := summary(failing)
		s.Failures[0].Reason = strings.Repeat("a long course of events, ", 80) + "faults: kill; " + response
		if got := printResult(t, s, reports.Style{Dir: "x"}); !strings.Contains(got, response) {
			t.Errorf("want %q in\n%s", response, got)
		}
	}
}

func TestFullResultOfASearchSaysHowMuchIsUntested(t *testing.T) {
	s := summary(failing)
	s.Search = &metrics.SearchSummary{Targets: &metrics.TargetSummary{Seen: 802, Tried: 16}}
	s.Failures[0].Reason = strings.Repeat("a long course of events, ", 80)
	got := printResult(t, s, reports.Style{Dir: "x"})
	if !strings.Contains(got, "Not tested 98 % of the faults") {
		t.Errorf("the share is missing:\n%s", got)
	}
	for _, detail := range []string{"acked_lost", "fault_effect", "targets", "bound", "guarantee"} {
		if strings.Contains(got, detail) {
			t.Errorf("%q should need --verbose:\n%s", detail, got)
		}
	}
}

func TestResultNamesGuaranteesOfReplicasOnlyIfThereAreSome(t *testing.T) {
	for databases, wantsReplicas := range map[int]bool{1: false, 2: true} {
		r := metrics.Record{
			Cycle: 1, Fault: "kill", FaultSpec: "kill", Verdict: metrics.Pass,
			Roles:      history.Roles{{Name: "web", Count: 2, Serves: true}, {Name: "db", Count: databases, HoldsData: true}},
			Guarantees: map[string]metrics.Exercise{"catches-up": metrics.Untested, "synced": metrics.Untested},
		}
		got := printResult(t, metrics.Summarize(metrics.CampaignInfo{}, []metrics.Record{r}), reports.Style{})
		if strings.Contains(got, "catches up") != wantsReplicas || !strings.Contains(got, "writes survive a power cut") {
			t.Errorf("with %d databases:\n%s", databases, got)
		}
	}
}
