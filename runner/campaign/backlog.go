package campaign

import (
	"slices"

	"chaosctl/metrics"
	"chaosctl/metrics/failure"
)

// occurrence is one failure of one cycle.
type occurrence struct {
	record  metrics.Record
	symptom metrics.Symptom
	// entries may accept it, if its other faults turn out to be harmless.
	entries []metrics.KnownFailure

	hasBegun bool
	isOpen   bool // its trials have shown no cause
}

// maxOpen is the number of cycles of one failure whose trials may be in vain.
const maxOpen = 3

// backlog chooses the occurrences that get trials. One for each failure is enough, and the simplest needs the fewest.
type backlog struct{ all []*occurrence }

// add reports whether an occurrence needs a job. It may also take the place of one whose job has yet to begin.
func (b *backlog) add(o *occurrence) bool {
	open := 0
	for _, other := range b.all {
		switch {
		case !other.symptom.ID().Is(o.symptom.ID(), failure.Alike):
		case (other.symptom.Request == "") != (o.symptom.Request == ""):
		case other.record.FaultSpec == o.record.FaultSpec:
			return false
		case len(o.entries)+len(other.entries) > 0: // the verdict depends on each of these
		case other.isOpen:
			open++
		case !other.hasBegun:
			if slices.Compare(o.complexity(), other.complexity()) < 0 {
				*other = *o
			}
			return false
		case other.symptom.Cause.Harshness <= o.symptom.Cause.Harshness:
			return false
		}
	}
	if open >= maxOpen {
		return false
	}
	b.all = append(b.all, o)
	return true
}

// isNarrowed reports whether other cycles have traced it to a request.
func (o *occurrence) isNarrowed() bool {
	return o.symptom.Interruption != nil && len(o.symptom.Interruption.Steps) == 0
}

// isUnnamed reports whether it needs its trials at once: its own cycle shows no request, or they may find it to be known.
func (o *occurrence) isUnnamed() bool {
	return o.symptom.Interruption == nil || o.isNarrowed() || len(o.entries) > 0
}

func (o *occurrence) complexity() []int {
	cause := o.symptom.Cause
	return []int{cause.Harshness, len(cause.Faults), len(o.record.FaultWindows), len(o.record.PrecededBy)}
}

// repeatsMilder reports whether a chain has the faults with which its failure has happened on a less harmed disk. Its trials would
// only find those.
func (b *backlog) repeatsMilder(o *occurrence) bool {
	s := o.symptom
	return len(o.entries) == 0 && !s.Cause.Shown && slices.ContainsFunc(b.all, func(other *occurrence) bool {
		milder := other.symptom
		isAlike := milder.Signature == s.Signature && milder.Writes == s.Writes && milder.Disk != s.Disk && milder.Request == s.Request
		isMissing := func(kind string) bool { return !slices.Contains(s.Cause.Faults, kind) }
		return isAlike && milder.Cause.Shown && milder.Cause.Harshness < s.Cause.Harshness && !slices.ContainsFunc(milder.Cause.Faults, isMissing)
	})
}
