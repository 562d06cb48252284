package metrics

import (
	"fmt"
	"maps"
	"slices"
)

// DifferenceKind is the kind of an inconsistency between the stored files of a campaign.
type DifferenceKind string

// The kinds of differences.
const (
	VerdictChanged    DifferenceKind = "verdict_changed"    // today's checkers give another verdict
	EvidenceDiffers   DifferenceKind = "evidence_differs"   // a record contradicts its history, or itself
	RecordMissing     DifferenceKind = "record_missing"     // there is only a history
	HistoryMissing    DifferenceKind = "history_missing"    // there is only a record
	HistoryUnreadable DifferenceKind = "history_unreadable" //
	RecordsUnreadable DifferenceKind = "records_unreadable" // the file of records is damaged or truncated
	SummaryUnreadable DifferenceKind = "summary_unreadable" // the summary or the settings are damaged
	PlanMissing       DifferenceKind = "plan_missing"       // the planned number of cycles is unknown
	CheckerMissing    DifferenceKind = "checker_missing"    // this program lacks a checker of the campaign
)

// Difference is an inconsistency between the stored files of a campaign.
type Difference struct {
	Kind   DifferenceKind `json:"kind"`
	Fault  string         `json:"fault,omitempty"`
	Cycle  int            `json:"cycle,omitempty"`
	Reason string         `json:"reason"`
}

// InvalidatesPass reports whether a campaign with this difference cannot pass.
func (d Difference) InvalidatesPass() bool {
	return d.Kind != VerdictChanged && d.Kind != RecordMissing && d.Kind != HistoryMissing
}

// CompareRecords compares a stored record with the one that today's checkers make from the cycle's history.
func CompareRecords(stored, evaluated Record) []Difference {
	var differences []Difference
	add := func(kind DifferenceKind, format string, args ...any) {
		differences = append(differences, Difference{kind, evaluated.Fault, evaluated.Cycle, fmt.Sprintf(format, args...)})
	}
	if stored.Verdict != evaluated.Verdict {
		add(VerdictChanged, "the record says %v, today's checkers say %v%s", stored.Verdict, evaluated.Verdict, decidingFinding(evaluated))
	}
	for _, field := range []struct {
		name              string
		stored, evaluated int
	}{
		{"writes", stored.Writes, evaluated.Writes},
		{"ok", stored.OK, evaluated.OK},
		{"quorum_not_met", stored.QuorumNotMet, evaluated.QuorumNotMet},
		{"acked", stored.Acked, evaluated.Acked},
	} {
		if field.stored != field.evaluated {
			add(EvidenceDiffers, "%s is %d in the record and %d in the history", field.name, field.stored, field.evaluated)
		}
	}
	if stored.Verdict == Pass && !stored.HasOldFormat() { // other rules may have counted other rows
		recorded, measured := rowEvidence(stored), rowEvidence(evaluated)
		for _, key := range slices.Sorted(maps.Keys(recorded)) {
			if recorded[key] != measured[key] {
				add(EvidenceDiffers, "%s is %s in the record and %s in the history", key, recorded[key], measured[key])
			}
		}
	}
	if stored.Seed != evaluated.Seed || stored.Campaign != evaluated.Campaign {
		add(EvidenceDiffers, "the record belongs to campaign %q with seed %q, the history to %q with seed %q",
			stored.Campaign, stored.Seed, evaluated.Campaign, evaluated.Seed)
	}
	return differences
}

// decidingFinding describes the first finding that prevented a pass.
func decidingFinding(r Record) string {
	for _, f := range r.Findings {
		if f.Gating && f.Verdict == r.Verdict && r.Verdict != Pass {
			return ": " + f.Checker + ": " + f.Reason
		}
	}
	return ""
}
