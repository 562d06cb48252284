package metrics

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// KnownSummary says how often a known failure appeared in a campaign.
type KnownSummary struct {
	KnownFailure
	Cycles int `json:"cycles"`
	// Mismatch says why the entry did not match a new failure that has its signature.
	Mismatch string `json:"mismatch,omitempty"`
	// Narrower has an entry for each failure that this one has accepted, if those are several.
	Narrower []KnownFailure `json:"narrower,omitempty"`
}

// failureName identifies a failure.
type failureName struct {
	signature Signature
	scope     Scope
}

// knownCounter counts known failures, and collects the entries that would accept the new ones. The order of records does not matter.
type knownCounter struct {
	seen    []KnownSummary
	excused int // cycles with only known failures
	passed  int // cycles that tested something
	// causes has the smallest sets of kinds that preceded each new failure. One with a message of the service has only the empty set.
	causes map[failureName][][]string
}

func (c *knownCounter) add(r Record) {
	c.excused += countIf(HasOnlyKnownFailures(r))
	c.passed += countIf(r.Verdict == Pass && !r.isIdle())
	for _, k := range r.Known {
		c.countOf(k).Cycles++
	}
	if c.causes == nil {
		c.causes = map[failureName][][]string{}
	}
	for _, s := range r.Failures() {
		if k, isKnown := knownAs(r, s); isKnown {
			c.countOf(k).addNarrower(s)
			continue
		}
		var kinds []string
		if s.Message == "" {
			kinds = kindsBefore(r, s)
		}
		name := failureName{s.Signature, s.Scope}
		c.causes[name] = withSmallest(c.causes[name], kinds)
	}
}

// withoutUnclear is failureCounter.joined for entries.
func withoutUnclear(entries []KnownFailure) []KnownFailure {
	return slices.DeleteFunc(slices.Clone(entries), func(k KnownFailure) bool {
		return k.Writes == "" && slices.ContainsFunc(entries, func(other KnownFailure) bool { return other.Writes != "" && other.Overlaps(k.Scope) })
	})
}

func (k *KnownSummary) addNarrower(s Symptom) {
	narrower := k.KnownFailure
	narrower.Scope = s.Scope
	if !k.Signature.Matches(s.Signature) {
		narrower.Signature = s.Signature
	}
	if s.Scope == (Scope{}) || slices.ContainsFunc(k.Narrower, narrower.equals) {
		return
	}
	k.Narrower = append(slices.Clone(k.Narrower), narrower)
	slices.SortFunc(k.Narrower, func(a, b KnownFailure) int { return cmp.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
}

func (c *knownCounter) countOf(k KnownFailure) *KnownSummary {
	i := slices.IndexFunc(c.seen, func(other KnownSummary) bool { return other.equals(k) })
	if i < 0 {
		i = len(c.seen)
		c.seen = append(c.seen, KnownSummary{KnownFailure: k})
	}
	return &c.seen[i]
}

// withSmallest adds a set to a list in which none includes another.
func withSmallest(sets [][]string, set []string) [][]string {
	if slices.ContainsFunc(sets, func(other []string) bool { return includes(set, other) }) {
		return sets
	}
	sets = slices.DeleteFunc(sets, func(other []string) bool { return includes(other, set) })
	return append(sets, set)
}

// minAgreeing is the number of different sets of kinds whose common part counts as the cause. Two may share an innocent kind by
// chance, and an entry with only that one would hide new failures.
const minAgreeing = 3

// entriesFor returns entries that match all cycles of a new failure. One suffices if those cycles have kinds of fault in common.
func (c *knownCounter) entriesFor(f Failure) (entries []KnownFailure) {
	var sets [][]string
	for name, causes := range c.causes {
		for _, set := range causes {
			if f.Signature.Matches(name.signature) && f.Overlaps(name.scope) {
				sets = withSmallest(sets, set)
			}
		}
	}
	if len(sets) == 0 {
		return nil
	}
	common := sets[0]
	for _, set := range sets {
		common = intersection(common, set)
	}
	if len(common) > 0 && len(sets) >= minAgreeing {
		sets = [][]string{common}
	}
	slices.SortFunc(sets, slices.Compare)
	for _, set := range sets[:min(len(sets), MaxKeys)] {
		entries = append(entries, KnownFailure{Signature: f.Signature, Scope: f.Scope, Note: f.Title, Faults: set})
	}
	return entries
}

// mismatch returns KnownSummary.Mismatch.
func (c *knownCounter) mismatch(k KnownFailure) string {
	others := slices.DeleteFunc(slices.Collect(maps.Keys(c.causes)), func(name failureName) bool { return !k.Signature.Matches(name.signature) })
	switch {
	case len(others) == 0:
		return ""
	case !slices.ContainsFunc(others, func(name failureName) bool { return k.Overlaps(name.scope) }):
		return "its signature also came with another disk, other writes or another operation, which counts as new"
	case len(k.Faults) == 0:
		return "its signature has no message of the service, so the entry must name its faults"
	}
	return fmt.Sprintf("its signature also came without the faults of the entry (%s), which counts as new", strings.Join(k.Faults, ", "))
}

func (c *knownCounter) summarize(s *Summary, entries []KnownFailure) {
	for i, f := range s.Failures {
		if f.Verdict == Fail && !f.Known {
			s.Failures[i].Entries = c.entriesFor(f)
		}
	}
	for _, k := range entries {
		seen := c.countOf(k)
		summary := KnownSummary{KnownFailure: k, Cycles: seen.Cycles, Mismatch: c.mismatch(k)}
		if distinct := withoutUnclear(seen.Narrower); len(distinct) > 1 {
			summary.Narrower = distinct
		}
		s.Known = append(s.Known, summary)
	}
	if c.excused == 0 {
		return
	}
	if s.Counted > 0 {
		s.Text = "apart from known failures, " + s.Text
	}
	if c.passed > 0 || s.Verdict != Pass {
		return
	}
	const reason = "no promise was tested: every cycle with an effective fault ended in a known failure; run other faults as well"
	s.Verdict = Inconclusive
	s.Reasons = append(s.Reasons, reason)
	s.Notes = append(s.Notes, reason)
	for i := range s.Faults {
		s.Faults[i].Verdict = Inconclusive
	}
}
