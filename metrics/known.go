package metrics

import (
	"slices"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/failure"
	"chaosctl/metrics/history"
)

// KnownFailure is a failure that neither fails nor stops a campaign.
type KnownFailure struct {
	Signature Signature `json:"signature"`
	Scope
	Note string `json:"note,omitempty"`
	// Faults are the kinds that must all have had an effect before the symptom. A signature without a message of the service needs
	// them, because all losses look alike. The kind "none" stands for a symptom before any fault. An entry with a request needs none.
	Faults []string `json:"faults,omitempty"`
}

// ID returns the signature and the scope that it names.
func (k KnownFailure) ID() failure.ID { return failure.ID{Signature: k.Signature, Scope: k.Scope} }

const noFault = "none"

// NeedsFault reports whether the entry accepts a failure only after certain faults.
func (k KnownFailure) NeedsFault() bool {
	return len(k.Faults) > 0 && !slices.Contains(k.Faults, noFault)
}

// matches takes all entries, because each suspect of a chain may have its own. A message of the service tells failures apart without that.
func (k KnownFailure) matches(r Record, s Symptom, entries []KnownFailure) bool {
	d := diagnosisOf(r, s)
	if d.Known != nil && d.Known.Equals(k) {
		return true
	}
	hasFailedWithoutFault := len(d.Cases) > 0 && s.Cause.Shown && len(s.Cause.Faults) == 0
	if hasFailedWithoutFault && k.NeedsFault() || !k.mayMatch(r, s) {
		return false
	}
	if k.Request != "" { // the function of a crash links it to the candidate that has crashed there before
		return s.Request != "" || s.Signature.HasFrame() || haveAllEntries(s, entries)
	}
	if s.hasSpecificSignature() || slices.Contains(k.Faults, noFault) {
		return true
	}
	named := SuspectedKnown(entries, r, s)
	return !slices.ContainsFunc(suspectsOf(r, s), func(w history.FaultWindow) bool {
		return !slices.ContainsFunc(named, func(other KnownFailure) bool { return other.namesFault(w, r.Roles) })
	})
}

// hasSpecificSignature reports whether a signature alone identifies a bug, because it has a message of the service or a route.
func (s Symptom) hasSpecificSignature() bool { return s.Message != "" || s.Checker == DuplicatesCheck }

// haveAllEntries reports whether a fault has met each failed operation of a symptom, and only at requests that have entries. That
// needs no trial. If no request was seen to be interrupted, as when the server was down, all candidates need an entry.
func haveAllEntries(s Symptom, entries []KnownFailure) bool {
	return !slices.ContainsFunc(s.Candidates, func(c Candidates) bool {
		lacksEntry := func(request string) bool {
			return !slices.ContainsFunc(entries, func(k KnownFailure) bool { return k.acceptsAnyFaultAt(s, c.Operation, request) })
		}
		if len(c.Own) == 0 {
			return !c.hasMetOperation() || slices.ContainsFunc(c.Requests, lacksEntry)
		}
		return slices.ContainsFunc(c.Own, lacksEntry)
	})
}

// acceptsAnyFaultAt reports whether the entry would accept a symptom if that were traced to a request. The operation may be "".
func (k KnownFailure) acceptsAnyFaultAt(s Symptom, operation, request string) bool {
	traced := s.interruptedBy(Interruption{Operation: operation, Request: request})
	s.Operation = traced.Operation
	s.Request = traced.Request
	return len(k.Faults) == 0 && k.Request != "" && k.Names(s)
}

// mayMatchRequest is mayMatch for an entry with a request. With faults, it also accepts operations without a link to that request.
func (k KnownFailure) mayMatchRequest(r Record, s Symptom) bool {
	switch {
	case s.Request == "":
		return slices.ContainsFunc(s.Candidates, func(c Candidates) bool {
			return slices.ContainsFunc(c.Requests, func(request string) bool { return k.acceptsAnyFaultAt(s, c.Operation, request) })
		})
	case len(k.Faults) == 0:
		return !s.IsUnlinked
	}
	return includes(kindsOf(faultsBefore(r, asJudged(r, s))...), k.Faults)
}

// namesRole reports whether a fault has hit the role of the entry, if it has one.
func (k KnownFailure) namesRole(w history.FaultWindow, roles history.Roles) bool {
	return k.Role == "" || slices.Contains(rolesHitBy(w, roles), k.Role)
}

// SuspectedKnown returns the entries that match a failure of a cycle, or that would if its other faults were harmless.
func SuspectedKnown(entries []KnownFailure, r Record, s Symptom) []KnownFailure {
	return each.Filter(entries, func(k KnownFailure) bool { return k.mayMatch(r, s) })
}

func (k KnownFailure) mayMatch(r Record, s Symptom) bool {
	suspects := suspectsOf(r, s)
	before := faultsBefore(r, asJudged(r, s))
	wasTakenForLoss := s.Stall != nil && slices.Contains(disksOf(before), k.Disk) // an entry may describe undone work as a loss
	if slices.Contains(disksOf(suspects), k.Disk) || wasTakenForLoss {
		s.Disk = k.Disk
	}
	if s.Writes == failure.SurplusWrites && k.Writes != "" { // an entry may describe a surplus as a loss
		s.Writes = k.Writes
	}
	switch {
	case !k.Names(s):
		return false
	case k.Request != "":
		return k.mayMatchRequest(r, s)
	case k.Role != "" && !slices.ContainsFunc(suspects, func(w history.FaultWindow) bool { return k.namesRole(w, r.Roles) }):
		return false
	case len(k.Faults) == 0:
		return s.hasSpecificSignature()
	case slices.Contains(k.Faults, noFault):
		return k.namesEffects(r, s)
	case len(suspects) == 0:
		return k.namesEffects(r, asJudged(r, s))
	}
	return includes(kindsOf(before...), k.Faults) &&
		slices.ContainsFunc(suspects, func(w history.FaultWindow) bool { return k.namesFault(w, r.Roles) })
}

// asJudged keeps the verdicts of older formats. Their entries could also name the faults that came after the symptom.
func asJudged(r Record, s Symptom) Symptom {
	if r.HasOldFormat() {
		return undated(s)
	}
	return s
}

// namesEffects is the rule for a symptom without suspects.
func (k KnownFailure) namesEffects(r Record, s Symptom) bool {
	return includes(kindsBefore(r, s), k.Faults) && k.namesLastRound(r, s)
}

// namesFault reports whether the entry has a kind of a fault and its role, and allows for its harm to the disk.
func (k KnownFailure) namesFault(w history.FaultWindow, roles history.Roles) bool {
	kinds := kindsOf(w)
	if diskAfter(w) == failure.FaultyDisk && k.Disk != "" && k.Disk != failure.FaultyDisk { // its restart alone does not stand for it
		kinds = kinds[:1]
	}
	return len(each.Intersect(k.Faults, kinds)) > 0 && k.namesRole(w, roles)
}

// Names reports whether the entry has the signature and the scope of a symptom, whatever its faults.
func (k KnownFailure) Names(s Symptom) bool {
	if s.Former != "" && k.Operation == "" && k.Signature.Matches(s.Former) {
		s.Signature = s.Former
	}
	return k.ID().Is(s.ID(), failure.Covering)
}

// namesLastRound reports whether the entry has a fault of the round in which a symptom appeared. Earlier rounds have settled without
// it, so their faults alone do not explain it. This rule keeps the verdicts of records without suspects.
func (k KnownFailure) namesLastRound(r Record, s Symptom) bool {
	last, named := 0, 0
	for _, w := range effectsBefore(r, s) {
		last = max(last, w.Settlings)
		if len(each.Intersect(k.Faults, KindsIn(w.Fault))) > 0 {
			named = max(named, w.Settlings)
		}
	}
	return named == last || len(k.Faults) == 0
}

// Equals reports whether two entries differ at most in their notes.
func (k KnownFailure) Equals(other KnownFailure) bool {
	return k.ID() == other.ID() && slices.Equal(k.Faults, other.Faults)
}

// MatchKnown returns the entries that match a failure of a cycle, for Record.Known.
func MatchKnown(entries []KnownFailure, r Record) (matching []KnownFailure) {
	if len(entries) == 0 {
		return nil
	}
	symptoms := r.Failures()
	for _, k := range entries {
		if slices.ContainsFunc(symptoms, func(s Symptom) bool { return k.matches(r, s, entries) }) {
			matching = append(matching, k)
		}
	}
	return matching
}

// knownAs returns the first entry of Record.Known that matches a failure of the cycle.
func knownAs(r Record, s Symptom) (KnownFailure, bool) {
	for _, k := range r.Known {
		if k.matches(r, s, r.Known) {
			return k, true
		}
	}
	return KnownFailure{}, false
}

// IsKnown reports whether an entry of Record.Known accepts a failure of the cycle.
func IsKnown(r Record, s Symptom) bool {
	_, isKnown := knownAs(r, s)
	return isKnown
}

// HasOnlyKnownFailures reports whether a cycle failed, and all its failures are known. It then decides nothing in its campaign.
func HasOnlyKnownFailures(r Record) bool {
	if len(r.Known) == 0 {
		return false
	}
	symptoms := r.Failures()
	return len(symptoms) > 0 && !slices.ContainsFunc(symptoms, func(s Symptom) bool { return !IsKnown(r, s) })
}

// MayAllBeKnown reports whether entries would accept all failures of a cycle if its other faults were harmless.
func MayAllBeKnown(entries []KnownFailure, r Record) bool {
	return !slices.ContainsFunc(r.Failures(), func(s Symptom) bool { return len(SuspectedKnown(entries, r, s)) == 0 })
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
	return asEntryFaults(namedKinds(effectsBefore(r, s)))
}

// asEntryFaults returns kinds as KnownFailure.Faults lists them.
func asEntryFaults(kinds []string) []string {
	if len(kinds) == 0 {
		return []string{noFault}
	}
	return slices.Sorted(slices.Values(kinds))
}

func includes(all, part []string) bool { return len(each.Intersect(part, all)) == len(part) }
