package cli

import (
	"fmt"
	"slices"

	"chaosctl/metrics"
	identity "chaosctl/metrics/failure"
	"chaosctl/metrics/problem"
	"chaosctl/reports"
)

// problemAnnouncer words each problem of a running campaign once. The lines have no numbers, because a milder problem may follow.
type problemAnnouncer struct {
	style  reports.Style
	failed metrics.SummaryBuilder
	seen   []metrics.Failure
}

// add returns a line for each problem that a cycle is the first to show.
func (a *problemAnnouncer) add(r metrics.Record) (lines []string) {
	if r.Verdict != metrics.Fail || metrics.HasOnlyKnownFailures(r) {
		return nil
	}
	a.failed.Add(r)
	summary := a.failed.Summary(metrics.CampaignInfo{})
	for _, p := range problem.List(summary) {
		if !slices.ContainsFunc(p.Failures, a.hasSeen) {
			lines = append(lines, fmt.Sprintf("%s cycle %d: %s", a.style.Sign(metrics.Fail), r.Cycle, oneLine(p.String())))
		}
	}
	a.seen = summary.Failures
	return lines
}

func (a *problemAnnouncer) hasSeen(f metrics.Failure) bool {
	return slices.ContainsFunc(a.seen, func(other metrics.Failure) bool { return !other.Known && other.ID().Is(f.ID(), identity.Overlapping) })
}
