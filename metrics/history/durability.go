package history

import (
	"slices"
	"time"
)

// KeyValue is a value under a key.
type KeyValue struct{ Key, Hash string }

// MustSurvive returns the acknowledged writes that no delete may have undone. A delete may have undone a
// write unless the delete failed, or was answered before the write began. A delete that found no row may have
// removed it: a system may run a request again after a conflict, and answers for the last time.
//
// Without syncs, it leaves out all writes before a power cut of any node with data. metrics.MustSurvive counts the copies instead.
func (h *History) MustSurvive() []*Operation {
	deletedUntil := map[string]time.Duration{} // latest time at which a delete of the key may have taken effect
	for i := range h.Operations {
		if op := &h.Operations[i]; op.Kind == Delete && (op.Outcome != Refused || op.NotFound) {
			deletedUntil[op.Key] = max(deletedUntil[op.Key], op.EffectUntil(), op.Returned)
		}
	}
	powerCut := h.lastPowerCut()
	var surviving []*Operation
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.Kind != Write || op.Outcome != OK || h.Expectations.Guarantees.Unsynced && op.Invoked <= powerCut {
			continue
		}
		if until, deleted := deletedUntil[op.Key]; !deleted || until < op.Invoked {
			surviving = append(surviving, op)
		}
	}
	return surviving
}

// lastPowerCut returns when a node with data last lost what it had not synced, or Never.
func (h *History) lastPowerCut() time.Duration {
	last := Never
	holdsData := func(node int) bool { return h.Roles.Of(node).HoldsData }
	for _, w := range h.FaultWindows {
		if w.Facts[DisksCut] > 0 && slices.ContainsFunc(w.Nodes, holdsData) {
			if last = max(last, w.ActiveFrom); !w.Killed { // its heal has remounted the disk
				last = max(last, w.Healed)
			}
		}
	}
	return last
}
