package site

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/reports/internal/known"
)

// computeInsights writes the texts of a campaign that nobody analysed. They only repeat its data.
func computeInsights(c *campaign) *insights {
	i := &insights{Computed: true, Headline: headline(c), WhatItTested: whatWasTested(c), WhatItProved: whatWasProved(c)}
	switch c.Verdict {
	case metrics.Pass:
		i.ForNonTechnical = "The service kept everything that it had confirmed, although parts of it failed on purpose."
		if !c.hasRows() {
			i.ForNonTechnical = "The service kept the guarantees that were checked, although parts of it failed on purpose."
		}
		i.ForCLevel = "The campaign found no reason against a release."
		if len(c.cycles) > 0 {
			i.ForCLevel = fmt.Sprintf("The campaign found no reason against a release in %s.", count(len(c.cycles), "cycle"))
		}
		if known.Cycles(c.Summary) > 0 {
			i.ForNonTechnical = "The service failed only in ways that were known already."
			i.ForCLevel = "The campaign found no new reason against a release. The known failures on this page remain."
		} else if c.Summary.IsControl() {
			i.ForNonTechnical = "The service kept the guarantees that were checked while nothing failed."
			i.ForCLevel = "The campaign is a control without faults. It does not show how the service copes with them."
		}
	case metrics.Fail:
		i.ForNonTechnical = "The service broke a guarantee while parts of it failed on purpose."
		if !c.failedWithFaults() {
			i.ForNonTechnical = "The service did not work as guaranteed."
		}
		i.ForCLevel = "The campaign found a reason against a release. The failed checks on this page say which guarantee was broken."
	default:
		i.ForNonTechnical = "This test does not show whether the service keeps its guarantees."
		i.ForCLevel = "The campaign supports no decision about a release. It must run again."
	}
	i.Bugs = c.phaseBugs()
	i.ForSME = "The checklists of the phases show what was measured."
	if len(c.cycles) > 0 {
		i.ForSME = "The pages of single cycles show what each node did, and mark the event that decided the verdict. `chaosctl replay` repeats a cycle."
	}
	if len(i.Bugs) > 0 {
		i.ForSME = "The first problem: " + i.Bugs[0].Title + ". " + i.ForSME
	}
	return i
}

// chaosPhase is the phase of a release test that injects faults.
const chaosPhase = 4

// failedWithFaults reports whether a check failed that faults can have caused.
func (c *campaign) failedWithFaults() bool {
	for _, p := range c.Phases {
		if p.Number == chaosPhase {
			return p.Verdict == metrics.Fail
		}
	}
	return !c.Summary.IsControl()
}

// hasRows reports whether the checkers of the workload count lost writes.
func (c *campaign) hasRows() bool {
	return !slices.ContainsFunc(c.Summary.Faults, func(f metrics.FaultSummary) bool { return f.Family != "" })
}

// phaseBugs describes the phases that failed. The checks of cycles describe the failures of the last phase, if it has any.
func (c *campaign) phaseBugs() []bug {
	var bugs []bug
	for _, p := range c.Phases {
		for _, result := range p.Results {
			if result.Verdict != metrics.Fail || p.Number == chaosPhase && len(c.cycles) > 0 {
				continue
			}
			var failed []string
			for _, check := range result.Checks {
				if check.Verdict == metrics.Fail {
					failed = append(failed, check.Detail)
				}
			}
			bugs = append(bugs, bug{
				Title: result.Name + " failed", RootCause: strings.Join(failed, "; "),
				Impact: fmt.Sprintf("%d of %d checks failed.", len(failed), len(result.Checks)),
			})
		}
	}
	return bugs
}

// acknowledged returns how many planned writes and deletes were acknowledged. It leaves out probes.
func acknowledged(faults ...metrics.FaultSummary) (sum int) {
	for _, f := range faults {
		sum += f.TotalOK
	}
	return sum
}

func headline(c *campaign) string {
	var lost, knownLost, checked int
	for _, f := range c.Summary.Faults {
		lost += f.Lost
		knownLost += f.KnownLost
		checked += f.Checked()
	}
	switch {
	case lost > knownLost:
		return fmt.Sprintf("The service lost %d of %d checked writes", lost, checked)
	case c.Verdict == metrics.Fail:
		if bugs := c.phaseBugs(); len(bugs) > 0 {
			return "The service failed in " + strings.TrimSuffix(bugs[0].Title, " failed")
		}
		return cmp.Or(firstFailure(c), "A gate or a phase failed")
	case c.Verdict != metrics.Pass:
		return "The evidence is not enough for a verdict"
	case known.Cycles(c.Summary) > 0:
		return "No new failure, and known ones in " + count(known.Cycles(c.Summary), "cycle")
	case c.Summary.IsControl():
		return "The control without faults passed"
	case !c.hasRows():
		return "No check failed in " + count(len(c.cycles), "cycle")
	case checked > 0:
		return fmt.Sprintf("All %d checked writes survived", checked)
	}
	return "Every phase passed"
}

// firstFailure returns "" if no checker of a cycle failed.
func firstFailure(c *campaign) string {
	failures := c.Summary.Failures
	if len(failures) == 0 || failures[0].Verdict != metrics.Fail || failures[0].Known {
		return ""
	}
	text := failures[0].Title
	if c.Summary.IsControl() {
		text += ", without any fault"
	}
	return text
}

func whatWasTested(c *campaign) string {
	var parts []string
	if len(c.Phases) > 0 {
		ran := each.Count(c.Phases, func(p phase) bool { return p.WasRun })
		parts = append(parts, fmt.Sprintf("%d of %d phases of a release test.", ran, len(c.Phases)))
	}
	if len(c.cycles) > 0 {
		faults := each.Map(c.Summary.Faults, func(f metrics.FaultSummary) string { return f.Fault })
		const most = 6
		named := strings.Join(faults[:min(len(faults), most)], ", ")
		if len(faults) > most {
			named += fmt.Sprintf(" and %d more", len(faults)-most)
		}
		if named = " and these faults: " + named; c.Summary.IsControl() {
			named = ", as a control without faults"
		} else if search := c.Summary.Search; search != nil {
			named = " and generated faults, on " + count(search.Clusters, "cluster")
		}
		parts = append(parts, fmt.Sprintf("%s with %d acknowledged writes%s.", count(len(c.cycles), "cycle"), acknowledged(c.Summary.Faults...), named))
	}
	return cmp.Or(strings.Join(parts, " "), "Unknown: the campaign has no results.")
}

func whatWasProved(c *campaign) string {
	if len(c.cycles) == 0 {
		if c.Verdict == metrics.Pass {
			return "Every check of every phase passed."
		}
		return "Nothing that allows a pass."
	}
	text := c.Summary.Text
	if c.Summary.IsControl() {
		text = "without any fault: " + text
	}
	return strings.ToUpper(text[:min(len(text), 1)]) + text[min(len(text), 1):] + "."
}
