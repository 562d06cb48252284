package metrics

import (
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
	brokenLease   = "broken lease"
)

// symptomKindOf names the failure of a checker that has no message of the service.
func symptomKindOf(f Finding) symptomKind {
	checker := f.Checker
	name := message.OneLine(checker)
	if _, isInvariant := f.Numbers["evaluations"]; isInvariant && f.Guarantee == checker { // it may have the name of a newer checker
		return symptomKind{"invariant: " + name, "The invariant " + name + " is broken"}
	}
	hasOtherRows := checker == EarlierKeysCheck && f.Guarantee != durable && f.Guarantee != ""
	hasOtherIDs := checker == "duplicate" && !strings.Contains(f.Reason, "on one node") // stored findings differ only in their reason
	if hasOtherRows || hasOtherIDs {
		checker = ConvergenceCheck
	}
	switch checker {
	case AckedLostCheck, EarlierKeysCheck, LostAppendsCheck, "lost_update":
		return symptomKind{dataLoss, "Acknowledged writes are lost"}
	case LostMessagesCheck:
		return symptomKind{dataLoss, "Acknowledged messages are lost"}
	case "crash_durability", "monotonic_reads":
		return symptomKind{dataLoss, "A node loses acknowledged writes"}
	case "under_replicated", "false_ack", "false_ack_degraded":
		return symptomKind{dataLoss, "Acknowledged writes have too few copies"}
	case "stale_read", "read_your_writes", "version_regression":
		return symptomKind{staleRead, "Reads miss acknowledged writes"}
	case "linearizable":
		return symptomKind{staleRead, "Operations are not linearizable"}
	case ConvergenceCheck, CatchesUpCheck, "divergence", "late_replication", "version_divergence", "equal_lists":
		return symptomKind{divergence, "The nodes do not converge"}
	case "resurrected":
		return symptomKind{resurrection, "Deleted keys return"}
	case "corrupted":
		return symptomKind{"corrupted data", "A node has corrupted data"}
	case "corruption_served":
		return symptomKind{"corruption served", "A node serves data from damaged files"}
	case "phantom", "unexpected_messages":
		return symptomKind{"phantom data", "Data appears that was refused or never written"}
	case "duplicate":
		return symptomKind{"duplicate keys", "A key exists twice"}
	case "namespace_leak":
		return symptomKind{"namespace leak", "Rows appear in another namespace"}
	case "isolation":
		return symptomKind{"isolation anomaly", "Transactions break their isolation level"}
	case "repeated_messages":
		return symptomKind{"repeated messages", "Consumed messages are delivered again"}
	case "reordered_messages":
		return symptomKind{"reordered messages", "Messages are delivered out of order"}
	case "offset_conflicts":
		return symptomKind{"offset conflict", "Records do not stay at their offsets"}
	case "watch_phantoms":
		return symptomKind{"phantom event", "A watch delivers a change that was refused or never sent"}
	case "watch_repeats":
		return symptomKind{"repeated event", "A watch repeats events"}
	case "watch_agreement":
		return symptomKind{"conflicting events", "Watchers disagree about the positions of changes"}
	case "watch_order":
		return symptomKind{"reordered events", "A watch delivers events out of order"}
	case "watch_progress":
		return symptomKind{"early progress mark", "A progress mark overtakes events"}
	case "watch_gaps":
		return symptomKind{"missed event", "A watch skips events"}
	case "lock_exclusion":
		return symptomKind{brokenLease, "A lock has two holders"}
	case "lock_renewal": // chance decides whether the owner or its successor notices first
		return symptomKind{brokenLease, "A lease is revoked although it was renewed in time"}
	case "lock_tokens":
		return symptomKind{"stale fencing token", "Fencing tokens do not grow"}
	case "lock_expiry":
		return symptomKind{"stuck lock", "An abandoned lock does not become free"}
	case "growth":
		return symptomKind{"resource leak", "A node's resource usage grows faster than its data"}
	}
	if f.isOfDriver() {
		return symptomKind{"driver: " + name, "The driver " + name + " fails"}
	}
	return symptomKind{"check: " + name, "The check " + name + " fails"}
}

func (f Finding) isOfDriver() bool {
	_, hasRuns := f.Numbers["driver_runs"]
	return hasRuns && f.Guarantee == f.Checker
}

// addFindings adds the findings that no symptom covers yet.
func (all *symptoms) addFindings(deciding []Finding, faults []history.FaultWindow) {
	deciding = slices.SortedStableFunc(slices.Values(deciding), compareCauses)
	var found []Symptom
	for _, f := range deciding {
		if all.find(func(s Symptom) bool { return s.covers(f.Checker) }) != nil {
			continue
		}
		s := symptomOfFinding(f, deciding)
		switch differences := findingOf(deciding, "divergence"); {
		case s.Signature != staleRead && s.Signature != resurrection:
		case sharesKeys(f, differences) || len(differences.Keys) == MaxKeys: // the workload decides how a missed change shows
			s.Signature = divergence
			s.Title = symptomKindOf(differences).title
		case followsRestart(f, faults) && hasFailed(deciding, "version_divergence"): // the restarted node counts versions differently
			s.Signature = divergence
			s.Title = symptomKindOf(findingOf(deciding, "version_divergence")).title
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
		return w.Effective && (w.Killed || w.Restarted) && (f.SeenMS == 0 || Milliseconds(w.InjectStarted) < f.SeenMS)
	})
}

// provesLoss reports whether a checker fails only for data that no node has.
func provesLoss(checker string) bool {
	return slices.Contains([]string{AckedLostCheck, EarlierKeysCheck, LostAppendsCheck, LostMessagesCheck, "lost_update"}, checker)
}

// mayFollowLoss reports whether lost writes and deletes are enough to cause a symptom.
func mayFollowLoss(s Symptom) bool {
	return slices.Contains([]Signature{staleRead, divergence, resurrection, slowAgreement}, s.Signature) ||
		s.Checker == "isolation" || s.Checker == "offset_conflicts"
}

// explains reports whether a symptom is a consequence of another. Only a failure of data explains one of data.
func explains(cause, s Symptom, deciding []Finding) bool {
	f := findingOf(deciding, s.Checker)
	isOfSameKeys := slices.ContainsFunc(deciding, func(other Finding) bool { return cause.covers(other.Checker) && sharesKeys(f, other) })
	switch {
	case s.Signature == slowAgreement:
		return isCrash(cause) || cause.Checker != assertionsCheck
	case s.Checker == RecoveryTimeCheck, isCrash(s):
		return isCrash(cause)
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
