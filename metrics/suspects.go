package metrics

import (
	"cmp"
	"slices"

	"chaosctl/internal/metrics/harshness"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

// findSuspects returns Symptom.Suspects: the faults since the nodes last settled without the symptom, and those that met its lost writes.
// It leaves out those that a chain has cleared.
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
		if (isRecent || slices.ContainsFunc(nearLoss, isSame)) && (!w.Cleared || areAllCleared) {
			suspects = append(suspects, i)
		}
	}
	return suspects
}

// follows reports whether a fault had begun when the symptom was seen.
func (s Symptom) follows(w history.FaultWindow) bool {
	return w.InjectStarted != history.Never && (s.SeenMS == 0 || Milliseconds(w.InjectStarted) <= s.SeenMS)
}

// hasActed also counts a fault that has ended its nodes without the effect that it aimed at.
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
		return hasActed(r.FaultWindows[i]) && s.follows(r.FaultWindows[i]) || slices.Contains(s.Suspects, i)
	})
}

// performed returns the faults at some positions, in the order of time. One that has only ended its nodes gets the name of that end.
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

// kindsOf returns all kinds by which an entry can name some faults.
func kindsOf(faults ...history.FaultWindow) (kinds []string) {
	for _, w := range faults {
		kinds = withNew(kinds, append(KindsIn(w.Fault), harshness.Of(w).Ending())...)
	}
	return kinds
}

func areOfOneKind(faults []history.FaultWindow) bool {
	return !slices.ContainsFunc(faults, func(w history.FaultWindow) bool { return !slices.Equal(KindsIn(w.Fault), KindsIn(faults[0].Fault)) })
}
