package sqlite

import (
	"hash/maphash"

	"zombiezen.com/go/sqlite"

	"chaosctl/server/internal/merge"
)

const (
	usedKeysBits   = 1 << 24          // 2 MB
	maxUsedKeys    = usedKeysBits / 4 // with more memories, the filter would match too much
	minMisses      = 1024             // before the writer reads memories for the filter,
	readsForMisses = 4                // which are so many for each miss
)

// usedKeys is a Bloom filter of the keys and ids of memories. It saves two look-ups in indexes for most new memories. The writer fills it
// in steps, and only after look-ups have found nothing, so it costs little unless there are many new memories.
type usedKeys struct {
	seed       maphash.Seed
	bits       []uint64 // nil before the first step
	read, last int64    // rowids: the filter may lack the memories after read, up to last
	misses     int64    // since the last step
}

func (u *usedKeys) isComplete() bool { return u.bits != nil && u.read >= u.last }

func (u *usedKeys) keyBit(k merge.Key) uint64 { return maphash.Comparable(u.seed, k) % usedKeysBits }

func (u *usedKeys) idBit(id string) uint64 { return maphash.String(u.seed, id) % usedKeysBits }

func (u *usedKeys) has(bit uint64) bool { return u.bits[bit/64]>>(bit%64)&1 != 0 }

func (u *usedKeys) lacksKey(k merge.Key) bool { return u.isComplete() && !u.has(u.keyBit(k)) }

func (u *usedKeys) lacksID(id string) bool { return u.isComplete() && !u.has(u.idBit(id)) }

func (u *usedKeys) add(k merge.Key, id string) {
	if u.bits == nil {
		return
	}
	for _, bit := range [...]uint64{u.keyBit(k), u.idBit(id)} {
		u.bits[bit/64] |= 1 << (bit % 64)
	}
}

// fill does the next step if it is due. It must run between transactions, because a rollback brings deleted memories back.
func (u *usedKeys) fill(conn *connection, lastRowid int64) {
	const (
		where = " WHERE rowid > ?1 AND rowid <= ?2"
		query = "SELECT title, namespace, id FROM memories" + where + " UNION ALL SELECT title, namespace, id FROM new_memories" + where
	)
	if u.misses < minMisses || u.isComplete() || lastRowid > maxUsedKeys {
		return
	}
	if u.bits == nil {
		u.seed, u.bits, u.last = maphash.MakeSeed(), make([]uint64, usedKeysBits/64), lastRowid
	}
	upto := min(u.last, u.read+readsForMisses*u.misses)
	u.misses = 0
	err := run(conn, query, func(stmt *sqlite.Stmt) error {
		u.add(merge.Key{Name: stmt.ColumnText(0), Namespace: stmt.ColumnText(1)}, stmt.ColumnText(2))
		return nil
	}, u.read, upto)
	if err == nil { // otherwise, the next step tries again
		u.read = upto
	}
}
