package site_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"chaosctl/metrics/history"
	"chaosctl/reports"
	"chaosctl/reports/site"
)

// example is a recorded campaign of six cycles. The cycles with partition pass, those with kill_primary_mid_write fail, and
// those with clock_skew are inconclusive.
const example = "../testdata/example"

// build writes a site and returns the text of each page by its path.
func build(t *testing.T, sources ...string) map[string]string {
	t.Helper()
	out := t.TempDir()
	if _, err := site.Build(nil, out, sources); err != nil {
		t.Fatal(err)
	}
	return readFiles(t, out)
}

func readFiles(t *testing.T, dir string) map[string]string {
	t.Helper()
	files := map[string]string{}
	err := fs.WalkDir(os.DirFS(dir), ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := os.ReadFile(filepath.Join(dir, path))
		files[path] = string(text)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// writeFiles creates the folder of a campaign and returns its path.
func writeFiles(t *testing.T, name string, files map[string]string) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), name)
	for path, text := range files {
		path = filepath.Join(dir, path)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// writeLongCampaign repeats the cycles of the example, and returns the path of the new campaign.
func writeLongCampaign(tb testing.TB, cycles int) string {
	tb.Helper()
	must := func(err error) {
		tb.Helper()
		if err != nil {
			tb.Fatal(err)
		}
	}
	dir := filepath.Join(tb.TempDir(), "long")
	must(os.MkdirAll(filepath.Join(dir, reports.HistoryDir), 0o755))
	records, err := os.ReadFile(filepath.Join(example, reports.RecordsFile))
	must(err)
	lines := strings.Split(strings.TrimSpace(string(records)), "\n")
	var all bytes.Buffer
	for i, line := range lines {
		var r struct {
			Cycle int    `json:"cycle"`
			Fault string `json:"fault"`
		}
		must(json.Unmarshal([]byte(line), &r))
		info, h, err := reports.ReadHistory(filepath.Join(example, reports.HistoryDir, fmt.Sprintf("%s-c%d.hist.gz", r.Fault, r.Cycle)))
		must(err)
		for i := i; i < cycles; i += len(lines) {
			info.Cycle = i/len(lines)*2 + r.Cycle // the example has two cycles of each fault
			all.WriteString(strings.Replace(line, fmt.Sprintf(`{"cycle":%d,`, r.Cycle), fmt.Sprintf(`{"cycle":%d,`, info.Cycle), 1) + "\n")
			var encoded bytes.Buffer
			must(history.Encode(&encoded, info, &h))
			must(os.WriteFile(filepath.Join(dir, reports.HistoryDir, fmt.Sprintf("%s-c%d.hist.gz", r.Fault, info.Cycle)), encoded.Bytes(), 0o644))
		}
	}
	must(os.WriteFile(filepath.Join(dir, reports.RecordsFile), all.Bytes(), 0o644))
	summary, err := os.ReadFile(filepath.Join(example, reports.SummaryFile))
	must(err)
	planned := strings.NewReplacer(`"planned": 6`, fmt.Sprintf(`"planned": %d`, cycles), `"cycles": 2`, fmt.Sprintf(`"cycles": %d`, cycles))
	must(os.WriteFile(filepath.Join(dir, reports.SummaryFile), []byte(planned.Replace(string(summary))), 0o644))
	return dir
}
