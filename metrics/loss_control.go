package metrics

import (
	"fmt"
	"slices"

	"chaosctl/metrics/history"
)

// SeededLoss is the result of a cycle that deliberately loses writes, to prove that the checkers notice it.
type SeededLoss struct {
	Key      string   `json:"key"`              // an acknowledged write that was removed
	Reported bool     `json:"reported"`         // a checker failed because of the loss
	Checkers []string `json:"checkers"`         // those checkers
	Reason   string   `json:"reason,omitempty"` // why it was not reported
	// Impossible means that the control could not run to its end, so that it says nothing about the checkers.
	Impossible bool     `json:"impossible,omitempty"`
	Warnings   []string `json:"warnings,omitempty"` // about files outside the folders of the nodes, and invariants that missed the loss
	// DataOutside means that the description reads real data back, which the nodes keep outside their folders. A kill still tests it.
	DataOutside bool `json:"data_outside,omitempty"`
	// UnsyncedOutside is a file outside its folder that a node has written without a sync, and has read after its restart.
	UnsyncedOutside string `json:"unsynced_outside,omitempty"`
}

// isBlind reports whether the control shows that a campaign would have passed in spite of a loss.
func (l *SeededLoss) isBlind(hasDiskFaults bool) bool {
	return !l.Reported && !l.Impossible && (hasDiskFaults || !l.DataOutside)
}

// doubtAboutFix says why a replay could have passed in spite of its loss, or returns "". The control may be nil.
func (l *SeededLoss) doubtAboutFix(hasDiskFaults bool) string {
	switch {
	case l == nil:
	case l.isBlind(hasDiskFaults):
		return l.Reason
	case hasDiskFaults && l.UnsyncedOutside != "":
		return fmt.Sprintf("a node relies on %q, which it never syncs, and no fault of a disk reaches outside {{.Dir}}", l.UnsyncedOutside)
	}
	return ""
}

// hasDiskFault reports whether a cycle relies on a fault that reaches only the folders of the nodes.
func hasDiskFault(r Record) bool {
	return r.Guarantees[synced] == Exercised || slices.ContainsFunc(r.FaultWindows, func(w history.FaultWindow) bool {
		return w.DiskFailed || w.Disk != history.DiskIntact || w.Facts[history.DisksCut] > 0
	})
}

// NeedsLossControl reports whether a cycle claims to have tested that acknowledged changes survive.
func NeedsLossControl(r Record) bool {
	return r.Verdict != Fail && !r.isIdle() && (r.Guarantees[durable] == Exercised || r.Guarantees[synced] == Exercised)
}

// ReportedLosses returns the failed findings that say that acknowledged changes are gone. An outage or a failed start is no such finding.
func ReportedLosses(h *history.History, findings []Finding) []Finding {
	return slices.DeleteFunc(slices.Clone(findings), func(f Finding) bool {
		if f.Verdict != Fail || HasHostError(findings) {
			return true
		}
		i := slices.IndexFunc(h.Invariants, func(v history.Invariant) bool { return v.Name == f.Checker })
		if i >= 0 {
			return !hasMissedData(h.Invariants[i])
		}
		isAboutData := f.Guarantee == durable || f.Guarantee == atLeastOnce || f.Checker == "offset_conflicts"
		return !isAboutData || f.Checker == "crash_recovery"
	})
}

func hasMissedData(v history.Invariant) bool {
	broken, _ := v.Violation()
	return broken != nil && v.MissesData(*broken)
}

// applyLossControl withdraws the claims of durability from a summary whose control has not reported its loss.
func applyLossControl(s *Summary, hasDiskFaults bool) {
	control := s.LossControl
	if s.SeededLoss != nil {
		control = s.SeededLoss
	}
	if control == nil {
		return
	}
	s.Notes = append(s.Notes, control.Warnings...)
	if control.Reported {
		withdrawSynced(s, control.UnsyncedOutside)
		return
	}
	hadClaim := false
	for i, g := range s.Guarantees {
		if (g.Guarantee == durable || g.Guarantee == synced) && !slices.Contains(s.BrokenGuarantees, g.Guarantee) {
			s.Guarantees[i].Unverified = g.Exercised
			s.Guarantees[i].Exercised = 0
			hadClaim = hadClaim || g.Exercised > 0
		}
	}
	switch {
	case !hadClaim || s.SeededLoss != nil: // that has its own reason
	case control.Impossible:
		s.Notes = append(s.Notes, "durability is not verified, because no control shows that a loss would be noticed: "+control.Reason)
	case !control.isBlind(hasDiskFaults):
		s.Notes = append(s.Notes, "durability is not verified, because no control can take data outside {{.Dir}}: pass that folder to the service")
	case s.Verdict == Pass:
		s.Verdict = Inconclusive
		s.Reasons = append(s.Reasons, control.Reason)
	}
}

// withdrawSynced counts synced as not tested if the nodes rely on a file that no power cut reaches.
func withdrawSynced(s *Summary, file string) {
	if file == "" || slices.Contains(s.BrokenGuarantees, synced) {
		return
	}
	for i, g := range s.Guarantees {
		if g.Guarantee == synced && g.Exercised > 0 {
			s.Guarantees[i].Unverified = g.Exercised
			s.Guarantees[i].Exercised = 0
			s.Notes = append(s.Notes, fmt.Sprintf("synced is not tested: a restarted node read %q, which it wrote outside {{.Dir}} and never synced", file))
		}
	}
}
