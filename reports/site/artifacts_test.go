package site_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"chaosctl/reports/site"
)

// TestPathOfTheCampaign writes the same folder in several ways.
func TestPathOfTheCampaign(t *testing.T) {
	t.Parallel()
	absolute, err := filepath.Abs(example)
	if err != nil {
		t.Fatal(err)
	}
	want := build(t, absolute)
	if want["runs/example/artifacts/history/partition-c1.hist.gz"] == "" {
		t.Error("the artifacts lack the history of a cycle with a page")
	}
	link := filepath.Join(t.TempDir(), "example")
	if err := os.Symlink(absolute, link); err != nil {
		t.Fatal(err)
	}
	for name, path := range map[string]string{"relative": example, "link": link} {
		if diff := cmp.Diff(want, build(t, path)); diff != "" {
			t.Errorf("the site of the %s path differs from that of the absolute one (-want +got):\n%.2000s", name, diff)
		}
	}
}

// TestUnreadableFile has a folder in the place of a file, which nobody can read.
func TestUnreadableFile(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"phase4.json", "campaign-summary.json", "chaos-report.jsonl", "history"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir, out := gate(t, nil), t.TempDir()
			if err := os.RemoveAll(filepath.Join(dir, name)); err != nil {
				t.Fatal(err)
			}
			replacement := filepath.Join(dir, name, "x.hist.gz")
			if err := os.MkdirAll(replacement, 0o755); err != nil {
				t.Fatal(err)
			}
			result, err := site.Build(nil, out, []string{dir, example})
			if err != nil {
				t.Fatal(err)
			}
			if len(result.Problems) == 0 {
				t.Error("no problem is reported")
			}
			pages := readFiles(t, out)
			if heading := firstMatch(pages["runs/gate/index.html"], `(?s)<h1>.*?</h1>`); heading == "" || firstMatch(heading, passPill) != "" {
				t.Errorf("the heading is %q, want no pass", heading)
			}
		})
	}
}

// TestErrorKeepsTheEarlierSite makes the new site fail with a folder in the place of its list of hashes.
func TestErrorKeepsTheEarlierSite(t *testing.T) {
	t.Parallel()
	out := t.TempDir()
	if _, err := site.Build(nil, out, []string{example}); err != nil {
		t.Fatal(err)
	}
	want := readFiles(t, out)
	if _, err := site.Build(nil, out, []string{example, gate(t, map[string]string{"SHA256SUMS/x": "a file"})}); err == nil {
		t.Fatal("there is no error")
	}
	if diff := cmp.Diff(want, readFiles(t, out)); diff != "" {
		t.Errorf("the earlier site changed (-want +got):\n%.2000s", diff)
	}
}
