package merge

import (
	"cmp"
	"crypto/sha256"
	"fmt"

	"github.com/google/uuid"

	"chaosctl/server/internal/memory"
)

// Apply joins a received item into a store and returns the stored state. It puts nothing if that is unchanged.
func Apply(s State, received Item) (Item, error) {
	current, err := s.Get(received.Key)
	if err != nil {
		return Item{}, err
	}
	return ApplyTo(s, current, received)
}

// ApplyTo is Apply if the current state is known.
func ApplyTo(s State, current, received Item) (Item, error) {
	joined := Join(current, received)
	if current.Life != 0 && joined.Origin == current.Origin {
		return current, nil
	}
	joined, err := resolveID(s, joined)
	if err != nil {
		return Item{}, err
	}
	if current.Life != 0 && Equal(joined, current) {
		return current, nil
	}
	if err := s.Put(joined); err != nil {
		return Item{}, err
	}
	return s.Get(joined.Key)
}

// resolveID keeps an id from belonging to two memories. That happens if a node renamed a memory while another one, which did
// not know of it, stored one with the old title or still has the renamed one.
func resolveID(s State, item Item) (Item, error) {
	if item.Memory == nil {
		return item, nil
	}
	key, found, err := s.KeyOf(item.ID)
	if err != nil || !found || key == item.Key {
		return item, err
	}
	other, err := s.Get(key)
	if err != nil || other.Memory == nil || other.ID != item.ID {
		return item, err
	}
	switch c := cmp.Compare(item.details().Changed[Identity], other.details().Changed[Identity]); {
	case other.WithdrawsRename(item):
		return withNewID(item), nil
	case item.WithdrawsRename(other):
		return item, s.Put(withNewID(other))
	case c < 0 || c == 0 && Compare(item.Key, other.Key) > 0:
		return withoutID(item, other), nil
	}
	return item, s.Put(withoutID(other, item))
}

// WithdrawsRename reports whether the rename that gave another memory the id of this one was refused. The withdrawal may reach the former
// key first.
func (i Item) WithdrawsRename(other Item) bool {
	return Withdrawal(i.details().Withdrawn).has(other.details().Changed[Identity])
}

// withoutID returns a memory after another one got its id. If it has not changed since, it was renamed to the other one. A memory
// with aliases stays, because the renaming node may not have known their creates. Otherwise, that node's deletion removes it later.
func withoutID(i, other Item) Item {
	if renamed := other.details().Changed[Identity]; i.Version() < renamed && i.details().Aliases == nil {
		return DeleteByRename(i, other)
	}
	return withNewID(i)
}

// withNewID replaces the id by one that all nodes derive in the same way.
func withNewID(i Item) Item {
	hash := sha256.Sum256(fmt.Appendf(nil, "%s\x00%s\x00%s", i.ID, i.Namespace, i.Name))
	m := *i.Memory
	m.ID = uuid.NewSHA1(uuid.UUID(hash[:16]), hash[16:]).String()
	details := i.details()
	details.changeID(i.ID, m.ID)
	details.Changed[Identity] = (i.Changed(Identity) + 1) | 1 // those of a memory.Clock are even
	i.ID, i.Memory, i.Origin = m.ID, &m, Origin{}
	return i.withDetails(details)
}

// Validate returns an error if this node cannot store an item.
func Validate(i Item) error {
	switch {
	case i.Record != nil:
		if i.Record.Kind != i.Kind || i.Record.Key != i.Name || i.Record.Timestamp != i.Life {
			return fmt.Errorf("record %s does not match its key", i.Record.ID())
		}
		_, _, err := i.Record.Validate()
		return err
	case i.Kind != "":
		return fmt.Errorf("unknown kind %q", i.Kind)
	case i.Life <= 0:
		return fmt.Errorf("invalid life %d", i.Life)
	}
	switch m := i.withContent().Memory; {
	case m == nil:
		return nil
	case m.ID != i.ID || m.Title != i.Name || m.Namespace != i.Namespace:
		return fmt.Errorf("memory %s does not match its key", i.ID)
	default:
		return memory.ValidateStored(*m)
	}
}
