package site

import (
	"path/filepath"
	"slices"
	"time"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/problem"
	"chaosctl/reports"
	"chaosctl/reports/charts"
	"chaosctl/reports/internal/known"
)

// result is the beginning of the page of a campaign. It has the figures of the terminal, in the same order.
type result struct {
	Problems    []shownProblem
	Failures    []failure // of the cycles with an error or without a verdict
	Known       []failure
	Unmatched   []string // sentences about entries of known failures
	Entries     []string // lines that make the failures known
	Narrower    []string // lines that replace entries which accept several failures
	Guarantees  guaranteeTable
	Unexercised []string      // guarantees
	Compared    []string      // sentences about the extent of the comparison of the database
	Behaviour   *charts.Chart // nil unless the campaign is a search
	OutagePage  *cyclePage    // nil if the cycle with the longest outage has no history
	Outages     int           // cycles whose outage is known
}

type shownProblem struct {
	Number  int
	Line    string
	Example failure
	Others  []failure
}

type failure struct {
	metrics.Failure
	AllCycles int        // of the campaign
	Page      *cyclePage // nil if its cycle has no history
}

// Evidence returns the sentences about its example.
func (f failure) Evidence() []string { return reports.Evidence(f.Failure) }

// Command returns the command that explains a failure with a page.
func (f failure) Command() string {
	command := "chaosctl show " + f.Page.Arguments()
	if f.Key != "" {
		command += " --key " + reports.ShellQuote(f.Key)
	}
	return command
}

// ReplayCommand returns the command that replays the reproducer of a failure.
func (f failure) ReplayCommand() string { return "chaosctl replay " + reports.ShellPath(f.Reproducer) }

func newResult(c *campaign, pages, trials []*cyclePage) result {
	pageOf := func(group string, number int) *cyclePage {
		if i := slices.IndexFunc(pages, func(p *cyclePage) bool { return p.is(group, number) }); i >= 0 {
			return pages[i]
		}
		return nil
	}
	s := &c.Summary
	r := result{Guarantees: c.guarantees.table(s.Search), Unmatched: known.Unmatched(*s), Entries: known.Entries(s.Failures)}
	r.Narrower = known.Narrower(s.Known)
	if compared, leftOut := s.Database.DescribeCoverage(); compared != "" {
		r.Compared = append([]string{compared}, each.Map(leftOut, func(text string) string { return "not compared: " + text })...)
	}
	r.Compared = append(r.Compared, s.Races.Describe()...)
	link := func(f metrics.Failure) failure {
		f = problem.Smallest(f)
		f.Reason = c.withoutFolder(f.Reason)
		if inside, err := filepath.Rel(c.Dir, f.Reproducer); err == nil && f.Reproducer != "" && filepath.IsLocal(inside) {
			f.Reproducer = filepath.Join(filepath.Base(c.Dir), inside)
		} else if filepath.IsAbs(f.Reproducer) { // a regression test; pages have no paths of the host
			f.Reproducer = filepath.Join(filepath.Base(filepath.Dir(f.Reproducer)), filepath.Base(f.Reproducer))
		}
		if i := slices.IndexFunc(trials, func(p *cyclePage) bool { return p.trial == f.Cause.Folder }); i >= 0 {
			return failure{f, len(c.cycles), trials[i]}
		}
		return failure{f, len(c.cycles), pageOf(f.Fault, f.Cycle)}
	}
	for i, p := range problem.List(*s) {
		shown := shownProblem{Number: i + 1, Line: p.String(), Example: link(p.Failures[0])}
		for _, f := range p.Failures[1:] {
			shown.Others = append(shown.Others, link(f))
		}
		r.Problems = append(r.Problems, shown)
	}
	for _, f := range s.Failures {
		if f.Known {
			r.Known = append(r.Known, link(f))
		} else if f.Verdict != metrics.Fail {
			r.Failures = append(r.Failures, link(f))
		}
	}
	for _, g := range s.Guarantees {
		if g.Exercised == 0 {
			r.Unexercised = append(r.Unexercised, g.Guarantee)
		}
	}
	if s.Search != nil {
		r.Behaviour = new(behaviourChart(s.Search, c.cycles))
	}
	for i := range c.cycles {
		if c.cycles[i].outage != nil {
			r.Outages++
		}
	}
	if o := s.LongestOutage; o != nil {
		r.OutagePage = pageOf(o.Fault, o.Cycle)
	}
	return r
}

// behaviourChart leaves out long times without a cycle, such as the night before a campaign was resumed.
func behaviourChart(search *metrics.SearchSummary, cycles []cycle) charts.Chart {
	const longestPause = time.Minute
	ordered := make([]*cycle, len(cycles))
	for i := range cycles {
		ordered[i] = &cycles[i]
	}
	slices.SortFunc(ordered, func(a, b *cycle) int { return a.started.Compare(b.started) })
	offsets := map[int64]time.Duration{} // by the start of a cycle
	var origin time.Time
	var end time.Duration
	for _, c := range ordered {
		if c.started.Sub(origin) > end+longestPause {
			origin = c.started.Add(-end)
		}
		offset := c.started.Sub(origin)
		offsets[c.started.UnixNano()], end = offset, max(end, offset+c.duration)
	}
	times := each.Map(search.FirstSeen, func(at time.Time) time.Duration { return offsets[at.UnixNano()] })
	return charts.NewBehaviour(times, offsets[search.LastQuarter.UnixNano()], end)
}
