package merge

import (
	"cmp"
	"slices"

	"chaosctl/server/internal/memory"
)

// HasIDs reports whether the id and all aliases of another state lead to an item, too.
func HasIDs(item, other Item) bool {
	isMissing := func(id string) bool { return id != item.ID && !slices.Contains(item.details().Aliases, id) }
	return !isMissing(other.ID) && !slices.ContainsFunc(other.details().Aliases, isMissing)
}

// compareIdentity orders memories by age.
func compareIdentity(a, b *memory.Memory) int {
	return cmp.Or(memory.CompareTimes(a.CreatedAt, b.CreatedAt), cmp.Compare(a.ID, b.ID))
}

// unite gives a state the ids of another one. The id that was last set on purpose stays, or else the older one. The others become
// aliases, because clients may know them. The memory of the state must be a copy.
func unite(to *Item, from Item, details *Details) {
	other := from.details()
	ids := append([]string{to.ID, from.ID}, other.Aliases...)
	if cmp.Or(cmp.Compare(details.Changed[Identity], other.Changed[Identity]), compareIdentity(from.Memory, to.Memory)) < 0 {
		details.Changed[Identity] = other.Changed[Identity]
		identify(to, from)
	}
	details.FormerIDs = union(details.FormerIDs, other.FormerIDs)
	details.setAliases(to.ID, union(details.Aliases, ids))
}

// identify gives a state the id of another one, and what belongs to it.
func identify(to *Item, from Item) {
	m := to.Memory
	to.ID, m.ID, m.CreatedAt, m.Metadata = from.ID, from.ID, from.Memory.CreatedAt, memory.WithAuthorOf(m.Metadata, from.Memory.Metadata)
}

func (d *Details) changeID(from, to string) {
	if from != to {
		d.FormerIDs = union(d.FormerIDs, []string{from})
		d.setAliases(to, d.Aliases)
	}
}

func (d *Details) setAliases(id string, candidates []string) {
	d.Aliases = nil
	for _, alias := range candidates {
		if alias != id && !slices.Contains(d.FormerIDs, alias) {
			d.Aliases = append(d.Aliases, alias)
		}
	}
}

// withIDsOf returns details for a state that has the id of another one. Without the time of a rename, nodes that were away would take
// the former memory for another one.
func (d Details) withIDsOf(i Item) Details {
	other := i.details()
	d.Aliases, d.FormerIDs, d.Changed[Identity] = other.Aliases, other.FormerIDs, other.Changed[Identity]
	return d
}
