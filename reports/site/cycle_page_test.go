package site_test

import (
	"html"
	"os"
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/reports/site"
)

// TestCommandsNameTheFolder has a folder that a shell and flags would misunderstand.
func TestCommandsNameTheFolder(t *testing.T) {
	t.Parallel()
	page := build(t, writeFiles(t, "-it's $HOME", readFiles(t, example)))[passedCycle]
	if want := `chaosctl replay './-it'\''s $HOME' --fault 'partition(`; !strings.Contains(html.UnescapeString(page), want) {
		t.Errorf("the page lacks the command %s", want)
	}
	if folder := os.TempDir(); strings.Contains(page, folder) {
		t.Errorf("the page reveals the folder %s", folder)
	}
}

func TestPagesHaveTheDatabaseAndTheOriginOfALineAsText(t *testing.T) {
	t.Parallel()
	c := storeOwn(t, metrics.Finding{Verdict: metrics.Fail, Gating: true, Reason: "wrong order"}, func(h *history.History) {
		twice := history.Part{Place: history.Place{Table: "<i>charges"}, State: history.PartTwice}
		h.Database = &history.Database{Compared: 1, Effects: []history.Effect{{Operation: "pay", Parts: []history.Part{twice}}}}
		h.Output = []history.OutputLine{{Line: "gone", Level: history.LevelError, Location: "<i>web.js:26"}}
	})
	out := t.TempDir()
	_, err := site.Build(c.checkers, out, []string{c.dir})
	must(t, err)
	const difference = "pay is done twice: too much in &lt;i&gt;charges"
	var campaigns, cycles int
	for path, page := range readFiles(t, out) {
		switch {
		case !strings.HasSuffix(path, ".html") || !strings.Contains(page, difference):
		case strings.Contains(page, "<code>at &lt;i&gt;web.js:26</code>"):
			cycles++
		case strings.Contains(page, "the database was compared after 3 faults"):
			campaigns++
		}
	}
	if campaigns != 1 || cycles != 3 {
		t.Errorf("%d pages of campaigns and %d of cycles have it, want 1 and 3", campaigns, cycles)
	}
}
