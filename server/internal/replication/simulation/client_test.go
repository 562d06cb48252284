//go:build integration

package simulation

import (
	"errors"
	"math/rand/v2"
	"strconv"
	"time"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/merge"
	"chaosctl/server/internal/replication"
)

// request is a client's request and its outcome.
type request struct {
	Step
	value      string // unique
	number     uint64 // of replication.Node.Begin
	start, end int64
	outcome    outcome
	failed     error        // of the last try
	id         string       // of the memory that the client means
	move       merge.Rename // the second part of a rename
	source     merge.Key    // of the memory that a rename copied
	firstPart  *request     // of a rename or restore whose second part this is
	archived   int64        // life of the archived state that was restored
	restored   int64        // time of that
	isNew      bool         // it creates a memory
	writes     []write      // of the last try
	tried      []write      // of the tries before
	tries      int          // again
	attempted  int64        // when the last try ran
	times      []int64      // of its changes
	clockError int64        // by how much the times of its changes may be ahead
	removed    []write      // what its node showed of the memories that it deleted, in any try
	made       []change     // in all tries

	extraPriority int32 // of a new memory
	isRefusalLost bool  // see noteDiskLoss
}

const never = int64(1) << 62

type outcome int

const (
	pending      outcome = iota
	acknowledged         // it took effect
	unknown              // it may take effect, even later
	refused              // it must not destroy anything
	failed               // not found, or the title is in use: it must not have an effect
)

// write is what a request does to a register: the content or the tags of a title, or an entry of the archive.
type write struct {
	register string
	value    string // empty if the request deletes it
}

var (
	errNotFound = errors.New("not found")
	errInUse    = errors.New("the title is in use")
)

func keyOf(title int) merge.Key { return merge.Key{Namespace: "n", Name: titles[title]} }

func archiveKey(id string) merge.Key { return merge.Key{Kind: memory.KindArchived, Name: id} }

// nonce stands in for a random number.
func nonce(at int64) uint32 { return uint32(rand.NewPCG(uint64(at), 0).Uint64()) }

// try runs the transaction of a request.
func (n *node) try(r *request) error {
	r.tried = append(r.tried, r.writes...)
	r.writes, r.failed = nil, nil
	return n.disk.Update(func(tx replication.Tx) error {
		n.disk.transaction.write = r.number
		at := n.timestamp(r)
		switch r.Verb {
		case Create:
			return r.create(tx, at)
		case Restore:
			return r.restore(tx, at)
		case finishRename:
			return r.finishRename(tx, at)
		case finishRestore:
			return r.unarchive(tx, at)
		}
		key, found, err := tx.KeyOf(r.id)
		if err != nil || !found {
			return errNotFound
		}
		item, err := tx.Get(key)
		if err != nil {
			return err
		}
		switch r.Verb {
		case Content:
			r.write(key, r.value, "")
			return tx.Put(merge.Update(item, memory.Patch{Content: &r.value}, at))
		case Tags:
			r.write(key, "", r.value)
			return tx.Put(merge.Update(item, memory.Patch{Tags: []string{r.value}}, at))
		case Rename:
			if n.cluster.Writes == 1 && r.tries > 0 && key == keyOf((r.Argument+1)%len(titles)) { // a former try renamed it
				r.writes = append(r.writes, r.tried...)
				return tx.Put(merge.Update(item, memory.Patch{}, at))
			}
			if err := r.rename(tx, item, at, n.cluster.Writes > 1); err != nil || n.cluster.Writes > 1 {
				return err
			}
			return r.finishRename(tx, at)
		case Forget:
			if err := r.archive(tx, item, at); err != nil {
				return err
			}
		}
		r.remove(item)
		return tx.Put(merge.Delete(item, at))
	})
}

// write notes which values a request gives a memory; "" stays.
func (r *request) write(key merge.Key, content, tags string) {
	if content != "" {
		r.writes = append(r.writes, write{register: key.Name, value: content})
	}
	if tags != "" {
		r.writes = append(r.writes, write{register: key.Name + " tags", value: tags})
	}
}

func (r *request) remove(item merge.Item) {
	r.writes = append(r.writes, write{register: item.Name}, write{register: item.Name + " tags"})
	if item.Memory != nil {
		r.removed = append(r.removed, write{item.Name, item.Memory.Content}, write{item.Name + " tags", item.Memory.Tags[0]})
	}
}

func (r *request) memory(title int, at int64) memory.Memory {
	now, expiry := memory.FormatTime(time.Unix(0, at)), memory.FormatTime(time.Unix(0, at).Add(time.Hour))
	return memory.Memory{
		ID: "id-" + r.value, Title: titles[title], Namespace: "n", Content: r.value, Tags: []string{r.value},
		Tier: memory.TierMid, ExpiresAt: &expiry, Source: "api", Priority: 5 + r.extraPriority, Confidence: 1,
		Metadata: []byte("{}"), CreatedAt: now, UpdatedAt: now,
	}
}

func (r *request) create(tx replication.Tx, at int64) error {
	item, err := tx.Get(keyOf(r.Argument))
	if err != nil {
		return err
	}
	created := merge.Create(item, r.memory(r.Argument, at), at)
	r.write(item.Key, r.value, r.value)
	r.isNew, r.id = !item.Exists(), created.ID
	return tx.Put(created)
}

// createRefused stores a new memory again after its request was refused, as clients of 0.6.0 expect.
func (n *node) createRefused(r *request) {
	_ = n.disk.Update(func(tx replication.Tx) error {
		item, err := tx.Get(keyOf(r.Argument))
		if err != nil || item.Exists() || item.IsDeleting() {
			return err
		}
		at := n.timestamp(r)
		return tx.Put(merge.CreateRefused(item, r.memory(r.Argument, at), at))
	})
	n.sync(func() {})
}

// rename stores a copy with the new title. When enough nodes have it, finishRename deletes the original.
func (r *request) rename(tx replication.Tx, item merge.Item, at int64, needsCopies bool) error {
	title := (r.Argument + 1) % len(titles)
	target, err := tx.Get(keyOf(title))
	if err != nil {
		return err
	}
	if target.Exists() {
		return errInUse
	}
	r.source, r.id = item.Key, item.ID
	r.move = merge.Rename{ID: item.ID, CopyID: "id-" + r.value, Began: at}
	copied := *item.Memory
	copied.ID, copied.Title = "id-"+r.value, target.Name
	r.write(target.Key, copied.Content, copied.Tags[0])
	item.Origin = merge.Origin{} // as store.Tx.Copy
	weak := merge.CreateWeakly(target, copied, at)
	if needsCopies {
		item = merge.Fence(item, weak, at)
	}
	if err := tx.Put(item); err != nil {
		return err
	}
	return tx.Put(weak)
}

func (r *request) finishRename(tx replication.Tx, at int64) error {
	deleted, moved, err := r.move.Finish(tx, at)
	if err != nil || moved.Memory == nil {
		return errNotFound
	}
	if deleted.Life != 0 {
		source, err := tx.Get(deleted.Key)
		if err != nil {
			return err
		}
		r.remove(source)
		if err := tx.Put(deleted); err != nil {
			return err
		}
	}
	r.write(moved.Key, moved.Memory.Content, moved.Memory.Tags[0])
	return tx.Put(moved)
}

func (r *request) archive(tx replication.Tx, item merge.Item, at int64) error {
	record, err := tx.Get(archiveKey(item.ID))
	if err != nil {
		return err
	}
	r.writes = append(r.writes, write{register: "archive " + item.ID, value: item.Memory.Content})
	return tx.Put(merge.Stamp(record, merge.Forget(record, item, memory.Record{
		Kind: memory.KindArchived, Key: item.ID, Value: strconv.AppendQuote(nil, item.Memory.Content),
	}), nonce(at)))
}

// restore creates the memory again. When that is acknowledged, finishRestore removes it from the archive.
func (r *request) restore(tx replication.Tx, at int64) error {
	record, err := tx.Get(archiveKey(r.id))
	if err != nil {
		return err
	}
	if !record.Exists() {
		return errNotFound
	}
	item, err := tx.Get(keyOf(r.Argument))
	if err != nil {
		return err
	}
	if _, found, _ := tx.KeyOf(r.id); found || item.Exists() {
		return errInUse
	}
	restored := r.memory(r.Argument, at)
	restored.ID = r.id
	r.write(item.Key, r.value, r.value)
	r.archived, r.restored = record.Life, at
	return tx.Put(merge.Restore(item, record, restored, at))
}

func (r *request) unarchive(tx replication.Tx, at int64) error {
	record, err := tx.Get(archiveKey(r.id))
	if err != nil {
		return err
	}
	if !record.Exists() || record.Life != r.archived { // the restored memory may be in the archive again
		return errNotFound
	}
	r.writes = append(r.writes, write{register: "archive " + r.id})
	if err := tx.Put(merge.Stamp(record, merge.Delete(record, 0), nonce(at))); err != nil { // a later archived state must win
		return err
	}
	key, found, err := tx.KeyOf(r.id)
	if err != nil || !found || key != keyOf(r.Argument) {
		return err
	}
	restored, err := tx.Get(key)
	if err != nil {
		return err
	}
	return tx.Put(merge.Confirm(restored, r.restored))
}
