package merge

import (
	"cmp"
	"slices"
	"time"

	"chaosctl/server/internal/memory"
)

// A refused write may have reached other nodes. Its withdrawal lists the changes that all nodes must drop. It is part of the item's state, so it
// reaches all nodes that the write can reach, in any order.

// Times returns the change times that a client's write added to an item.
func Times(before, after Item) []int64 {
	known := before.times()
	return slices.DeleteFunc(after.times(), func(at int64) bool { return slices.Contains(known, at) })
}

func (i Item) times() []int64 {
	d := i.details()
	times := []int64{d.Stamp}
	if i.Kind == "" {
		times = append(d.Changed[:], i.Life, d.Deleted)
	}
	return union(nil, slices.DeleteFunc(times, func(at int64) bool { return at == 0 }))
}

// Stamp returns a changed record that can be withdrawn. The nonce must differ between requests.
func Stamp(old, changed Item, nonce uint32) Item {
	details := changed.details()
	details.Stamp = max(old.details().Stamp, changed.next(0)) + 1 + int64(nonce)
	return changed.withDetails(details)
}

// union adds values to a sorted set.
func union[T cmp.Ordered](set, values []T) []T {
	if len(values) == 0 {
		return set
	}
	all := slices.Concat(set, values)
	slices.Sort(all)
	return slices.Compact(all)
}

// Withdraw returns the state from before a refused change. Wherever it is joined with a state that has changes of the given times, their
// effect vanishes.
func Withdraw(former, refused Item, times []int64) Item {
	if former.IsLocal() { // others need a trace
		former = refused.tombstone(former.details().Ended)
	}
	former.Origin = Origin{}
	return former.withWithdrawn(times)
}

// tombstone returns the trace of an item that consists of refused changes. It loses against everything else.
func (i Item) tombstone(ended int64) Item {
	if i.Kind != "" {
		trace := memory.Record{Kind: i.Kind, Key: i.Name, Timestamp: i.Life, Deleted: true}
		return Item{Key: i.Key, Life: i.Life, Record: &trace}.withDetails(Details{Stamp: i.details().Stamp})
	}
	return Item{Key: i.Key, Life: i.Life, ID: i.ID}.withDetails(Details{Deleted: i.Version() + 1, Ended: ended})
}

func (i Item) withWithdrawn(times []int64) Item {
	details := i.details()
	details.Withdrawn = union(details.Withdrawn, times)
	return i.withDetails(details)
}

// A state has no withdrawals from keepWithdrawn before its last change. Of more than maxWithdrawn, it has the first and the last ones: in
// a long series of refused writes, only these were sent while a connection existed.
const (
	maxWithdrawn  = 1024
	keepWithdrawn = int64(30 * 24 * time.Hour)
)

// stillWithdrawn returns the withdrawals that still matter. Lives from before an acknowledged deletion are over anyway.
func (i Item) stillWithdrawn(d Details) []int64 {
	i.Details = &d
	old := i.Version() - keepWithdrawn
	times := slices.DeleteFunc(slices.Clone(d.Withdrawn), func(at int64) bool {
		return at <= d.Ended || at < old && at > earlyLives // weak lives may begin at any time
	})
	if len(times) == 0 {
		return nil
	}
	if len(times) > maxWithdrawn {
		return slices.Delete(times, maxWithdrawn/2, len(times)-maxWithdrawn/2)
	}
	return times
}

// isWithdrawn reports whether the item is the trace of a create that was refused.
func (i Item) isWithdrawn() bool {
	return i.Life != 0 && slices.Contains(i.details().Withdrawn, i.Life)
}

// lastValidTime returns the time of the last change before a new life.
func (i Item) lastValidTime() int64 {
	if i.isWithdrawn() {
		return i.details().Ended
	}
	return i.Version()
}

// next returns the time for a change: the given one, unless the item is newer.
func (i Item) next(at int64) int64 {
	last := i.Version()
	if withdrawn := i.details().Withdrawn; len(withdrawn) > 0 {
		last = max(last, withdrawn[len(withdrawn)-1])
	}
	return memory.NextTime(last, at)
}

// Withdrawal is a set of changes that were refused, by their times.
type Withdrawal []int64

// WithdrawalOf returns the withdrawn changes of two states. Lives from before an acknowledged deletion are over anyway.
func WithdrawalOf(a, b Item) Withdrawal {
	times := union(a.details().Withdrawn, b.details().Withdrawn)
	if len(times) == 0 {
		return nil
	}
	ended := max(a.details().Ended, b.details().Ended)
	return slices.DeleteFunc(slices.Clone(times), func(at int64) bool { return at <= ended })
}

func (w Withdrawal) has(at int64) bool { return slices.Contains(w, at) }

// firstValid returns a time, or the next one that is not withdrawn.
func (w Withdrawal) firstValid(at int64) int64 {
	for w.has(at) {
		at += 2 // the times of a memory.Clock are even
	}
	return at
}

// Affects reports whether an item shows one of the withdrawn changes, or was created after a withdrawn deletion.
func (w Withdrawal) Affects(i Item) bool {
	return len(w) > 0 && (slices.ContainsFunc(i.times(), w.has) || w.has(i.details().Replaces))
}

// hasAll reports whether an item, apart from its id and deletion, consists of withdrawn changes. Values from a life that is over do not
// count: the withdrawal of a late update may have put them there.
func (w Withdrawal) hasAll(i Item) bool {
	if i.Kind != "" {
		return w.Affects(i)
	}
	if i.Details != nil {
		details := *i.Details
		details.Deleted, details.Changed[Identity] = 0, 0
		i.Details = &details
	}
	isValid := func(at int64) bool { return !w.has(at) && at > i.details().Ended }
	return w.has(i.Life) && !slices.ContainsFunc(i.times(), isValid)
}

// removeFrom replaces the withdrawn changes of a state by the values of another one.
func (w Withdrawal) removeFrom(i, other Item) Item {
	if i.Kind != "" {
		if w.Affects(i) && (!w.Affects(other) || !i.Record.Deleted && other.Record.Deleted) {
			return other
		}
		return i
	}
	i, other = w.restore(i), w.restore(other)
	content, source := i.withContent(), other.withContent()
	if ended := max(i.details().Ended, other.details().Ended); source.Life <= ended { // that life is over
		source = source.ended(ended, ended)
		other = source
	}
	switch {
	case !w.Affects(content):
		return i
	case content.Memory != nil && source.Memory != nil:
		out := w.replaceFields(content, source)
		if i.Memory == nil {
			return out.deletedAt(i.details().Deleted)
		}
		return out
	case w.hasAll(content) && (!w.hasAll(source) || content.Memory != nil):
		return other
	}
	return i
}

// deleteIfWithdrawn returns a tombstone if all changes of an item are withdrawn, and otherwise the item.
func (w Withdrawal) deleteIfWithdrawn(i Item) Item {
	if i.Exists() && w.hasAll(i) {
		return i.tombstone(i.details().Ended)
	}
	return i
}

// restore returns a memory whose deletion was refused. A create that followed the deletion becomes an upsert.
func (w Withdrawal) restore(i Item) Item {
	if details := i.details(); w.has(details.Replaces) {
		details.Replaces = details.Ended
		i = again(i.withDetails(details))
	}
	if w.has(i.details().Deleted) {
		return i.withContent()
	}
	return i
}

func (w Withdrawal) replaceFields(i, source Item) Item {
	m, details, other := *i.Memory, i.details(), source.details()
	out := i
	out.Memory, out.Origin = &m, Origin{}
	if !w.Affects(source) && w.has(i.Version()) {
		m.UpdatedAt = source.Memory.UpdatedAt
	}
	// If another client has changed a memory before it was refused, it stays. Later changes of the source win in the join anyway.
	isContinued := !w.hasAll(source)
	isReplaced := func(at, before int64) bool { return w.has(at) && before < at && (isContinued || !w.has(before)) }
	for f := range Identity {
		at := i.Changed(f)
		if before := source.Changed(f); isReplaced(at, before) {
			setField(f, &m, source.Memory)
			at = before
		}
		details.Changed[f] = at
	}
	if details.Changed[Tier] = i.Changed(Tier); isReplaced(i.Changed(Tier), source.Changed(Tier)) {
		m.Tier, details.Changed[Tier] = source.Memory.Tier, source.Changed(Tier)
	}
	isNewLife := isReplaced(i.Life, source.Life)
	if isNewLife {
		out.Life, details.Replaces, details.Upserted = source.Life, other.Replaces, other.Upserted
		m.AccessCount, m.LastAccessedAt = source.Memory.AccessCount, source.Memory.LastAccessedAt
	}
	if isNewLife && details.Changed[Identity] == 0 || w.has(details.Changed[Identity]) {
		identify(&out, source)
		details = details.withIDsOf(source)
	}
	return out.withDetails(details)
}

// lacksWithdrawal reports whether another state has a withdrawal that an item lacks, or what a refused change has replaced in it.
func (i Item) lacksWithdrawal(other Item) bool {
	known := Withdrawal(i.details().Withdrawn)
	return !slices.Equal(i.withWithdrawn(other.details().Withdrawn).details().Withdrawn, known) ||
		known.Affects(i) && !known.Affects(other) && other.Life > i.details().Ended
}

// AddTo returns an item that knows of the withdrawal.
func (w Withdrawal) AddTo(i Item) Item {
	if known := i.withWithdrawn(w); !Equal(known, i) {
		i, i.Origin = known, Origin{}
	}
	return i
}

// Hides reports whether the withdrawal of changes in a joined state could bring back one of the states that it was joined from.
func Hides(joined, part Item) bool {
	if joined.Origin == part.Origin || part.Exists() && part.Life <= joined.details().Ended {
		return false
	}
	return len(Times(part, joined)) > 0 || joined.Exists() != part.Exists()
}

// ForUndo returns a replaced state without the withdrawals that do not affect it. The state that replaces it has all of them.
func ForUndo(i Item) Item {
	details, times := i.details(), i.times()
	if details.Withdrawn == nil {
		return i
	}
	details.Withdrawn = slices.DeleteFunc(slices.Clone(details.Withdrawn), func(at int64) bool { return !slices.Contains(times, at) })
	return again(i.withDetails(details))
}

// Withdraws reports whether a state withdraws a change that an earlier one took for valid.
func Withdraws(state, earlier Item) bool {
	now, before := Withdrawal(state.details().Withdrawn), Withdrawal(earlier.details().Withdrawn)
	return len(now) > 0 && slices.ContainsFunc(earlier.times(), func(at int64) bool { return now.has(at) && !before.has(at) })
}

// MayDiffer reports whether a change could have had another result if it had begun with the former state. Clients set content and tags,
// but the server derives other fields and votes from stored ones. A change without an effect stands for a read.
func MayDiffer(before, after, former Item) bool {
	a, b := before.Memory, former.Memory
	switch {
	case before.Kind != "":
		return before.Kind.IsMerged()
	case isFenceOnly(before, after):
		return true
	case a == nil || b == nil || after.Memory == nil:
		return false
	}
	return a.Tier != b.Tier || a.Priority != b.Priority || a.Confidence != b.Confidence || compareField(Metadata, a, b) != 0
}
