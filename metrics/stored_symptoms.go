package metrics

import (
	"cmp"
	"slices"
)

// RestoreSymptoms returns the symptoms of a stored cycle, given those that its history yields and those that its record has.
//
// A chain blames its power cut only after trials, and no trial can run for a stored campaign. So a record of a release without trials
// keeps its own symptoms, with their unsynced files and broken guarantees. The history only adds the facts that it lacks.
func RestoreSymptoms(evaluated, stored []Symptom) []Symptom {
	precedesTrials := len(stored) > 0 && stored[0].Suspects == nil
	if !precedesTrials || len(evaluated) == 0 {
		return evaluated
	}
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
	if stored.Scope == (Scope{}) { // as in all records of 0.5.0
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
