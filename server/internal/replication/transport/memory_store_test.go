package transport_test

import (
	"slices"
	"sync"
	"time"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/merge"
	"chaosctl/server/internal/replication"
	"chaosctl/server/internal/replication/transport"
)

// memoryStore is a replication.Store without a disk.
type memoryStore struct {
	driver *transport.Driver
	slow   time.Duration // of each merge

	mu      sync.Mutex
	items   map[merge.Key]replication.Change
	epochs  []replication.Epoch
	cursors []replication.Cursor
	last    int64
}

func (s *memoryStore) Start(epoch uint64) (replication.Start, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.items == nil {
		s.items = map[merge.Key]replication.Change{}
	}
	s.epochs = append(s.epochs, replication.Epoch{ID: epoch, Start: s.last})
	return replication.Start{Epochs: slices.Clone(s.epochs), Cursors: slices.Clone(s.cursors), Last: s.last}, nil
}

func (s *memoryStore) Update(do func(replication.Tx) error) error {
	time.Sleep(s.slow)
	return s.write(0, do)
}

func (s *memoryStore) write(number uint64, do func(replication.Tx) error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := &memoryTx{memoryStore: s, write: number}
	if err := do(t); err != nil {
		return err
	}
	if len(t.changes) > 0 {
		s.driver.Prepared(t.changes)
		s.driver.Committed(s.last)
	}
	return nil
}

// create stores a memory as a client does, and returns the result.
func (s *memoryStore) create(title, content string) replication.Decision {
	number := s.driver.Begin()
	for {
		now := time.Now()
		_ = s.write(number, func(tx replication.Tx) error {
			old, err := tx.Get(merge.Key{Namespace: "n", Name: title})
			if err != nil {
				return err
			}
			return tx.Put(merge.Create(old, newMemory(title, content, now), now.UnixNano()))
		})
		if d := s.driver.Wait(number); d.Status != replication.Retry {
			return d
		}
	}
}

func newMemory(title, content string, at time.Time) memory.Memory {
	now := memory.FormatTime(at)
	return memory.Memory{
		ID: "id-" + title, Title: title, Namespace: "n", Content: content, Tags: []string{}, Tier: memory.TierLong, Source: "api",
		Priority: 5, Confidence: 1, Metadata: []byte("{}"), CreatedAt: now, UpdatedAt: now,
	}
}

// contents returns the contents by title.
func (s *memoryStore) contents() map[string]string {
	s.mu.Lock()
	defer s.mu.Unlock()
	found := map[string]string{}
	for key, c := range s.items {
		if c.Memory != nil {
			found[key.Name] = c.Memory.Content
		}
	}
	return found
}

func (s *memoryStore) page(limit int, compare func(a, b replication.Change) int, keep func(replication.Change) bool) []replication.Change {
	s.mu.Lock()
	defer s.mu.Unlock()
	var found []replication.Change
	for _, c := range s.items {
		if keep(c) {
			found = append(found, c)
		}
	}
	slices.SortFunc(found, compare)
	return found[:min(limit, len(found))]
}

func (s *memoryStore) Changes(after int64, limit int, skip func(int64, merge.Origin) bool) ([]replication.Change, error) {
	bySeq := func(a, b replication.Change) int { return int(a.Seq - b.Seq) }
	return s.page(limit, bySeq, func(c replication.Change) bool { return c.Seq > after && (skip == nil || !skip(c.Seq, c.Origin)) }), nil
}

func (s *memoryStore) Items(after merge.Key, limit int) ([]replication.Change, error) {
	byKey := func(a, b replication.Change) int { return merge.Compare(a.Key, b.Key) }
	return s.page(limit, byKey, func(c replication.Change) bool { return merge.Compare(c.Key, after) > 0 }), nil
}

func (*memoryStore) Quarantine() ([]replication.Quarantined, error)   { return nil, nil }
func (*memoryStore) Deleted(int64, int) ([]replication.Change, error) { return nil, nil }

type memoryTx struct {
	*memoryStore
	write   uint64
	changes []replication.Change
}

func (t *memoryTx) Get(key merge.Key) (merge.Item, error) {
	if c, found := t.items[key]; found {
		return c.Item, nil
	}
	return merge.Item{Key: key}, nil
}

func (t *memoryTx) KeyOf(id string) (merge.Key, bool, error) {
	for key, c := range t.items {
		if c.Memory != nil && c.ID == id {
			return key, true, nil
		}
	}
	return merge.Key{}, false, nil
}

func (t *memoryTx) Put(i merge.Item) error {
	t.last++
	if i.Origin == (merge.Origin{}) {
		i.Origin = merge.Origin{Epoch: t.epochs[len(t.epochs)-1].ID, Seq: t.last}
	}
	made := replication.Change{Seq: t.last, Item: i, Write: t.write}
	made.Before, _ = t.Get(i.Key)
	t.items[i.Key] = replication.Change{Seq: t.last, Item: i}
	t.changes = append(t.changes, made)
	return nil
}

func (t *memoryTx) SetCursor(c replication.Cursor) error {
	t.cursors = append(slices.DeleteFunc(t.cursors, func(other replication.Cursor) bool { return other.Epoch == c.Epoch }), c)
	return nil
}

func (*memoryTx) Quarantine(replication.Quarantined) error { return nil }
func (*memoryTx) Release(merge.Item) error                 { return nil }
func (*memoryTx) SetJoined() error                         { return nil }
func (*memoryTx) SetPurged(replication.Change) error       { return nil }
func (*memoryTx) AddUndo(replication.UndoEntry) error      { return nil }
func (*memoryTx) TrimUndo(int64, int) (int64, error)       { return 0, nil }

func (*memoryTx) UndoEntries(merge.Key, int) ([]replication.UndoEntry, error) { return nil, nil }
