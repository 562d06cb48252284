package site

import (
	"cmp"
	"slices"

	"chaosctl/metrics"
	identity "chaosctl/metrics/failure"
)

// trackedFailure is one failure of a service across campaigns.
type trackedFailure struct {
	metrics.Failure // as last seen
	First, Last     *indexRow
	Campaigns       int
	TotalCycles     int
	Absences        int // campaigns of its service since the last one with it
	// hasEntry keeps a loss that some campaign accepts apart from one that has the same signature, but other faults.
	hasEntry bool
}

// trackFailures takes campaigns with the newest first. It returns the new failures first, and among them the most recent.
func trackFailures(campaigns []indexRow) (all []*trackedFailure) {
	for i := range slices.Backward(campaigns) {
		row := &campaigns[i]
		for _, f := range row.failures {
			if f.Verdict != metrics.Fail {
				continue
			}
			hasEntry := f.Known || slices.ContainsFunc(campaigns, func(other indexRow) bool {
				_, isAccepted := acceptedBy(other.known, f)
				return isAccepted && other.Service.Name == row.Service.Name
			})
			at := slices.IndexFunc(all, func(t *trackedFailure) bool {
				return t.concerns(row) && t.hasEntry == hasEntry && t.ID().Is(f.ID(), identity.Alike)
			})
			if at < 0 {
				at = len(all)
				all = append(all, &trackedFailure{First: row, hasEntry: hasEntry})
			}
			all[at].seenIn(row, f)
		}
		for _, t := range all {
			if t.Last != row && t.concerns(row) {
				t.absentFrom(row)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b *trackedFailure) int {
		return cmp.Or(cmp.Compare(b.Status(), a.Status()), b.Last.Time().Compare(a.Last.Time()))
	})
	return all
}

// Status returns "new" or "known".
func (t *trackedFailure) Status() string {
	if t.Known {
		return "known"
	}
	return "new"
}

// concerns keeps services apart, whose losses have equal signatures.
func (t *trackedFailure) concerns(row *indexRow) bool {
	return t.First.Service.Name == row.Service.Name
}

// seenIn keeps the first failure of a campaign. So a signature is new if its entry has matched only some cycles.
func (t *trackedFailure) seenIn(row *indexRow, f metrics.Failure) {
	t.TotalCycles += f.Cycles
	if t.Last != row {
		t.Failure = f
		t.Last = row
		t.Campaigns++
		t.Absences = 0
	}
}

// absentFrom also notices that the user has accepted the failure since.
func (t *trackedFailure) absentFrom(row *indexRow) {
	t.Absences++
	if note, isAccepted := acceptedBy(row.known, t.Failure); isAccepted {
		t.Known = true
		t.Note = note
	}
}

// acceptedBy reports whether some entries would have matched all cycles of a new failure.
func acceptedBy(entries []metrics.KnownSummary, f metrics.Failure) (note string, isAccepted bool) {
	for _, offered := range f.Entries {
		i := slices.IndexFunc(entries, func(k metrics.KnownSummary) bool {
			lacksFaults := len(k.Faults) == 0 && len(offered.Faults) > 0 || k.Request != "" && offered.Request == ""
			needsOthers := slices.ContainsFunc(k.Faults, func(kind string) bool { return !slices.Contains(offered.Faults, kind) })
			return k.ID().Is(offered.ID(), identity.Alike) && !lacksFaults && !needsOthers
		})
		if i < 0 {
			return "", false
		}
		note = entries[i].Note
	}
	return note, len(f.Entries) > 0
}
