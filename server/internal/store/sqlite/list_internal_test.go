package sqlite

import (
	"strings"
	"testing"
	"time"

	"zombiezen.com/go/sqlite"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/store"
)

// TestListIndexes checks that no list sorts all memories before it returns its first ones.
func TestListIndexes(t *testing.T) {
	t.Parallel()
	const sortEqual = "; USE TEMP B-TREE FOR LAST TERM OF ORDER BY"
	s := newStore(t)
	for want, q := range map[string]store.Query{
		"SEARCH memories USING INDEX memories_namespace (namespace=?)":                {Namespace: new("n")},
		"SEARCH memories USING INDEX memories_namespace (namespace=? AND priority>?)": {Namespace: new("n"), MinPriority: new(int32(5))},
		"SCAN memories USING INDEX memories_priority" + sortEqual:                     {Tier: new(memory.TierLong)},
		"SEARCH memories USING INDEX memories_priority (priority>?)" + sortEqual:      {MinPriority: new(int32(5))},
	} {
		query, args := listQuery(q, time.Now())
		var plan []string
		err := s.readers.read(t.Context(), func(conn *connection) (err error) {
			detail := func(stmt *sqlite.Stmt) (string, error) { return stmt.GetText("detail"), nil }
			plan, err = queryAll(conn, detail, "EXPLAIN QUERY PLAN "+query, args...)
			return err
		})
		if got := strings.Join(plan, "; "); got != want || err != nil {
			t.Errorf("%s\nhas the plan %q, %v, want %q", query, got, err, want)
		}
	}
}
