package site

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/reports"
	"chaosctl/reports/charts"
	"chaosctl/reports/timeline"
)

// cyclePage is the page of a cycle.
type cyclePage struct {
	*cycle
	Campaign, Dir  string
	Name           string // of the file
	Verdict        metrics.Verdict
	Record         metrics.Record
	Findings       []metrics.Finding // the deciding ones first
	Timeline       charts.Chart
	Evaluated      metrics.Verdict   // by today's checkers
	Explained      timeline.Timeline // the events explain the verdict
	Events         []reports.EventLine
	Witnesses      []witness
	Charts         []charts.Chart
	Unacknowledged []operation
	MoreOperations int
	Previous, Next *cyclePage
	file           string // the history
}

// witness is an anomaly with its chart.
type witness struct {
	metrics.Witness
	Chart charts.Chart
}

// operation is a write without an acknowledgement.
type operation struct {
	Key, Node, Error string
	Code             int
	Outcome          string
	Began, Latency   string
}

// Limits for the lists of a page.
const (
	maxOperations = 40
	maxEvents     = 40
)

func newCyclePage(c *campaign, one *cycle, info history.CycleInfo, h *history.History) *cyclePage {
	verdict, findings := c.judge.History(h, one.failures)
	record := metrics.NewRecord(info, h, verdict, findings)
	if one.old != nil {
		record = record.WithStoredVerdict(*one.old)
	}
	record = record.WithDiagnoses(reports.ReadDiagnoses(filepath.Join(c.Dir, one.trial)))
	if one.trial != "" {
		record.Purpose = metrics.ForTrial
	}
	p := &cyclePage{
		cycle: one, Campaign: c.ID, Dir: c.Dir, Name: c.histories.page(one), file: c.histories.path(one.Fault, one.Spec, one.Number),
		Verdict: record.Verdict, Evaluated: verdict, Record: record, Findings: slices.Clone(record.Findings),
		Explained: timeline.FromFindings(info, h, record.Findings, timeline.Options{Checkers: c.judge.Checkers(), Passed: &c.passed, Stored: &record}),
	}
	p.Explained.AddNeeds(c.Summary.Failures)
	p.Timeline = charts.TimelineOfFailures(h, p.Explained.Failures)
	p.Events = reports.EventLines(p.Explained.Story(), maxEvents)
	slices.SortStableFunc(p.Findings, func(a, b metrics.Finding) int { return cmp.Compare(importance(b), importance(a)) })
	for _, f := range p.Findings {
		for _, w := range f.Witnesses {
			p.Witnesses = append(p.Witnesses, witness{w, charts.Witness(w)})
		}
	}
	if h.HasRows() {
		p.Charts = append(p.Charts, charts.Convergence(h))
	}
	if !h.IsControl() {
		p.Charts = append(p.Charts, charts.Outcomes(outcomesOf(record)))
	}
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.Kind == history.Read || op.Outcome == history.OK {
			continue
		}
		if len(p.Unacknowledged) == maxOperations {
			p.MoreOperations++
			continue
		}
		o := operation{
			Key: cmp.Or(op.Key, fmt.Sprintf("operation %d", op.Index)), Node: h.Roles.Label(op.Node), Code: op.Code, Error: op.Error, Outcome: op.Outcome.String(),
			Began: charts.FormatDuration(op.Invoked), Latency: "never",
		}
		if op.Returned != history.Never {
			o.Latency = charts.FormatDuration(op.Latency())
		}
		p.Unacknowledged = append(p.Unacknowledged, o)
	}
	return p
}

// importance orders findings: those that decide the verdict first, and properties that the cycle did not test last.
func importance(f metrics.Finding) int {
	switch {
	case f.Gating && f.Verdict == metrics.Fail:
		return 5
	case f.Gating && f.Verdict != metrics.Pass:
		return 4
	case f.Verdict == metrics.Fail:
		return 3
	case f.Gating:
		return 2
	case f.Verdict == metrics.Pass:
		return 1
	}
	return 0
}

// linkNeighbours links the page with those before and after it.
func (p *cyclePage) linkNeighbours(pages []*cyclePage, i int) {
	if i > 0 {
		p.Previous = pages[i-1]
	}
	if i+1 < len(pages) {
		p.Next = pages[i+1]
	}
}

// Folder returns the name of the campaign's folder. The whole path would tell readers of a published site about the host.
func (p *cyclePage) Folder() string { return filepath.Base(p.Dir) }

// Arguments returns the arguments that select the cycle, for several commands that run next to the campaign's folder.
func (p *cyclePage) Arguments() string { return p.arguments(p.Folder()) }

func (c *cycle) arguments(dir string) string {
	if c.trial != "" {
		return reports.ShellPath(filepath.Join(dir, c.trial))
	}
	return fmt.Sprintf("%s --fault %s --cycle %d", reports.ShellPath(dir), reports.ShellQuote(cmp.Or(c.group.spec, c.Fault)), c.Number)
}
