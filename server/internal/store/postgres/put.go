package postgres

import (
	"slices"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/merge"
)

// replace replaces the row of an item. PostgreSQL writes a new row for an update, too.
func (t *tx) replace(old, r *row) error {
	if old.Life != 0 {
		t.exec("DELETE FROM "+tableOf(old.Item).name+" WHERE seq = $1", old.seq)
	}
	t.putAliases(old.Item, r.Item)
	delete(t.unusedIDs, r.ID)
	if r.Life == 0 { // as if it had never been used
		t.removeUndo(r.Key)
		return nil
	}
	switch {
	case r.Record != nil:
		record, _, err := r.Record.Validate()
		if err != nil {
			return err
		}
		r.Record = &record
		t.writer.recordKinds.Store(record.Kind, true)
	case r.Memory == nil:
		t.writer.hasDeletions = true
	case old.Memory != nil && hasSameText(*old.Memory, *r.Memory):
		r.number = old.number
	default:
		r.number = r.seq
	}
	to := tableOf(r.Item)
	values, err := to.values(*r)
	if err != nil {
		return err
	}
	t.exec(to.insert(), values...)
	return nil
}

// hasSameText reports whether a search finds two versions of a memory by the same words.
func hasSameText(a, b memory.Memory) bool {
	return a.Content == b.Content && slices.Equal(a.Tags, b.Tags)
}

func aliasesOf(i merge.Item) []string {
	if i.Memory == nil || i.Details == nil {
		return nil
	}
	return i.Details.Aliases
}

func (t *tx) putAliases(old, i merge.Item) {
	before, after := aliasesOf(old), aliasesOf(i)
	if slices.Equal(before, after) {
		return
	}
	title, namespace := encodeText(i.Name), encodeText(i.Namespace)
	t.unusedIDs = nil
	t.exec("DELETE FROM aliases WHERE alias = ANY($1) AND title = $2 AND namespace = $3", encodeTexts(before), title, namespace)
	t.exec("INSERT INTO aliases SELECT unnest($1::text[]), $2, $3", encodeTexts(after), title, namespace)
	if len(after) > 0 {
		t.writer.hasAliases.Store(true)
	}
}
