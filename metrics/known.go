package metrics

import (
	"regexp"
	"slices"

	"chaosctl/metrics/history"
)

// KnownFailure is a failure that neither fails nor stops a campaign.
type KnownFailure struct {
	Signature Signature `json:"signature"`
	Scope
	Note string `json:"note,omitempty"`
	// Faults are the kinds that must all have had an effect before the symptom. A signature without a message of the service needs
	// them, because all losses look alike. The kind "none" stands for a symptom before any fault.
	Faults []string `json:"faults,omitempty"`
}

const noFault = "none"

func (k KnownFailure) matches(r Record, s Symptom) bool {
	isSpecific := s.Message != "" || len(k.Faults) > 0
	return isSpecific && k.Names(s) && includes(kindsBefore(r, s), k.Faults) && k.namesLastRound(r, s)
}

// Names reports whether the entry has the signature and the scope of a symptom, whatever its faults.
func (k KnownFailure) Names(s Symptom) bool {
	hasFormer := s.Former != "" && k.Operation == "" && k.Signature.Matches(s.Former)
	return (k.Signature.Matches(s.Signature) || hasFormer) && k.Overlaps(s.Scope)
}

// namesLastRound reports whether the entry has a fault of the round in which a symptom appeared. Earlier rounds have settled without
// it, so their faults alone do not explain it.
func (k KnownFailure) namesLastRound(r Record, s Symptom) bool {
	last, named := 0, 0
	for _, w := range effectsBefore(r, s) {
		last = max(last, w.Settlings)
		if len(intersection(k.Faults, KindsIn(w.Fault))) > 0 {
			named = max(named, w.Settlings)
		}
	}
	return named == last || len(k.Faults) == 0
}

func (k KnownFailure) equals(other KnownFailure) bool {
	return k.Signature == other.Signature && k.Scope == other.Scope && slices.Equal(k.Faults, other.Faults)
}

// MatchKnown returns the entries that match a failure of a cycle, for Record.Known.
func MatchKnown(entries []KnownFailure, r Record) (matching []KnownFailure) {
	if len(entries) == 0 {
		return nil
	}
	symptoms := r.Failures()
	for _, k := range entries {
		if slices.ContainsFunc(symptoms, func(s Symptom) bool { return k.matches(r, s) }) {
			matching = append(matching, k)
		}
	}
	return matching
}

// knownAs returns the first entry of Record.Known that matches a failure of the cycle.
func knownAs(r Record, s Symptom) (KnownFailure, bool) {
	for _, k := range r.Known {
		if k.matches(r, s) {
			return k, true
		}
	}
	return KnownFailure{}, false
}

// HasOnlyKnownFailures reports whether a cycle failed, and all its failures are known. It then decides nothing in its campaign.
func HasOnlyKnownFailures(r Record) bool {
	if len(r.Known) == 0 {
		return false
	}
	symptoms := r.Failures()
	for _, s := range symptoms {
		if _, isKnown := knownAs(r, s); !isKnown {
			return false
		}
	}
	return len(symptoms) > 0
}

// KnownTriggers has an entry for each kind of fault that had an effect in a cycle. It is true if that may have caused a known failure.
func KnownTriggers(r Record) map[string]bool {
	triggers := map[string]bool{}
	for _, w := range effectsBefore(r, Symptom{}) {
		triggers[kindOf(w.Fault)] = false
	}
	for _, s := range r.Failures() {
		k, isKnown := knownAs(r, s)
		for _, w := range effectsBefore(r, s) {
			isNeeded := len(k.Faults) == 0 || len(intersection(k.Faults, KindsIn(w.Fault))) > 0
			if isKnown && isNeeded {
				triggers[kindOf(w.Fault)] = true
			}
		}
	}
	return triggers
}

var (
	endingFault     = regexp.MustCompile(`[(,]end=(kill|power_cut)[,)]`)
	restartingFault = regexp.MustCompile(`[(,]during=(start|catch-up)[,)]`)
)

// KindsIn returns the kind of a fault with parameters, and the kind in which it ends: crash_at(end=power_cut) is also a power cut.
// Any other fault that restarts its node to reach a phase is also a kill.
func KindsIn(fault string) []string {
	if match := endingFault.FindStringSubmatch(fault); match != nil {
		return []string{kindOf(fault), match[1]}
	}
	if restartingFault.MatchString(fault) {
		return []string{kindOf(fault), "kill"}
	}
	return []string{kindOf(fault)}
}

// effectsBefore returns the faults that can have caused a symptom.
func effectsBefore(r Record, s Symptom) []history.FaultWindow {
	return slices.DeleteFunc(slices.Clone(r.FaultWindows), func(w history.FaultWindow) bool {
		isLater := s.SeenMS > 0 && Milliseconds(w.InjectStarted) > s.SeenMS
		return !w.Effective || isLater
	})
}

// kindsBefore returns the sorted kinds of effectsBefore, or noFault.
func kindsBefore(r Record, s Symptom) []string {
	var kinds []string
	for _, w := range effectsBefore(r, s) {
		kinds = append(kinds, KindsIn(w.Fault)...)
	}
	if len(kinds) == 0 {
		return []string{noFault}
	}
	slices.Sort(kinds)
	return slices.Compact(kinds)
}

func intersection(a, b []string) []string {
	return slices.DeleteFunc(slices.Clone(a), func(name string) bool { return !slices.Contains(b, name) })
}

func includes(all, part []string) bool { return len(intersection(part, all)) == len(part) }
