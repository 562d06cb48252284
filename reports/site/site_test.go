// These tests compute a lot in one goroutine.
//ci:race never

package site_test

import (
	"html"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"chaosctl/reports/site"
)

const (
	examplePage  = "runs/example/index.html"
	failedCycle  = "runs/example/cycles/kill_primary_mid_write-c1.html"
	passedCycle  = "runs/example/cycles/partition-c1.html"
	unsureCycle  = "runs/example/cycles/clock_skew-c1.html"
	passPill     = `<span class="pill pass">`
	failPill     = `<span class="pill fail">`
	unsurePill   = `<span class="pill inconclusive">`
	noJavaScript = "<script"
)

func TestVerdictsOfPages(t *testing.T) {
	t.Parallel()
	pages := build(t, example)
	for page, want := range map[string]string{examplePage: failPill, failedCycle: failPill, passedCycle: passPill, unsureCycle: unsurePill} {
		if heading := firstMatch(pages[page], `(?s)<h1>.*?</h1>`); !strings.Contains(heading, want) {
			t.Errorf("the heading of %s is %q, want %s", page, heading, want)
		}
	}
}

// TestChartsAnswerTheirQuestion checks the findings that the charts state in words.
func TestChartsAnswerTheirQuestion(t *testing.T) {
	t.Parallel()
	pages := build(t, example)
	for page, want := range map[string]string{
		passedCycle: `After the fault, no write was acknowledged for 1\.\d+ s\. Before it, the longest gap was \d+ ms`,
		failedCycle: `the longest gap was \d+ ms`,
		examplePage: `2 of 6 cycles passed`,
	} {
		if !regexp.MustCompile(want).MatchString(pages[page]) {
			t.Errorf("%s does not say %s", page, want)
		}
	}
}

func TestSectionsAreInOrder(t *testing.T) {
	t.Parallel()
	pages := build(t, gate(t, nil))
	rest := pages["runs/gate/index.html"]
	for _, heading := range []string{
		"What was tested", "Analysis", "What the campaign proved", "For three audiences", "Bugs and fixes", "What changes next",
		"Phase 1:", "Phase 2:", "Phase 3:", "Phase 4:", "Artifacts",
	} {
		_, after, found := strings.Cut(rest, heading)
		if !found {
			t.Fatalf("%q is missing or in the wrong place", heading)
		}
		rest = after
	}
}

func TestRebuildGivesEqualBytes(t *testing.T) {
	t.Parallel()
	out := t.TempDir()
	var sites []map[string]string
	for range 2 {
		if _, err := site.Build(nil, out, []string{example}); err != nil {
			t.Fatal(err)
		}
		sites = append(sites, readFiles(t, out))
	}
	if d := cmp.Diff(sites[0], sites[1]); d != "" {
		t.Errorf("-first +second:\n%s", d)
	}
}

func TestLinksAndResources(t *testing.T) {
	t.Parallel()
	pages := build(t, example, gate(t, nil))
	links := regexp.MustCompile(`(?:href|src)="([^"]*)"`)
	for from, text := range pages {
		if filepath.Ext(from) != ".html" {
			continue
		}
		if strings.Contains(text, noJavaScript) {
			t.Errorf("%s has a script", from)
		}
		for _, match := range links.FindAllStringSubmatch(text, -1) {
			link := html.UnescapeString(match[1])
			target := path.Join(path.Dir(from), link)
			isOther := strings.HasPrefix(link, "https://example.com/") || strings.HasPrefix(link, "#") || link == "data:,"
			if _, exists := pages[target]; !exists && !isOther {
				t.Errorf("%s links to %s, which does not exist", from, link)
			}
		}
	}
}

// TestSiteWithinTheCampaign builds the site twice, so that the second one could copy the first.
func TestSiteWithinTheCampaign(t *testing.T) {
	t.Parallel()
	dir := writeFiles(t, "example", readFiles(t, example))
	for range 2 {
		if _, err := site.Build(nil, filepath.Join(dir, "site"), []string{dir}); err != nil {
			t.Fatal(err)
		}
	}
	for path := range readFiles(t, filepath.Join(dir, "site")) {
		if strings.Contains(path, "artifacts/site") {
			t.Errorf("the site contains itself: %s", path)
		}
	}
}

func TestBuildKeepsOtherFolders(t *testing.T) {
	t.Parallel()
	out := writeFiles(t, "home", map[string]string{"letter.txt": "mine", "runs/old.txt": "mine too"})
	if _, err := site.Build(nil, out, []string{example}); err == nil || !strings.Contains(err.Error(), "has other files") {
		t.Errorf("error %v, want one about other files", err)
	}
	if files := readFiles(t, out); len(files) != 2 {
		t.Errorf("the folder has %d files, want the 2 old ones", len(files))
	}
}

func TestBuildRefusesFoldersWithoutCampaign(t *testing.T) {
	t.Parallel()
	if _, err := site.Build(nil, t.TempDir(), []string{t.TempDir()}); err == nil || !strings.Contains(err.Error(), "has no campaign") {
		t.Errorf("error %v, want one about a missing campaign", err)
	}
}

// TestDataIsEscaped uses hostile texts in every file that people or servers write.
func TestDataIsEscaped(t *testing.T) {
	t.Parallel()
	const hostile = `<img src=x onerror=alert(1)>\u202e\u001b[31m`
	insights := `{"gate":{"headline":"` + hostile + "`code <b>`" + `","bugs":[{"title":"` + hostile + `","fixed_in":[
		{"label":"bad","url":"javascript:alert(1)"},{"label":"good","url":"https://example.com/1"}]}]}}`
	text := build(t, gate(t, map[string]string{
		"analysis/run-insights.json": insights,
		"phase2.json":                `{"pass":true,"reasons":["` + hostile + `"]}`,
	}))["runs/gate/index.html"]
	for _, forbidden := range []string{"<img", "javascript:", "\u202e", "\x1b"} {
		if strings.Contains(text, forbidden) {
			t.Errorf("the page contains %q", forbidden)
		}
	}
	for _, want := range []string{"&lt;img src=x", "<code>code &lt;b&gt;</code>", `<a href="https://example.com/1">good</a>`} {
		if !strings.Contains(text, want) {
			t.Errorf("the page lacks %q", want)
		}
	}
}

// TestHistoryContradictsRecord changes the record of a failed cycle to a pass.
func TestHistoryContradictsRecord(t *testing.T) {
	t.Parallel()
	files := readFiles(t, example)
	dir := writeFiles(t, "edited", files)
	records := regexp.MustCompile(`"verdict":"fail"`).ReplaceAllString(files["chaos-report.jsonl"], `"verdict":"pass"`)
	if err := os.WriteFile(filepath.Join(dir, "chaos-report.jsonl"), []byte(records), 0o644); err != nil {
		t.Fatal(err)
	}
	page := build(t, dir)[examplePage]
	if !strings.Contains(page, "the record says pass, but the history says fail") || !strings.Contains(page, failPill) {
		t.Error("the page does not report the contradiction")
	}
}

func firstMatch(text, pattern string) string { return regexp.MustCompile(pattern).FindString(text) }
