package metrics

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"chaosctl/metrics/failure"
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

// knownCounter counts known failures, and collects the entries that would accept the new ones. The order of records does not matter.
type knownCounter struct {
	seen      []KnownSummary
	excused   int // cycles with only known failures
	passed    int // cycles that tested something
	proposals proposals
}

func (c *knownCounter) add(r Record) {
	c.excused += countIf(HasOnlyKnownFailures(r))
	c.passed += countIf(r.Verdict == Pass && !r.isIdle())
	for _, k := range r.Known {
		c.countOf(k).Cycles++
	}
}

// withoutUnclear is ledger.joined for entries.
func withoutUnclear(entries []KnownFailure) []KnownFailure {
	return slices.DeleteFunc(slices.Clone(entries), func(k KnownFailure) bool {
		return slices.ContainsFunc(entries, func(other KnownFailure) bool {
			return clarity(other.Scope) > clarity(k.Scope) && other.ID().Is(k.ID(), failure.Alike|failure.OtherSignature)
		})
	})
}

func (k *KnownSummary) addNarrower(s Symptom) {
	narrower := k.KnownFailure
	narrower.Scope = s.Scope
	switch {
	case k.Request != "" && (k.Operation != "" || !s.isOfInvariant()):
		return
	case k.Request != "":
		narrower.Scope = k.Scope
		narrower.Operation = s.Operation
	case s.Request != "" && !s.IsUnlinked:
		narrower.Faults = nil
		narrower.Disk = ""
	}
	if !k.Signature.Matches(s.Signature) {
		narrower.Signature = s.Signature
	}
	if s.Scope == (Scope{}) || slices.ContainsFunc(k.Narrower, narrower.Equals) {
		return
	}
	k.Narrower = append(slices.Clone(k.Narrower), narrower)
	slices.SortFunc(k.Narrower, func(a, b KnownFailure) int { return cmp.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
}

func (c *knownCounter) countOf(k KnownFailure) *KnownSummary {
	i := slices.IndexFunc(c.seen, func(other KnownSummary) bool { return other.Equals(k) })
	if i < 0 {
		i = len(c.seen)
		c.seen = append(c.seen, KnownSummary{KnownFailure: k})
	}
	return &c.seen[i]
}

// mismatch returns KnownSummary.Mismatch.
func (c *knownCounter) mismatch(k KnownFailure) string {
	var others []failure.ID
	for _, p := range c.proposals {
		if !k.Signature.Matches(p.of.Signature) {
			continue
		}
		if p.isGuess && len(k.Faults) > 0 && (proposal{KnownFailure: k}).replaces(p) {
			return "its signature also came in a chain with other faults, and no trial has shown that those are harmless"
		}
		others = append(others, p.of)
	}
	switch {
	case len(others) == 0:
		return ""
	case !slices.ContainsFunc(others, func(other failure.ID) bool { return k.ID().Is(other, failure.Alike) }):
		if k.Request != "" || k.Role != "" {
			return "its signature also came at another request, operation or role, which counts as new"
		}
		return "its signature also came with another disk, other writes or another operation, which counts as new"
	case k.Request != "":
		return "its signature also came without evidence that links each failed operation to its request"
	case len(k.Faults) == 0:
		return "its signature has no message of the service, so the entry must name its faults"
	}
	return fmt.Sprintf("its signature also came without the faults of the entry (%s), which counts as new", strings.Join(k.Faults, ", "))
}

func (c *knownCounter) summarize(s *Summary, entries []KnownFailure) {
	c.proposals.addTo(s.Failures)
	for _, k := range entries {
		seen := c.countOf(k)
		summary := KnownSummary{KnownFailure: k, Cycles: seen.Cycles, Mismatch: c.mismatch(k)}
		hasOwnEntry := func(narrower KnownFailure) bool {
			return narrower.Request != "" && slices.ContainsFunc(entries, narrower.Equals)
		}
		if distinct := slices.DeleteFunc(withoutUnclear(seen.Narrower), hasOwnEntry); len(distinct) > 1 {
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
	const reason = "no guarantee was tested: every cycle with an effective fault ended in a known failure; run other faults as well"
	s.Verdict = Inconclusive
	s.Reasons = append(s.Reasons, reason)
	s.Notes = append(s.Notes, reason)
	for i := range s.Faults {
		s.Faults[i].Verdict = Inconclusive
	}
}
