package site

import (
	"fmt"
	"path/filepath"
	"slices"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/reports/charts"
	"chaosctl/reports/internal/repetition"
)

// campaignPage is the page of a campaign.
type campaignPage struct {
	*campaign
	result
	Overview   []charts.Chart
	Faults     []faultSection
	Artifacts  []artifact
	OtherFiles int // that are not on the page
}

// Notes returns the notes of the summary that are no reasons, and each limit of a fault once.
func (p campaignPage) Notes() (notes []string) {
	for _, note := range append(repetition.Describe(p.Summary), p.Summary.Notes...) {
		if !slices.Contains(p.Summary.Reasons, note) {
			notes = append(notes, "Note: "+p.withoutFolder(note))
		}
	}
	for _, f := range p.Summary.Faults {
		fault := f.Fault
		if p.Summary.Search != nil { // the cycles of a group have other kinds too
			fault = "a fault"
		}
		for _, limit := range f.Limits {
			notes = each.AppendNew(notes, "Limit of "+fault+": "+limit)
		}
	}
	return notes
}

// faultSection describes a fault on the page of a campaign.
type faultSection struct {
	metrics.FaultSummary
	Pages  []*cyclePage // notable cycles
	Around *charts.Chart
}

// Problems returns the checks that kept the fault from passing, and others that failed.
func (f faultSection) Problems() []metrics.CheckSummary {
	var problems []metrics.CheckSummary
	for _, c := range f.Checks {
		if c.Gating > 0 && c.Verdict != metrics.Pass && f.Verdict != metrics.Pass || c.Verdict == metrics.Fail {
			problems = append(problems, c)
		}
	}
	return problems
}

// Passed returns the names of the checks that decide the verdict and passed.
func (f faultSection) Passed() []string {
	var passed []string
	for _, c := range f.Checks {
		if c.Gating > 0 && c.Verdict == metrics.Pass {
			passed = append(passed, c.Checker)
		}
	}
	return passed
}

// Limits for the histories that a page needs, and for its size.
const (
	samplesPerFault = 12
	maxAround       = 6
)

func (w *writer) writeCampaign(c *campaign) error {
	faults := c.byFault()
	markNotable(faults, c.markLinked())
	p := campaignPage{campaign: c}
	all := newOverview()
	var cycles []*cyclePage
	for i, f := range faults {
		sample := c.sample(f)
		all.add(f)
		cycles = append(cycles, sample.pages...)
		section := faultSection{FaultSummary: c.summaryOf(f.faultID), Pages: sample.pages}
		if around := sample.around.Chart(); i < maxAround && !around.IsEmpty() {
			section.Around = &around
		}
		p.Faults = append(p.Faults, section)
	}
	c.compareWithHistories(cycles)
	trials := trialPages(c)
	p.Overview = all.charts()
	p.result = newResult(c, cycles, trials)
	if c.Insights == nil {
		c.Insights = computeInsights(c)
	}
	if err := w.writeCycles(c, slices.Concat(cycles, trials)); err != nil {
		return err
	}
	histories := map[string]bool{}
	for _, one := range cycles {
		histories[filepath.Base(one.file)] = true
	}
	var err error
	if p.Artifacts, p.OtherFiles, err = w.copyArtifacts(c, histories); err != nil {
		return err
	}
	return w.writePage(filepath.Join("runs", c.Slug, "index.html"), "campaign.html", page{Title: c.titled(c.ID), Data: p})
}

func (w *writer) writeCycles(c *campaign, cycles []*cyclePage) error {
	for i, one := range cycles {
		one.linkNeighbours(cycles, i)
		path := filepath.Join("runs", c.Slug, "cycles", one.Name)
		if err := w.writePage(path, "cycle.html", page{Title: c.titled(one.Title()), Data: one}); err != nil {
			return err
		}
	}
	return nil
}

// compareWithHistories names the records that a history contradicts. If the history was not evaluated before, it also lowers the verdict
// of the campaign.
func (c *campaign) compareWithHistories(pages []*cyclePage) {
	var reasons []string
	for _, p := range pages {
		if p.Verdict != p.Recorded {
			reasons = append(reasons, fmt.Sprintf("%s: the record says %v, but the history says %v", p.Title(), p.Recorded, p.Verdict))
		}
		if p.Verdict != p.cycle.Verdict {
			c.Verdict = metrics.Merge(c.Verdict, p.Verdict, metrics.Inconclusive)
		}
	}
	if c.Verdict != metrics.Pass {
		c.Reasons = append(c.Reasons, reasons...)
	}
}

func (c *campaign) summaryOf(id faultID) metrics.FaultSummary {
	for _, f := range c.Summary.Faults {
		if f.Fault == id.fault && f.FaultSpec == id.spec {
			return f
		}
	}
	return metrics.FaultSummary{Fault: id.fault, FaultSpec: id.spec}
}
