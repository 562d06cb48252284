package metrics

import (
	"slices"

	"chaosctl/metrics/history"
)

// Finding is the result of one checker for one cycle.
type Finding struct {
	Checker string             `json:"checker"`
	Verdict Verdict            `json:"verdict"`
	Gating  bool               `json:"gating"`            // it decides the verdict of the cycle; otherwise it is only reported
	Reason  string             `json:"reason,omitempty"`  // for people; empty for a pass
	Keys    []string           `json:"keys,omitempty"`    // the first MaxKeys affected keys
	Numbers map[string]float64 `json:"numbers,omitempty"` // measurements; "keys" is the number of affected keys

	Guarantee  string `json:"guarantee,omitempty"`  // that a failure breaks; empty if the checker does not test a single one
	Rank       int    `json:"rank,omitempty"`       // of a finding that did not pass: the lowest one says most about the cause; 0 is last
	Operations []int  `json:"operations,omitempty"` // indexes of the first MaxKeys operations that decide it
	Hint       string `json:"hint,omitempty"`       // a statement that the description lacks, and that would explain the finding

	// Of a finding that fails its cycle, as its checker declares them. A Symptom may have more exact ones.
	Title     string    `json:"title,omitempty"`
	Signature Signature `json:"signature,omitempty"`

	SeenMS float64 `json:"seen_ms,omitempty"` // as in Symptom, if the checker knows it

	Witnesses []Witness `json:"witnesses,omitempty"` // one per kind of anomaly, the gravest first
}

// MaxKeys is the largest number of keys, or cycles, that findings and summaries list as examples.
const MaxKeys = 20

// Names of the checkers whose findings records and summaries depend on.
const (
	HostCheck          = "host"
	HarnessCheck       = "harness"
	AssumptionsCheck   = "assumptions"
	FaultEffectCheck   = "fault_effect"
	FaultCoverageCheck = "fault_coverage"
	AckedLostCheck     = "acked_lost"
	EarlierKeysCheck   = "earlier_keys"
	LostAppendsCheck   = "lost_appends"
	LostMessagesCheck  = "lost_messages"
	ConvergenceCheck   = "convergence"
	CatchesUpCheck     = "catches_up"
	RecoveryTimeCheck  = "recovery_time"
	StoredRecordCheck  = "stored_record" // of EvaluateStoredRecord
)

const lostUpdateCheck = "lost_update"

// Numbers of RecoveryTimeCheck.
const (
	FailoverNumber   = "outage_ms"      // how long clients waited for an acknowledgement after a fault
	NoFailoverNumber = "outage_over_ms" // how long they tried in vain, if no write after a fault was acknowledged
	TakeoverNumber   = "takeover_ms"    // in a generated cycle with one fault, a crash: until a later write was acknowledged
)

// LostNumber is a number of LostAppendsCheck and LostMessagesCheck: the committed transactions with a lost append, or the lost messages.
const LostNumber = "lost"

// lossChecker returns the checker that counts the lost writes of a family, or "" if it has none.
func lossChecker(family string) string {
	switch family {
	case "":
		return AckedLostCheck
	case history.Transactions:
		return LostAppendsCheck
	case history.Queues:
		return LostMessagesCheck
	}
	return ""
}

// BoundNumber is a number of ConvergenceCheck: the convergence bound.
const BoundNumber = "bound"

// MergeFindings returns the worst verdict of the gating findings. Without any it is Inconclusive.
func MergeFindings(findings []Finding) Verdict {
	var verdicts []Verdict
	for _, f := range findings {
		if f.Gating {
			verdicts = append(verdicts, f.Verdict)
		}
	}
	return Merge(verdicts...)
}

// HasHostError reports whether a problem of the host makes all other findings unreliable.
func HasHostError(findings []Finding) bool {
	return slices.ContainsFunc(findings, func(f Finding) bool { return f.Checker == HostCheck && f.Verdict == Error })
}

// Failures returns the distinct failures of a cycle, the clearest first. It returns none unless the cycle failed.
//
// It starts from the stored Symptoms, and applies the Diagnoses of the record. These can trace a symptom to a request, and so change
// its title. Each result also gets its Cause. The package comment shows all steps, with examples.
func (r Record) Failures() []Symptom {
	if r.Verdict != Fail {
		return nil
	}
	deciding := decidingFindings(r)
	var all symptoms
	for _, s := range r.Symptoms {
		if !hasFailed(deciding, s.Checker) {
			continue
		}
		for _, one := range narrowed(r, s) {
			all.add(one)
		}
	}
	all.addFindings(deciding, r.FaultWindows)
	for i, s := range all {
		all[i] = attributed(r, s)
	}
	return all.sorted(deciding)
}

// WithDiagnoses returns the record with those of its campaign's diagnoses that are about it. A later one replaces an earlier one.
func (r Record) WithDiagnoses(all []Diagnosis) Record {
	r.Diagnoses = nil
	for _, d := range slices.Backward(all) {
		isOfOtherSchedule := d.Schedule != r.FaultSpec && d.Narrowing == nil // a narrowing holds for all schedules
		if isOfOtherSchedule || !slices.ContainsFunc(r.Symptoms, d.isAbout) {
			continue
		}
		r.Diagnoses = append(r.Diagnoses, d)
		if d.Known != nil {
			r.addKnown(*d.Known)
		}
	}
	for _, d := range r.Diagnoses {
		if d.Narrowing != nil {
			r.addKnown(MatchKnown(d.Narrowing.Known, r)...)
		}
	}
	return r
}

func (r *Record) addKnown(entries ...KnownFailure) {
	for _, k := range entries {
		if !slices.ContainsFunc(r.Known, k.Equals) {
			r.Known = append(slices.Clip(r.Known), k)
		}
	}
}

// Lost returns the number of acknowledged writes that were proven lost.
func (r Record) Lost() int {
	_, n := lostWrites(r.Findings)
	return max(n, len(r.LostAcked))
}

// IsLossKnown reports whether Lost is known. Records of the earlier harness do not have it.
func (r Record) IsLossKnown() bool {
	return r.Acked == 0 || r.Lost() > 0 || slices.ContainsFunc(r.Findings, func(f Finding) bool {
		return f.Checker == lossChecker(r.Family) && f.Verdict == Pass
	})
}

// lostWrites returns the first keys of acknowledged writes that were proven lost, and their full number. No two checkers count the same one.
func lostWrites(findings []Finding) (keys []string, n int) {
	if HasHostError(findings) {
		return nil, 0
	}
	for _, f := range findings {
		isProven := f.Verdict == Fail && f.Checker != EarlierKeysCheck || f.Checker == EarlierKeysCheck && f.Numbers[LostNumber] > 0
		if provesLoss(f.Checker) && isProven {
			keys = append(keys, f.Keys...)
			n += max(len(f.Keys), int(f.Numbers["keys"]), int(f.Numbers[LostNumber]))
		}
	}
	return keys[:min(len(keys), MaxKeys)], n
}
