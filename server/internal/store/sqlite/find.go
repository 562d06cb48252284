package sqlite

import (
	"cmp"
	"slices"
	"strings"

	"zombiezen.com/go/sqlite"

	"chaosctl/server/internal/merge"
	"chaosctl/server/internal/store"
)

// keyOf returns the key of the memory with an id or an alias.
func keyOf(conn *connection, id string, hasAliases bool) (merge.Key, bool, error) {
	key, found, err := firstKey(conn, "SELECT title, namespace FROM memories WHERE id = ?", id)
	if found || err != nil {
		return key, found, err
	}
	return keyOfAlias(conn, id, hasAliases)
}

func keyOfAlias(conn *connection, alias string, hasAliases bool) (merge.Key, bool, error) {
	if !hasAliases {
		return merge.Key{}, false, nil
	}
	return firstKey(conn, "SELECT title, namespace FROM aliases WHERE alias = ?", alias)
}

// firstKey returns the lowest key that a query selects.
func firstKey(conn *connection, query, id string) (merge.Key, bool, error) {
	found, err := queryAll(conn, func(stmt *sqlite.Stmt) (merge.Key, error) {
		return merge.Key{Name: stmt.ColumnText(0), Namespace: stmt.ColumnText(1)}, nil
	}, query, id)
	if err != nil || len(found) == 0 {
		return merge.Key{}, false, err
	}
	return slices.MinFunc(found, merge.Compare), true, nil
}

// findKey returns the key of the memory with an id, an alias or a unique id prefix. It returns store.ErrNotFound or
// *store.AmbiguousPrefixError.
func findKey(conn *connection, idOrPrefix string, hasAliases bool) (merge.Key, error) {
	key, found, err := keyOf(conn, idOrPrefix, hasAliases)
	if found || err != nil {
		return key, err
	}
	ids, err := idsWithPrefix(conn, idOrPrefix)
	switch {
	case err != nil:
		return key, err
	case len(ids) == 0:
		return key, store.ErrNotFound
	case len(ids) > store.MaxAmbiguousIDs:
		return key, &store.AmbiguousPrefixError{Prefix: idOrPrefix, IDs: ids[:store.MaxAmbiguousIDs], More: true}
	case len(ids) > 1:
		return key, &store.AmbiguousPrefixError{Prefix: idOrPrefix, IDs: ids}
	}
	key, _, err = keyOf(conn, ids[0], false)
	return key, err
}

// idsWithPrefix returns ids with a prefix in storage order, at least one more than store.MaxAmbiguousIDs if there are that
// many. ASCII case is ignored.
func idsWithPrefix(conn *connection, prefix string) ([]string, error) {
	if prefix == "" {
		return nil, nil
	}
	type entry struct {
		rowid int64
		id    string
	}
	scan := func(stmt *sqlite.Stmt) (entry, error) { return entry{stmt.ColumnInt64(0), stmt.ColumnText(1)}, nil }
	spellings, err := existingSpellings(conn, prefix)
	if err != nil {
		return nil, err
	}
	var found []entry
	for _, s := range spellings {
		more, err := queryAll(conn, scan, "SELECT rowid, id FROM memories WHERE id >= ? AND id < ? LIMIT ? + 0", s, s+afterPrefix, store.MaxAmbiguousIDs+1)
		if err != nil {
			return nil, err
		}
		found = append(found, more...)
	}
	slices.SortFunc(found, func(a, b entry) int { return cmp.Compare(a.rowid, b.rowid) })
	ids := make([]string, len(found))
	for i, e := range found {
		ids[i] = e.id
	}
	return ids, nil
}

// afterPrefix follows every valid UTF-8 text with the same prefix.
const afterPrefix = "\xff"

// existingSpellings returns the spellings of a prefix in upper and lower case with which an id begins. It follows the
// index letter by letter, so that ids need no second index that ignores case.
func existingSpellings(conn *connection, prefix string) ([]string, error) {
	spellings := []string{""}
	for i := range len(prefix) {
		letter := prefix[i : i+1]
		lower, upper := strings.ToLower(letter), strings.ToUpper(letter)
		if prefix[i] >= 0x80 || lower == upper {
			for j := range spellings {
				spellings[j] += letter
			}
			continue
		}
		var longer []string
		for _, s := range spellings {
			for _, next := range []string{s + lower, s + upper} {
				n, err := queryInt(conn, "SELECT EXISTS (SELECT 1 FROM memories WHERE id >= ? AND id < ?)", next, next+afterPrefix)
				if err != nil {
					return nil, err
				}
				if n > 0 {
					longer = append(longer, next)
				}
			}
		}
		spellings = longer
	}
	return spellings, nil
}
