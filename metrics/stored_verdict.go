package metrics

import (
	"cmp"
	"slices"

	"chaosctl/internal/input/storedfile"
)

// HasOldFormat reports whether a record was judged by other rules than today's.
func (r Record) HasOldFormat() bool { return r.Format < storedfile.Format }

// WithStoredVerdict takes the stored record of the cycle whose history gave r. If that has an older format, the result has its verdict
// and its evidence, because the rules that judged it are gone. Otherwise, or if the history refutes it, the result is r.
func (r Record) WithStoredVerdict(stored Record) Record {
	if !stored.HasOldFormat() || isLegacyRecord(stored) {
		return r
	}
	kept := r
	kept.Format = stored.Format
	kept.Verdict = Merge(stored.Verdict, MergeFindings(stored.Findings))
	kept.Findings = stored.Findings
	kept.LostAcked = stored.LostAcked
	kept.Known = stored.Known
	if len(stored.Symptoms) > 0 {
		kept.Symptoms = completeSymptoms(stored.Symptoms, r.Symptoms)
	}
	if stored.Guarantees != nil {
		kept.Guarantees = stored.Guarantees
	}
	if stored.Excuses != nil {
		kept.Excuses = stored.Excuses
	}
	if refutes(r, kept) {
		return r
	}
	return kept
}

// refutes reports whether a history shows damage that a stored verdict lets pass, or lacks the evidence for a stored pass. Files that
// were changed after their campaign look like that.
func refutes(evaluated, kept Record) bool {
	switch {
	case evaluated.Verdict == Pass:
		return false
	case evaluated.Verdict != Fail:
		return kept.Verdict == Pass && len(missingEvidence(kept)) > 0
	case kept.Verdict != Fail:
		return true
	}
	isUnrecorded := func(f Finding) bool { return !hasFailed(decidingFindings(kept), f.Checker) }
	return len(kept.Known) > 0 && slices.ContainsFunc(decidingFindings(evaluated), isUnrecorded)
}

// completeSymptoms adds the facts that only the history has to stored symptoms.
func completeSymptoms(stored, evaluated []Symptom) []Symptom {
	restored := slices.Clone(stored)
	for i, s := range restored {
		name := KnownFailure{Signature: s.Signature, Scope: Scope{Operation: s.Operation}}
		if same := slices.IndexFunc(evaluated, name.Names); same >= 0 {
			restored[i] = completed(s, evaluated[same])
		}
	}
	return restored
}

func completed(stored, evaluated Symptom) Symptom {
	if stored.isOfUserCheck() {
		stored.SeenMS = evaluated.SeenMS
	}
	if stored.Scope == (Scope{}) {
		stored.Scope = evaluated.Scope
		stored.Loss = evaluated.Loss
		stored.Stall = evaluated.Stall
		stored.Reason = cmp.Or(stored.Reason, evaluated.Reason)
		stored.PowerCut = cmp.Or(stored.PowerCut, evaluated.PowerCut)
	}
	if stored.Loss != nil && evaluated.Loss != nil { // no record has the operations of a loss
		loss := *evaluated.Loss
		loss.Shape = stored.Loss.Shape
		loss.AtMS = stored.Loss.AtMS
		stored.Loss = &loss
	}
	return stored
}
