package site_test

import (
	"path/filepath"
	"strings"
	"testing"

	"chaosctl/reports/site"
)

// maxPage is the largest size of a page in bytes.
const maxPage = 400_000

// TestPagesOfLongCampaignsAreSmall has fewer cycles than BenchmarkLongCampaign to save time. Beyond a few hundred cycles, their
// number does not affect the size of pages.
func TestPagesOfLongCampaignsAreSmall(t *testing.T) {
	t.Parallel()
	pages := build(t, writeLongCampaign(t, 1000))
	index := pages["runs/example/index.html"]
	if !strings.Contains(index, "1000 cycles with 85304 acknowledged writes") {
		t.Errorf("the page does not name all cycles: %s", firstMatch(index, `\d+ cycles with .*`))
	}
	for path, text := range pages {
		if filepath.Ext(path) == ".html" && len(text) > maxPage {
			t.Errorf("%s has %d bytes, more than %d", path, len(text), maxPage)
		}
	}
}

// BenchmarkLongCampaign measures the time for a campaign of 10,000 cycles. It must stay below 5 s. Run it with
// /usr/bin/time -v to see its memory.
func BenchmarkLongCampaign(b *testing.B) {
	dir, out := writeLongCampaign(b, 10_000), b.TempDir()
	for b.Loop() {
		if _, err := site.Build(nil, out, []string{dir}); err != nil {
			b.Fatal(err)
		}
	}
}
