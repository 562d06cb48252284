package campaign

import (
	"errors"
	"slices"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/failure"
	"chaosctl/runner/tools/minimize"
)

// takeUncontrolled returns the broken invariants of a cycle that only an entry for a fault accepts, each once in a campaign.
//
// Suppose that every fifth order is booked twice, and that the invariant is first evaluated after a kill. The history then looks like
// that of a known bug at a kill. If all cycles have that kill, only a control without faults can tell the two apart. A search needs
// none, because such a bug also fails its other cycles.
func (r *reducer) takeUncontrolled(record metrics.Record) (accepted []metrics.Symptom) {
	for _, s := range record.Failures() {
		isUntracedInvariant := s.Signature == failure.OfInvariant(s.Checker) && s.Request == ""
		needsNoFault := func(k metrics.KnownFailure) bool { return k.Names(s) && len(k.Faults) > 0 && !k.NeedsFault() }
		needsFault := func(k metrics.KnownFailure) bool { return k.Names(s) && k.NeedsFault() }
		dependsOnFault := slices.ContainsFunc(record.Known, needsFault) && !slices.ContainsFunc(r.plan.Known, needsNoFault)
		if r.plan.Search == nil && isUntracedInvariant && dependsOnFault && metrics.IsKnown(record, s) && !slices.Contains(r.controlled, s.ID()) {
			r.controlled = append(r.controlled, s.ID())
			accepted = append(accepted, s)
		}
	}
	return accepted
}

// controlKnown runs the load of a known failure without faults. If that fails too, its diagnosis makes the failure new.
func (j *reduction) controlKnown(record metrics.Record, s metrics.Symptom) error {
	f, err := newFailure(j.plan, record, s)
	if err != nil {
		return err
	}
	d := newDiagnoser(&comparer{j.newTrials(f, min(causeLimit, time.Until(j.deadline)+knownGrace)), s, j.cycles}, record)
	d.Parallel = clearingCycles
	calm := d.suspected.OnlyLoad()
	if t, _ := d.compare(calm, minimize.Limits{Cycles: clearingCycles, Failures: 1}); t.Failed == 0 { // also at the end of the time
		return nil
	}
	d.diagnosis.Cases = []metrics.Symptom{s, d.caseOf(calm, true)}
	err = d.storeEvidence(calm)
	return errors.Join(err, j.store(d))
}
