package site

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/reports/charts"
)

// cycle is the part of a record that the page of the campaign needs.
type cycle struct {
	trial string // its folder within that of the campaign; empty unless it is a trial

	Fault, Spec string
	group       faultID // as in the summary
	Number      int
	Verdict     metrics.Verdict
	Recorded    metrics.Verdict
	Converged   bool
	Convergence time.Duration // until all nodes agreed
	Notable     string        // why the cycle has a page; empty if it has none
	outcomes    map[history.Phase]charts.OutcomeCount
	started     time.Time
	duration    time.Duration
	outage      *metrics.Outage

	hasRows, isControl bool
	isChain            bool              // Fault is only the first of its generated faults
	failures           []metrics.Finding // they stay if their checker is missing
	old                *metrics.Record   // its verdict and evidence, if it has an older format
}

func newCycle(recorded metrics.Verdict, r metrics.Record) cycle {
	c := cycle{
		Fault: strings.Clone(r.Fault), Spec: strings.Clone(r.FaultSpec), Number: r.Cycle,
		Verdict: r.Verdict, Recorded: recorded, outcomes: outcomesOf(r), hasRows: r.Family == "", isControl: r.Control,
		started: r.StartedAt, duration: fromMS(r.DurationMS), outage: r.Outage, isChain: r.Generated && len(r.FaultWindows) > 1,
	}
	if r.HasOldFormat() {
		c.old = &metrics.Record{
			Schema: r.Schema, Format: r.Format, Verdict: r.Verdict, Findings: r.Findings, LostAcked: r.LostAcked,
			Known: r.Known, Symptoms: r.Symptoms, Guarantees: r.Guarantees, Excuses: r.Excuses,
		}
	}
	c.group = faultID{c.Fault, strings.Clone(r.Group())}
	for _, f := range r.Findings {
		if f.Verdict == metrics.Fail {
			c.failures = append(c.failures, f)
		}
	}
	ms, converged := r.ConvergenceTime()
	c.Convergence, c.Converged = fromMS(ms), converged
	return c
}

func fromMS(ms float64) time.Duration { return time.Duration(ms * float64(time.Millisecond)) }

// is reports whether a summary means this cycle by the FaultSpec of a group and a number.
func (c *cycle) is(group string, number int) bool { return c.Number == number && c.group.spec == group }

// Limits for the number of pages.
const (
	maxFailedPerFault = 10
	maxNotable        = 150
)

// faultCycles holds the cycles of a fault in the order of their numbers.
type faultCycles struct {
	faultID
	name   string // with parameters only if the campaign has the fault several times
	cycles []*cycle
}

// byFault returns the cycles of each fault, in the order of their first records.
func (c *campaign) byFault() []faultCycles {
	var faults []faultCycles
	position := map[faultID]int{}
	for i := range c.cycles {
		one := &c.cycles[i]
		id := one.group
		at, known := position[id]
		if !known {
			at = len(faults)
			position[id] = at
			faults = append(faults, faultCycles{faultID: id})
		}
		faults[at].cycles = append(faults[at].cycles, one)
	}
	for i, f := range faults {
		faults[i].name = f.fault
		if slices.ContainsFunc(faults, func(other faultCycles) bool { return other.fault == f.fault && other.spec != f.spec }) {
			faults[i].name = f.spec
		}
		slices.SortStableFunc(f.cycles, func(a, b *cycle) int { return cmp.Compare(a.Number, b.Number) })
	}
	return faults
}

// markLinked gives a page to the cycles that the summary names, however many they are. It returns their number.
func (c *campaign) markLinked() (total int) {
	for i := range c.cycles {
		one := &c.cycles[i]
		var reasons []string
		for _, f := range c.Summary.Failures {
			if one.is(f.Fault, f.Cycle) {
				reasons = append(reasons, "simplest for "+f.Checker)
			}
		}
		if o := c.Summary.LongestOutage; o != nil && one.is(o.Fault, o.Cycle) {
			reasons = append(reasons, "longest outage")
		}
		one.Notable, total = strings.Join(reasons, ", "), total+min(len(reasons), 1)
	}
	return total
}

// markNotable selects more cycles that get a page: those that failed, and the first, the median and the slowest of each fault.
func markNotable(faults []faultCycles, total int) {
	mark := func(c *cycle, reason string) {
		switch {
		case c.Notable != "":
			c.Notable += ", " + reason
		case total < maxNotable:
			c.Notable = reason
			total++
		}
	}
	for _, f := range faults {
		failed := 0
		for _, c := range f.cycles {
			if c.Verdict == metrics.Fail && failed < maxFailedPerFault {
				mark(c, "failed")
				failed++
			}
		}
	}
	for _, f := range faults {
		mark(f.cycles[0], "first")
		if i := slices.IndexFunc(f.cycles, func(c *cycle) bool { return c.Verdict != metrics.Pass && c.Verdict != metrics.Fail }); i > 0 {
			mark(f.cycles[i], f.cycles[i].Verdict.String())
		}
		converged := each.Filter(f.cycles, func(c *cycle) bool { return c.Converged })
		if len(converged) > 2 {
			slices.SortStableFunc(converged, func(a, b *cycle) int { return cmp.Compare(a.Convergence, b.Convergence) })
			mark(converged[len(converged)/2], "median")
			mark(converged[len(converged)-1], "slowest")
		}
	}
}

// page returns the name of the cycle's page.
func (h histories) page(c *cycle) string {
	label := cmp.Or(h.labels[faultID{c.Fault, c.Spec}], c.Fault)
	return uniqueSlug(historyName(label, c.Number), map[string]int{}) + ".html"
}

// Title names the cycle.
func (c *cycle) Title() string {
	if c.trial != "" {
		return "trial " + filepath.Base(c.trial)
	}
	if c.isChain {
		return fmt.Sprintf("cycle %d", c.Number)
	}
	return fmt.Sprintf("%s, cycle %d", c.Fault, c.Number)
}
