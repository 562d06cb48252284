//go:build integration

package simulation

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/merge"
	"chaosctl/server/internal/replication"
)

// twin repeats all transactions of a disk on a real store. It panics if the two differ. Transactions of such a disk are
// durable at once, because a real store does not lose them. Most disks have none: save, wipe and revert then do nothing.
type twin struct {
	backend
	store  closer
	number int            // of the current database
	saved  int            // number of the saved copy
	tx     replication.Tx // the running transaction, if any
	epochs []uint64       // that began during the transaction
}

// backend opens databases in a directory.
type backend struct {
	dir  string
	open func(path string) closer
	copy func(from, to string)
}

type closer interface {
	replication.Store
	Close() error
}

func (b backend) path(name any) string { return filepath.Join(b.dir, fmt.Sprint(name, ".db")) }

func (t *twin) check(err error) {
	if err != nil {
		panic(err)
	}
}

func (t *twin) wantEqual(name string, want, got any, err error) {
	t.check(err)
	byEpoch := cmpopts.SortSlices(func(a, b replication.Cursor) bool { return a.Epoch < b.Epoch })
	if diff := cmp.Diff(want, got, byEpoch, cmpopts.EquateEmpty()); diff != "" {
		panic(fmt.Sprintf("%s (-memory +store):\n%s", name, diff))
	}
}

func (t *twin) save() {
	if t == nil {
		return
	}
	t.saved++
	t.copy(t.path(t.number), t.path(fmt.Sprint("saved-", t.saved)))
}

func (t *twin) wipe() {
	if t != nil {
		t.number++
	}
}

func (t *twin) revert() {
	if t == nil {
		return
	}
	t.number++
	t.copy(t.path(fmt.Sprint("saved-", t.saved)), t.path(t.number))
}

// start opens the database anew, like the process of the node. During a transaction, it only begins an epoch.
func (t *twin) start(epoch uint64, want replication.Start) {
	if t.tx != nil {
		t.epochs = append(t.epochs, epoch)
		return
	}
	t.close()
	t.store = t.open(t.path(t.number))
	got, err := t.store.Start(epoch)
	if got.Clock < want.Clock {
		panic(fmt.Sprintf("the clock goes back from %d to %d", want.Clock, got.Clock))
	}
	got.Clock = want.Clock
	want.Cursors, got.Cursors = withoutEmpty(want.Cursors), withoutEmpty(got.Cursors)
	t.wantEqual("start", want, got, err)
}

// withoutEmpty removes cursors at the start of an epoch, which are as good as none. A failed transaction can leave some.
func withoutEmpty(cursors []replication.Cursor) []replication.Cursor {
	return slices.DeleteFunc(slices.Clone(cursors), func(c replication.Cursor) bool { return c == replication.Cursor{Epoch: c.Epoch} })
}

func (t *twin) close() {
	if t.store != nil {
		t.check(t.store.Close())
	}
}

// update runs a transaction of the disk within one of the store.
func (t *twin) update(do func() error) error {
	var failure error
	err := t.store.Update(func(tx replication.Tx) error {
		t.tx = tx
		failure = do()
		return failure
	})
	if err != failure { //nolint:errorlint // the same one
		panic(fmt.Sprintf("the store returned %v instead of %v", err, failure))
	}
	t.tx = nil
	for _, epoch := range t.epochs {
		_, err := t.store.Start(epoch)
		t.check(err)
	}
	t.epochs = nil
	return failure
}

func (t *twin) get(want merge.Item) {
	got, err := t.tx.Get(want.Key)
	t.wantEqual("item", storable(want), got, err)
}

func (t *twin) keyOf(id string, want merge.Key, wantFound bool) {
	got, found, err := t.tx.KeyOf(id)
	t.wantEqual("key of "+id, []any{want, wantFound}, []any{got, found}, err)
}

func (t *twin) changes(name string, want, got []change, err error) {
	stored := make([]change, len(want))
	for i, c := range want {
		stored[i] = change{Seq: c.Seq, Item: storable(c.Item)}
	}
	t.wantEqual(name, stored, got, err)
}

// storable replaces the short values of the records in a simulation by valid ones.
func storable(i merge.Item) merge.Item {
	if i.Record == nil || i.Record.Deleted {
		return i
	}
	archived := memory.ArchivedMemory{Memory: memory.Memory{
		ID: i.Name, Title: "t", Namespace: "n", Content: string(i.Record.Value), Tier: memory.TierLong, Source: "api", Priority: 5,
		Confidence: 1, Tags: []string{}, Metadata: []byte("{}"), CreatedAt: "2026-01-01T00:00:00Z", UpdatedAt: "2026-01-01T00:00:00Z",
	}, ArchivedAt: "2026-01-01T00:00:00Z"}
	r := archived.Record(i.Record.Timestamp)
	i.Record = &r
	return i
}
