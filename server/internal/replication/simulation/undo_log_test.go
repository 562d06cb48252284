//go:build integration

package simulation

import (
	"slices"

	"chaosctl/server/internal/merge"
	"chaosctl/server/internal/replication"
)

// undoLog is the undo log of a disk. Copies share their entries, so these never change.
type undoLog struct {
	entries []undoEntry
	last    int64
}

type undoEntry struct {
	number int64
	replication.UndoEntry
}

func (t *transaction) AddUndo(e replication.UndoEntry) error {
	t.note(former{})
	log := &t.image.undo
	log.last++
	log.entries = append(slices.Clip(log.entries), undoEntry{log.last, e})
	if t.twin != nil {
		t.twin.check(t.twin.tx.AddUndo(e))
	}
	return nil
}

func (t *transaction) UndoEntries(key merge.Key, limit int) (found []replication.UndoEntry, _ error) {
	for _, e := range slices.Backward(t.image.undo.entries) {
		if e.Item.Key == key && len(found) < limit {
			found = append(found, e.UndoEntry)
		}
	}
	if t.twin != nil {
		got, err := t.twin.tx.UndoEntries(key, limit)
		t.twin.wantEqual("undo log", found, got, err)
	}
	return found, nil
}

func (t *transaction) TrimUndo(upto int64, keep int) (last int64, _ error) {
	if entries := t.image.undo.entries; len(entries) > keep {
		t.removeUndo(func(e undoEntry) bool { return entries[keep].number <= e.number && e.number <= upto })
	}
	if entries := t.image.undo.entries; len(entries) > 0 {
		last = entries[len(entries)-1].number
	}
	if t.twin != nil {
		got, err := t.twin.tx.TrimUndo(upto, keep)
		t.twin.wantEqual("end of the undo log", last, got, err)
	}
	return last, nil
}

func (t *transaction) removeUndo(isRemoved func(undoEntry) bool) {
	if log := &t.image.undo; slices.ContainsFunc(log.entries, isRemoved) {
		t.note(former{})
		log.entries = slices.DeleteFunc(slices.Clone(log.entries), isRemoved)
	}
}
