package site

import (
	"cmp"
	"path/filepath"
	"regexp"

	"chaosctl/reports"
)

// trialFolder matches the folder of a trial and its number. Any other path comes from a damaged file.
var trialFolder = regexp.MustCompile(`^trials/(\d+)$`)

// trialPages returns a page for each trial that is the example of a failure.
func trialPages(c *campaign) (pages []*cyclePage) {
	for _, f := range c.Summary.Failures {
		if match := trialFolder.FindStringSubmatch(f.Cause.Folder); f.Trial != nil && match != nil {
			if page := trialPage(c, match[0], match[1]); page != nil {
				pages = append(pages, page)
			}
		}
	}
	return pages
}

// trialPage returns nil if the trial cannot be read. The verdict does not depend on it.
func trialPage(c *campaign, folder, number string) *cyclePage {
	dir := filepath.Join(c.Dir, folder)
	for r, recordErr := range reports.Records(dir) {
		info, h, err := reports.ReadCycle(dir, reports.CycleSelector{Cycle: r.Cycle})
		if cmp.Or(recordErr, err) != nil {
			break
		}
		if len(r.Diagnoses) == 0 {
			continue
		}
		one := newCycle(r.Verdict, r)
		one.trial = folder
		one.Notable = "it is the smallest case of a failure"
		page := newCyclePage(c, &one, info, &h)
		page.Name = "trial-" + number + ".html"
		return page
	}
	return nil
}
