package metrics

import (
	"cmp"
	"slices"
	"strings"

	"chaosctl/internal/input/message"
	"chaosctl/metrics/history"
)

// The signatures that several checkers share, or that other failures can explain.
const (
	dataLoss      = "data loss"
	staleRead     = "stale read"
	divergence    = "divergence"
	resurrection  = "deleted data returns"
	slowAgreement = "slow agreement"
)

// symptomOfFinding names a failure by its finding alone. Only a history has the messages of crashes and outages.
func symptomOfFinding(f Finding) Symptom {
	switch f.Checker {
	case assertionsCheck:
		return assertionSymptom("")
	case crashLogCheck, crashRecoveryCheck, unexpectedExitCheck:
		return (&crash{checkers: []string{f.Checker}}).symptom()
	case RecoveryTimeCheck:
		if strings.HasPrefix(f.Reason, "the agreement of ") {
			return symptomKind{slowAgreement, "The nodes take too long to agree"}.symptom(f.Checker, "")
		}
		return symptomKind{"outage", "The service does not recover in time"}.symptom(f.Checker, "")
	}
	name := message.OneLine(f.Checker)
	s := symptomKind{cmp.Or(string(f.Signature), "check: "+name), cmp.Or(f.Title, "The check "+name+" fails")}.symptom(f.Checker, "")
	s.SeenMS = f.SeenMS
	return s
}

func (f Finding) isOfDriver() bool {
	_, hasRuns := f.Numbers["driver_runs"]
	return hasRuns && f.Guarantee == f.Checker
}

// addFindings adds a symptom for each finding that no symptom covers yet, or lists it under the symptom that explains it.
//
// A stale read or a deleted row that returns is often just the way in which a workload notices another failure. It gets the signature
// of a divergence or a loss if the other findings or a restart point to that.
func (all *symptoms) addFindings(deciding []Finding, faults []history.FaultWindow) {
	deciding = slices.SortedStableFunc(slices.Values(deciding), compareCauses)
	var found []Symptom
	for _, f := range deciding {
		if all.find(func(s Symptom) bool { return s.Covers(f.Checker) }) != nil {
			continue
		}
		s := symptomOfFinding(f)
		switch differences := findingOf(deciding, "divergence"); {
		case s.Signature != staleRead && s.Signature != resurrection:
		case sharesKeys(f, differences) || len(differences.Keys) == MaxKeys:
			// The nodes differ in the same key, or their list is too long to tell. The workload only decides how that shows.
			s.Signature = divergence
			s.Title = differences.Title
		case followsRestart(f, faults) && hasFailed(deciding, "version_divergence"): // the restarted node counts versions differently
			s.Signature = divergence
			s.Title = findingOf(deciding, "version_divergence").Title
		case s.Signature == staleRead && followsRestart(f, faults): // a later write may have replaced the lost one
			s.Signature = dataLoss
		}
		found = append(found, s)
	}
	// Causes come first, even if their rank is higher.
	slices.SortStableFunc(found, func(a, b Symptom) int { return countIf(mayFollowLoss(a)) - countIf(mayFollowLoss(b)) })
	for _, s := range found {
		all.addUnder(s, func(cause Symptom) bool { return explains(cause, s, deciding) })
		loss := all.find(func(other Symptom) bool { return other.Signature == dataLoss })
		if loss != nil && s.Signature == dataLoss && provesLoss(s.Checker) {
			loss.Title = s.Title
		}
	}
}

func followsRestart(f Finding, faults []history.FaultWindow) bool {
	return slices.ContainsFunc(faults, func(w history.FaultWindow) bool {
		hasEndedNodes := w.Killed || w.Restarted
		mayBeEarlier := f.SeenMS == 0 || Milliseconds(w.InjectStarted) < f.SeenMS
		return w.Effective && hasEndedNodes && mayBeEarlier
	})
}

// provesLoss reports whether a checker fails only for data that no node has.
func provesLoss(checker string) bool {
	return slices.Contains([]string{AckedLostCheck, EarlierKeysCheck, LostAppendsCheck, LostMessagesCheck, lostUpdateCheck}, checker)
}

// mayFollowLoss reports whether lost writes and deletes are enough to cause a symptom.
func mayFollowLoss(s Symptom) bool {
	return slices.Contains([]Signature{staleRead, divergence, resurrection, slowAgreement}, s.Signature) ||
		s.Checker == "isolation" || s.Checker == "offset_conflicts"
}

// explains reports whether the symptom s is a consequence of cause. Only a failure of the data can explain lost or wrong data.
func explains(cause, s Symptom, deciding []Finding) bool {
	f := findingOf(deciding, s.Checker)
	isOfSameKeys := slices.ContainsFunc(deciding, func(other Finding) bool { return cause.Covers(other.Checker) && sharesKeys(f, other) })
	switch {
	case s.Signature == slowAgreement:
		return isCrash(cause) || cause.Checker != assertionsCheck
	case s.Checker == RecoveryTimeCheck, isCrash(s):
		return isCrash(cause)
	case s.Checker == AllOrNothingCheck: // the invariant names the same damage in the words of its owner
		return cause.isOfInvariant()
	case s.Checker == DuplicatesCheck:
		return cause.isOfInvariant() || cause.Checker == AllOrNothingCheck
	case mayFollowLoss(s):
		return cause.Signature == dataLoss || isOfSameKeys
	case f.Guarantee == "watch": // one wrong event also breaks the later rules: it takes the place of another one, for example
		return findingOf(deciding, cause.Checker).Guarantee == f.Guarantee
	case s.Checker == "phantom":
		return cause.Checker == "namespace_leak" && isOfSameKeys
	case s.Signature != dataLoss || cause.Checker != "corrupted":
		return false
	case provesLoss(s.Checker):
		return hasAllKeysOf(findingOf(deciding, cause.Checker), f)
	}
	return isOfSameKeys // a wrong value is also a missing copy
}

func sharesKeys(a, b Finding) bool {
	return slices.ContainsFunc(a.Keys, func(key string) bool { return slices.Contains(b.Keys, key) })
}

func hasAllKeysOf(whole, part Finding) bool {
	isMissing := func(key string) bool { return !slices.Contains(whole.Keys, key) }
	return len(part.Keys) > 0 && part.Numbers["keys"] <= whole.Numbers["keys"] && !slices.ContainsFunc(part.Keys, isMissing)
}
