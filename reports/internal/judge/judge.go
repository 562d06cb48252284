// Package judge applies the checkers that a stored campaign names to its cycles. Without one of them no cycle passes, and its stored
// failures stay.
package judge

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
	"chaosctl/reports"
)

// Judge judges the cycles of one campaign. The zero value has the built-in checkers.
type Judge struct {
	checkers []check.Checker // of this program
	names    []string        // of the campaign's checkers
	missing  []string        // those that this program lacks
	families []string        // of the checker with each name; empty if it judges all workloads, or is missing
}

// New returns the judge of a run. It is usable even after an error.
func New(run reports.StoredRun, checkers []check.Checker) (Judge, error) {
	j := Judge{checkers: checkers}
	config, _ := run.Facts.Config.(json.RawMessage)
	var settings json.RawMessage
	_ = reports.ReadCampaign(run.Path, &settings) // the summary may replace this file; reading the run reports it if not
	for _, text := range []json.RawMessage{config, settings} {
		if len(text) == 0 {
			continue
		}
		var named struct {
			Checkers []string `json:"checkers"`
		}
		if err := json.Unmarshal(text, &named); err != nil {
			return j, fmt.Errorf("read the names of the checkers of %s: %w", run.Path, err)
		}
		j.Require(named.Checkers)
	}
	return j, nil
}

// Require adds checkers that the campaign used.
func (j *Judge) Require(names []string) {
	for _, name := range names {
		if slices.Contains(j.names, name) {
			continue
		}
		j.names = append(j.names, name)
		checker, found := check.Find(j.checkers, name)
		j.families = append(j.families, checker.Family)
		if !found {
			j.missing = append(j.missing, name)
		}
	}
}

// namesFor returns the checkers for a cycle of one family of workloads. A search mixes several, such as rows and locks.
func (j Judge) namesFor(family string) (names []string) {
	if !slices.Contains(j.families, family) {
		return j.names
	}
	for i, name := range j.names {
		if j.families[i] == "" || j.families[i] == family {
			names = append(names, name)
		}
	}
	return names
}

// Missing returns the names of the campaign's checkers that this program lacks.
func (j Judge) Missing() []string { return j.missing }

// Checkers returns those of this program.
func (j Judge) Checkers() []check.Checker { return j.checkers }

// History evaluates a cycle. The stored findings are those of its record; they may be nil.
func (j Judge) History(h *history.History, stored []metrics.Finding) (metrics.Verdict, []metrics.Finding) {
	named := *h
	named.Checkers = slices.Clone(h.Checkers)
	named.Checkers = each.AppendNew(named.Checkers, j.namesFor(h.Expectations.WorkloadFamily())...)
	_, findings := check.EvaluateWith(j.checkers, &named)
	j.names, j.missing = slices.Clip(j.names), slices.Clip(j.missing) // other goroutines use the same arrays
	j.families = slices.Clip(j.families)
	j.Require(h.Checkers)
	findings = j.withMissing(findings, stored)
	return metrics.MergeFindings(findings), findings
}

// Restore adds the stored failures of missing checkers to a record that was made from a history.
func (j Judge) Restore(evaluated metrics.Record, stored []metrics.Finding) metrics.Record {
	if len(j.missing) > 0 {
		evaluated.Findings = j.withMissing(evaluated.Findings, stored)
		evaluated.Verdict = metrics.Merge(evaluated.Verdict, metrics.MergeFindings(evaluated.Findings))
	}
	return evaluated
}

// Record judges a record whose history is not evaluated. A pass needs a finding of each checker of the campaign.
func (j Judge) Record(r metrics.Record) metrics.Record {
	r = j.Restore(r, r.Findings)
	for _, name := range j.namesFor(cmp.Or(r.Family, history.Rows)) {
		if r.Verdict == metrics.Pass && position(r.Findings, name) < 0 {
			f := check.Inconclusive("the record has no finding of the checker %q", name)
			f.Checker = metrics.StoredRecordCheck
			r.Verdict, r.Findings = metrics.Inconclusive, append(slices.Clone(r.Findings), f)
		}
	}
	return r
}

// withMissing gives each missing checker its stored finding if that failed the cycle, and else an inconclusive one.
func (j Judge) withMissing(findings, stored []metrics.Finding) []metrics.Finding {
	findings = slices.Clone(findings)
	for _, name := range j.missing {
		f := check.Missing(name)
		f.Gating = !metrics.HasHostError(findings)
		if i := position(stored, name); i >= 0 && stored[i].Verdict == metrics.Fail {
			if stored[i].Gating && f.Gating {
				f = stored[i]
			} else {
				f.Reason += "; it had reported a failure: " + stored[i].Reason
			}
		}
		if i := position(findings, f.Checker); i >= 0 {
			findings[i] = f
		} else {
			findings = append(findings, f)
		}
	}
	return findings
}

func position(findings []metrics.Finding, checker string) int {
	return slices.IndexFunc(findings, func(f metrics.Finding) bool { return f.Checker == checker })
}
