package metrics

import (
	"cmp"
	"slices"

	"chaosctl/metrics/harshness"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

// findSuspects returns the positions of the faults that may have caused a symptom on their own, for Symptom.Suspects. They are the
// faults since the nodes last settled without the symptom, and those in nearLoss, which were active around its lost writes.
//
// A chain clears a fault if the invariants still hold after its round. Cleared faults are no suspects, unless all faults before the
// symptom are cleared.
func findSuspects(m *model.Model, s Symptom, nearLoss []history.FaultWindow) []int {
	lastRound := 0
	areAllCleared := true // then the damage has taken longer to show
	for _, w := range m.FaultWindows {
		if hasActed(w) && s.follows(w) {
			lastRound = max(lastRound, w.Settlings)
			areAllCleared = areAllCleared && w.Cleared
		}
	}
	suspects := []int{}
	for i, w := range m.FaultWindows {
		isSame := func(other history.FaultWindow) bool {
			return other.ID == w.ID && other.InjectStarted == w.InjectStarted
		}
		isRecent := hasActed(w) && s.follows(w) && w.Settlings == lastRound
		isClose := isRecent || slices.ContainsFunc(nearLoss, isSame)
		isRuledOut := w.Cleared && !areAllCleared
		if isClose && !isRuledOut {
			suspects = append(suspects, i)
		}
	}
	return suspects
}

// follows reports whether a fault had begun when the symptom was seen. If that time is unknown, any fault that has begun counts.
func (s Symptom) follows(w history.FaultWindow) bool {
	mayBeEarlier := s.SeenMS == 0 || Milliseconds(w.InjectStarted) <= s.SeenMS
	return w.InjectStarted != history.Never && mayBeEarlier
}

// hasActed reports whether a fault had its effect, or has at least ended its nodes.
func hasActed(w history.FaultWindow) bool { return w.Effective || harshness.EndsNodes(w) }

func suspectsOf(r Record, s Symptom) []history.FaultWindow {
	return performed(r.FaultWindows, func(i int) bool { return slices.Contains(s.Suspects, i) })
}

// faultsBefore returns the suspects, and the earlier faults that may have prepared the failure.
func faultsBefore(r Record, s Symptom) []history.FaultWindow {
	if s.Suspects == nil {
		return effectsBefore(r, s)
	}
	return performed(r.FaultWindows, func(i int) bool {
		hasActedBefore := hasActed(r.FaultWindows[i]) && s.follows(r.FaultWindows[i])
		return hasActedBefore || slices.Contains(s.Suspects, i)
	})
}

// performed returns the selected faults, ordered by their start. A fault that has missed its aim but has still ended its nodes is
// renamed to that ending, such as "kill".
func performed(all []history.FaultWindow, isSelected func(position int) bool) (faults []history.FaultWindow) {
	for i, w := range all {
		if !isSelected(i) {
			continue
		}
		if !w.Effective && w.Restarted && w.Facts[history.OperationsAffected] == 0 && len(KindsIn(w.Fault)) > 1 {
			w.DiskFailed = false
			w.Fault = cmp.Or(harshness.Of(w).Ending(), w.Fault)
		}
		faults = append(faults, w)
	}
	slices.SortStableFunc(faults, func(a, b history.FaultWindow) int { return cmp.Compare(a.InjectStarted, b.InjectStarted) })
	return faults
}

// kindsOf returns all kinds by which an entry for a known failure can name some faults.
func kindsOf(faults ...history.FaultWindow) (kinds []string) {
	for _, w := range faults {
		kinds = withNew(kinds, append(KindsIn(w.Fault), harshness.Of(w).Ending())...)
	}
	return kinds
}

// namedKinds is kindsOf without the endings that only the evidence shows.
func namedKinds(faults []history.FaultWindow) (kinds []string) {
	for _, w := range faults {
		kinds = withNew(kinds, KindsIn(w.Fault)...)
	}
	return kinds
}

func areOfOneKind(faults []history.FaultWindow) bool {
	return !slices.ContainsFunc(faults, func(w history.FaultWindow) bool { return !slices.Equal(KindsIn(w.Fault), KindsIn(faults[0].Fault)) })
}
