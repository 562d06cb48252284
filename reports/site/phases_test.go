package site_test

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"

	"github.com/rogpeppe/go-internal/txtar"
)

// gate copies a release gate that passed, with some of its files replaced. The text "-" removes a file.
func gate(t *testing.T, changed map[string]string) string {
	t.Helper()
	files := readFiles(t, "../testdata/gate")
	maps.Copy(files, changed)
	maps.DeleteFunc(files, func(_, text string) bool { return text == "-" })
	return writeFiles(t, "gate", files)
}

func TestGateVerdicts(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		files      map[string]string
		pill, says string
	}{
		"complete": {nil, passPill, "all memories came back"},
		"stopped in phase 2": {
			map[string]string{"phase2.json": "", "phase3.json": "-", "phase4.json": "-"}, unsurePill, "This phase has no result",
		},
		"phase 4 is a log": {
			map[string]string{"phase4.json": "[chaos]\n{\n  \"total_writes\": 5000,\n  \"total_ok\": 0\n}\n"}, unsurePill, "0 of 5000 writes were acknowledged",
		},
		"a low bound":     {map[string]string{"phase4.json": `{"pass":true,"convergence_by_fault":{"kill":0.25}}`}, failPill, "0.25"},
		"a long log":      {map[string]string{"phase4.json": strings.Repeat("[chaos] cycle\n", 1_000_000)}, unsurePill, "This is only its beginning"},
		"without summary": {map[string]string{"campaign-summary.json": "-"}, unsurePill, "campaign-summary.json is missing"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			pages := build(t, gate(t, test.files))
			page := pages["runs/gate/index.html"]
			if heading := firstMatch(page, `(?s)<h1>.*?</h1>`); !strings.Contains(heading, test.pill) {
				t.Errorf("the heading is %q, want %s", heading, test.pill)
			}
			if !strings.Contains(page, test.says) {
				t.Errorf("the page does not say %q", test.says)
			}
			if len(page) > maxPage {
				t.Errorf("the page has %d bytes", len(page))
			}
		})
	}
}

// TestIrregularRuns builds a site about all stored runs that test package verify, and compares the verdicts. Their comments have a line
// with the verdict, and lines with files to remove.
func TestIrregularRuns(t *testing.T) {
	t.Parallel()
	archives, err := filepath.Glob("../verify/testdata/*.txtar")
	if err != nil || len(archives) < 40 {
		t.Fatalf("%d archives, %v", len(archives), err)
	}
	complete, err := txtar.ParseFile("../verify/testdata/complete.txtar")
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range archives {
		t.Run(strings.TrimSuffix(filepath.Base(path), ".txtar"), func(t *testing.T) {
			t.Parallel()
			archive, err := txtar.ParseFile(path)
			if err != nil {
				t.Fatal(err)
			}
			files := map[string]string{}
			for _, file := range slices.Concat(complete.Files, archive.Files) {
				files[file.Name] = string(file.Data)
			}
			verdict := ""
			for line := range strings.Lines(string(archive.Comment)) {
				switch key, value, _ := strings.Cut(strings.TrimSpace(line), " "); key {
				case "verdict":
					verdict = value
				case "remove":
					delete(files, value)
				}
			}
			if len(files) == 0 {
				files["campaign.json"] = "{}" // marks the folder as a campaign
			}
			if index := build(t, writeFiles(t, "a run [1] %2e..", files))["index.html"]; !strings.Contains(index, `<span class="pill `+verdict+`">`) {
				t.Errorf("the index does not say %s", verdict)
			}
		})
	}
}

// TestRecordsWithoutHistories removes the histories, so that only the records are left as evidence.
func TestRecordsWithoutHistories(t *testing.T) {
	t.Parallel()
	files := readFiles(t, example)
	maps.DeleteFunc(files, func(path, _ string) bool { return strings.HasPrefix(path, "history/") })
	if pages := build(t, writeFiles(t, "example", files)); !strings.Contains(pages[examplePage], "2 of 6 cycles passed") {
		t.Error("the page does not show the records")
	}
	// A record with counts only is no evidence for a pass.
	files["chaos-report.jsonl"] = `{"cycle":1,"fault":"kill","writes":100,"ok":3,"quorum_not_met":0,"fail":97,"count_node0":"ERR","count_node1":"3","count_node2":"3","convergence_bound":1,"verdict":"pass"}` + "\n"
	if pages := build(t, writeFiles(t, "example", files)); strings.Contains(pages[examplePage], passPill) {
		t.Error("a campaign without evidence passed")
	}
}

// TestFailedPhaseIsExplained checks the texts about a failure that no fault has caused.
func TestFailedPhaseIsExplained(t *testing.T) {
	t.Parallel()
	page := build(t, gate(t, map[string]string{
		"analysis/run-insights.json": "-",
		"phase2.json":                `{"pass":false,"verdict":"fail","total_writes":200,"ok":200,"counts":{"a":200,"b":200,"c":166},"reasons":["node c lacks 34 writes"]}`,
	}))["runs/gate/index.html"]
	for _, want := range []string{
		"Bugs and fixes", "phase 2 (federation) failed", "166 rows after 200 acknowledged writes; node c lacks 34 writes", "The service did not work as guaranteed.",
	} {
		if !strings.Contains(page, want) {
			t.Errorf("the page does not say %q", want)
		}
	}
	if strings.Contains(page, "failed on purpose") {
		t.Error("the page blames a fault")
	}
}

// TestReconstructedRun checks that a page says who made its files, and that it has no control characters, which HTML does not allow.
func TestReconstructedRun(t *testing.T) {
	t.Parallel()
	page := build(t, gate(t, map[string]string{
		"campaign-summary.json": `{"campaign_id":"gate\u0001\u0085","overall_pass":true,"_reconstructed_from":"logs","_reconstruction_note":"phase 1 ran, but its files are lost"}`,
		"phase2.json":           `{"pass":false,"reasons":["a\u0000b\u001b[31m\uffff"]}`,
	}))["runs/gate/index.html"]
	if want := "campaign-summary.json was reconstructed from logs: phase 1 ran, but its files are lost."; !strings.Contains(page, want) {
		t.Errorf("the page does not say %q", want)
	}
	for _, c := range page {
		if c != '\n' && c != '\t' && unicode.IsControl(c) || c == utf8.RuneError || c == 0xffff {
			t.Fatalf("the page has the character %U", c)
		}
	}
}
