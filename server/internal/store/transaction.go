package store

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"time"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/merge"
	"chaosctl/server/internal/replication"
)

// transaction implements Tx by the rules of package merge.
type transaction struct {
	Rows
	needsCopies bool
}

// NewTx returns a Tx that changes the rows of a database. If it needs copies on other nodes, its deletions are final only
// after the nodes have acknowledged them.
func NewTx(rows Rows, needsCopies bool) Tx { return transaction{rows, needsCopies} }

func (t transaction) putDeleted(i merge.Item) error {
	if !t.needsCopies {
		i = merge.End(i)
	}
	return t.Put(i)
}

// putRecord stores a changed record. If the transaction needs copies, it may have to be withdrawn.
func (t transaction) putRecord(old, changed merge.Item) error {
	if t.needsCopies {
		changed = merge.Stamp(old, changed, rand.Uint32())
	}
	return t.Put(changed)
}

func keyOf(m memory.Memory) merge.Key { return merge.Key{Namespace: m.Namespace, Name: m.Title} }

// put stores an item with a memory and returns that.
func (t transaction) put(i merge.Item) (memory.Memory, error) { return *i.Memory, t.Put(i) }

func (t transaction) Get(idOrPrefix string) (memory.Memory, error) {
	i, err := t.Find(idOrPrefix)
	if err != nil {
		return memory.Memory{}, err
	}
	return *i.Memory, nil
}

// byID returns the item of the memory with a full id or an alias.
func (t transaction) byID(id string) (merge.Item, error) {
	key, found, err := t.KeyOf(id)
	if err == nil && !found {
		err = ErrNotFound
	}
	if err != nil {
		return merge.Item{}, err
	}
	return t.Rows.Get(key)
}

func (t transaction) GetByTitle(title, namespace string) (memory.Memory, error) {
	i, err := t.Rows.Get(merge.Key{Namespace: namespace, Name: title})
	if err == nil && i.Memory == nil {
		err = ErrNotFound
	}
	if err != nil {
		return memory.Memory{}, err
	}
	return *i.Memory, nil
}

func (t transaction) checkIDUnused(id string) error {
	_, used, err := t.KeyOf(id)
	if err == nil && used {
		err = ErrIDInUse
	}
	return err
}

// unusedTitle returns the item of a title without a memory, or *TitleInUseError.
func (t transaction) unusedTitle(m memory.Memory) (merge.Item, error) {
	i, err := t.Rows.Get(keyOf(m))
	if err == nil && i.Memory != nil {
		err = &TitleInUseError{Title: m.Title, Namespace: m.Namespace, ID: i.ID}
	}
	return i, err
}

func (t transaction) Create(m memory.Memory) (memory.Memory, error) {
	m = m.Normalize()
	if p, ok := t.Rows.(replication.Prefetcher); ok {
		if err := p.Prefetch(merge.Item{Key: keyOf(m), ID: m.ID, Memory: &m}); err != nil {
			return m, err
		}
	}
	old, err := t.Rows.Get(keyOf(m))
	if err == nil && old.Memory == nil {
		err = t.checkIDUnused(m.ID)
	}
	if err != nil {
		return m, err
	}
	return t.put(merge.Create(old, m, merge.Nanos(m.UpdatedAt)))
}

func (t transaction) CreateRefused(m memory.Memory) error {
	m = m.Normalize()
	old, err := t.Rows.Get(keyOf(m))
	if err != nil || old.Memory != nil || old.IsDeleting() {
		return err
	}
	if err := t.checkIDUnused(m.ID); err != nil {
		return err
	}
	return t.Put(merge.CreateRefused(old, m, merge.Nanos(m.UpdatedAt)))
}

func (t transaction) Import(m memory.Memory, at time.Time) (memory.Memory, error) {
	m = m.Normalize()
	old, err := t.Rows.Get(keyOf(m))
	if err == nil && old.Memory == nil {
		err = t.checkIDUnused(m.ID)
	}
	if err != nil {
		return m, err
	}
	return t.put(merge.Import(old, m, at.UnixNano()))
}

func (t transaction) Update(idOrPrefix string, p memory.Patch, at time.Time) (memory.Memory, error) {
	old, err := t.Find(idOrPrefix)
	if err != nil {
		return memory.Memory{}, err
	}
	if keyOf(memory.Update(*old.Memory, p, at)) == old.Key {
		return t.put(merge.Update(old, p, at.UnixNano()))
	}
	copied, err := t.Copy(old.ID, memory.NewID(), p, at)
	if err != nil {
		return copied, err
	}
	return t.Move(&merge.Rename{ID: old.ID, CopyID: copied.ID}, at)
}

func (t transaction) Copy(idOrPrefix, copyID string, p memory.Patch, at time.Time) (memory.Memory, error) {
	source, err := t.Find(idOrPrefix)
	if err != nil {
		return memory.Memory{}, err
	}
	m := memory.Update(*source.Memory, p, at)
	m.ID = copyID
	target, err := t.unusedTitle(m)
	if err != nil {
		return m, err
	}
	// Move takes the content from the original, because other clients may have changed that since.
	p.Title, p.Namespace = nil, nil
	source.Origin = merge.Origin{} // peers get it even without a change, and answer with the updates that this node lacks
	if !reflect.ValueOf(p).IsZero() {
		source = merge.Update(source, p, at.UnixNano())
	}
	copied := merge.CreateWeakly(target, m, at.UnixNano())
	if t.needsCopies {
		source = merge.Fence(source, copied, at.UnixNano())
	}
	if err := t.Put(source); err != nil {
		return m, err
	}
	return t.put(copied)
}

func (t transaction) Move(r *merge.Rename, at time.Time) (memory.Memory, error) {
	deleted, moved, err := r.Finish(t.Rows, at.UnixNano())
	switch {
	case err == nil && moved.Memory == nil:
		err = ErrNotFound
	case err == nil && deleted.Life != 0:
		err = t.putDeleted(deleted)
	}
	if err != nil {
		return memory.Memory{}, err
	}
	return t.put(moved)
}

func (t transaction) Touch(id string, at time.Time, lifetimes memory.Lifetimes) (memory.Memory, error) {
	old, err := t.byID(id)
	if err != nil {
		return memory.Memory{}, err
	}
	return t.put(merge.Touch(old, at.UnixNano(), lifetimes))
}

func (t transaction) Delete(idOrPrefix string, at time.Time) (memory.Memory, error) {
	old, err := t.Find(idOrPrefix)
	if err != nil {
		return memory.Memory{}, err
	}
	return *old.Memory, t.putDeleted(merge.Delete(old, at.UnixNano()))
}

func (t transaction) Archive(id, reason string, at time.Time) error {
	old, err := t.byID(id)
	if err != nil {
		return err
	}
	archived := memory.ArchivedMemory{Memory: *old.Memory, ArchivedAt: memory.FormatTime(at), ArchiveReason: reason}
	record := archived.Record(at.UnixNano())
	former, err := t.Rows.Get(merge.Key{Kind: record.Kind, Name: record.Key})
	if err != nil {
		return err
	}
	if reason != memory.ArchiveReasonExpired {
		if err := t.putRecord(former, merge.Forget(former, old, record)); err != nil {
			return err
		}
		return t.putDeleted(merge.Delete(old, at.UnixNano()))
	}
	if current := merge.Archive(former, old, record); !merge.Equal(current, former) { // all nodes archive an expired memory
		if err := t.putRecord(former, current); err != nil {
			return err
		}
	}
	return t.Put(merge.Expire(old))
}

func (t transaction) Expire(id string, _ time.Time) error {
	old, err := t.byID(id)
	if err != nil {
		return err
	}
	return t.Put(merge.Expire(old))
}

func (t transaction) Resend(id string) error {
	current, err := t.byID(id)
	if err != nil {
		return err
	}
	current.Origin = merge.Origin{}
	return t.Put(current)
}

func (t transaction) Restore(m memory.Memory, at time.Time) error {
	m = m.Normalize()
	if err := t.checkIDUnused(m.ID); err != nil {
		return err
	}
	old, err := t.unusedTitle(m)
	if err != nil {
		return err
	}
	archived, err := t.Rows.Get(merge.Key{Kind: memory.KindArchived, Name: m.ID})
	if err != nil {
		return err
	}
	return t.Put(merge.Restore(old, archived, m, at.UnixNano()))
}

func (t transaction) Confirm(m memory.Memory, at time.Time) error {
	restored, err := t.byID(m.ID)
	switch {
	case errors.Is(err, ErrNotFound) || err == nil && restored.Key != keyOf(m):
		return nil
	case err != nil:
		return err
	}
	return t.Put(merge.Confirm(restored, at.UnixNano()))
}

func (t transaction) MergeLegacy(m memory.Memory) (memory.Memory, error) {
	m = m.Normalize()
	old, err := t.Rows.Get(keyOf(m))
	if err != nil {
		return m, err
	}
	if old.Memory == nil {
		if err := t.checkIDUnused(m.ID); err != nil {
			return m, err
		}
	}
	merged, changed := merge.Legacy(old, m)
	switch {
	case merged.Memory == nil:
		return m, ErrDeleted
	case !changed:
		return *merged.Memory, nil
	}
	return t.put(merged)
}

func (t transaction) Record(kind memory.RecordKind, key string) (memory.Record, error) {
	i, err := t.Rows.Get(merge.Key{Kind: kind, Name: key})
	if err == nil && !i.Exists() {
		err = ErrNotFound
	}
	if err != nil {
		return memory.Record{}, err
	}
	return *i.Record, nil
}

func (t transaction) PutRecord(r memory.Record) error {
	r, _, err := r.Validate()
	if err != nil {
		return fmt.Errorf("storing a record: %w", err)
	}
	old, err := t.Rows.Get(merge.Key{Kind: r.Kind, Name: r.Key})
	if err != nil {
		return err
	}
	if r.Kind == memory.KindArchived && r.Deleted {
		r.Timestamp = 0 // the time of a later state must be higher, and that is the time of the memory's last change
	}
	return t.putRecord(old, merge.SetRecord(old, r))
}
