package site

import (
	"cmp"
	"slices"
	"time"

	"chaosctl/metrics"
	"chaosctl/reports/charts"
)

// indexPage is the list of campaigns.
type indexPage struct {
	Campaigns []indexRow // newest first
	Counts    metrics.Tally
	History   charts.Chart
	Failures  []*trackedFailure
}

type indexRow struct {
	ID, Slug, Ref, Headline string
	Service                 metrics.Service
	Verdict                 metrics.Verdict
	StartedAt, CompletedAt  time.Time
	Cycles                  int
	Skipped                 int // histories that were not evaluated
	Phases                  []phase
	recovery                time.Duration
	failures                []metrics.Failure
	known                   []metrics.KnownSummary
}

// Time returns when the campaign ended, or began.
func (r indexRow) Time() time.Time {
	if r.CompletedAt.IsZero() {
		return r.StartedAt
	}
	return r.CompletedAt
}

func newIndexRow(c *campaign) indexRow {
	r := indexRow{
		ID: c.ID, Slug: c.Slug, Ref: c.Summary.AIMemoryGitRef, Verdict: c.Verdict, Cycles: len(c.cycles), Skipped: c.Skipped, Phases: c.Phases,
		StartedAt: c.Summary.StartedAt, CompletedAt: c.Summary.CompletedAt, Headline: headline(c), Service: c.Summary.Service,
		failures: c.Summary.Failures, known: c.Summary.Known,
	}
	if c.Insights != nil {
		r.Headline = cmp.Or(c.Insights.Headline, r.Headline)
	}
	for _, f := range c.Summary.Faults {
		if f.ConvergeP95 != nil {
			r.recovery = max(r.recovery, time.Duration(*f.ConvergeP95*float64(time.Millisecond)))
		}
	}
	return r
}

func (w *writer) writeIndex(index *indexPage) error {
	var runs []charts.Run
	for _, row := range slices.Backward(index.Campaigns) {
		index.Counts.Add(row.Verdict)
		runs = append(runs, charts.Run{Name: row.ID, Verdict: row.Verdict, Recovery: row.recovery})
	}
	if len(runs) > 1 {
		index.History = charts.History(runs)
	}
	index.Failures = trackFailures(index.Campaigns)
	return w.writePage("index.html", "index.html", page{Title: "Campaigns", Data: index})
}
