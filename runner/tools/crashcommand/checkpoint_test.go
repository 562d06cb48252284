package crashcommand

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/runner/tools/journal"
)

func TestJournalHasTheResultSoFar(t *testing.T) {
	t.Parallel()
	passed := func(number int) Point { return Point{Number: number, Fault: kill, Verdict: metrics.Pass} }
	failed := Point{Number: 2, Fault: kill, Verdict: metrics.Fail, Problems: []Problem{{Signature: "damaged file: a"}}}
	for name, test := range map[string]struct {
		states  [][]Point // of the report, one after the other
		verdict metrics.Verdict
		summary string
	}{
		"no point":   {[][]Point{{}}, metrics.Inconclusive, "did not finish: 0 of 3"},
		"all pass":   {[][]Point{{passed(1)}, {passed(1), passed(2), passed(3)}}, metrics.Inconclusive, "did not finish: 3 of 3"},
		"a failure":  {[][]Point{{failed}, {failed, passed(3)}}, metrics.Fail, "1 of 2 crash points fail; the sweep did not finish"},
		"revised":    {[][]Point{{passed(1), failed}, {passed(1), passed(2)}}, metrics.Inconclusive, "did not finish: 2 of 3"},
		"taken back": {[][]Point{{failed}, {passed(3)}}, metrics.Inconclusive, "did not finish: 1 of 3"},
	} {
		dir := t.TempDir()
		writer := journal.New(dir)
		var steps checkpoints
		r := Task{Public: Settings{Command: []string{"save"}}}.newReport()
		r.Total = 3
		for _, r.Points = range test.states {
			writer.Append(steps.next(r))
		}
		path := filepath.Join(dir, journal.File)
		text, _ := os.ReadFile(path)
		os.WriteFile(path, append(text, text[:len(text)/4]...), 0o644) // as on a full disk
		got, isOpen := Open(dir)
		if !isOpen || got.Verdict != test.verdict || got.Summarize().Verdict != test.verdict || !strings.Contains(got.Summary, test.summary) {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}
