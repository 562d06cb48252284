package sqlite

import (
	"fmt"
	"slices"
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
		if got := queryPlan(t, s, query, args...); got != want {
			t.Errorf("%s\nhas the plan %q, want %q", query, got, want)
		}
	}
}

// TestLongSkip checks that a page far behind leaves out expired memories, before it and on it.
func TestLongSkip(t *testing.T) {
	t.Parallel()
	s := newStore(t)
	var live []string // newest first
	writeTo(t, s, func(tx store.Tx) error {
		for n := 2 * longSkip; n > 0; n-- {
			m := newMemory(n, fmt.Sprint("title ", n), "content")
			m.ExpiresAt = []*string{new("2001-01-01T00:00:00+00:00"), new("2200-01-01T00:00:00+00:00"), nil}[n%3]
			if n%3 != 0 {
				live = append(live, m.ID)
			}
			if _, err := tx.Create(m); err != nil {
				return err
			}
		}
		return nil
	})
	for _, offset := range []int{longSkip - 1, longSkip} {
		page, err := s.List(t.Context(), store.Query{Namespace: new("n"), Offset: offset, Limit: 10})
		var got []string
		for _, m := range page {
			got = append(got, m.ID)
		}
		if want := live[offset : offset+10]; err != nil || !slices.Equal(got, want) {
			t.Errorf("offset %d: got %v and %v, want %v", offset, got, err, want)
		}
	}
}

// TestOldestUseIndex checks that GET /sync/since reads each priority from the wanted time on, in the order of the index.
func TestOldestUseIndex(t *testing.T) {
	t.Parallel()
	plan := queryPlan(t, newStore(t), oldestQuery(">"), 0, 10)
	ranges := strings.Count(plan, "COVERING INDEX memories_priority (priority=? AND updated_ns>?); USE TEMP B-TREE FOR LAST TERM OF ORDER BY")
	if ranges != memory.MaxPriority-memory.MinPriority+1 || strings.Contains(plan, "SCAN memories") {
		t.Errorf("the plan has %d ordered ranges, want one for each priority and no scan: %s", ranges, plan)
	}
}

func queryPlan(t *testing.T, s *Store, query string, args ...any) string {
	t.Helper()
	var plan []string
	err := s.readers.read(t.Context(), func(conn *connection) (err error) {
		detail := func(stmt *sqlite.Stmt) (string, error) { return stmt.GetText("detail"), nil }
		plan, err = queryAll(conn, detail, "EXPLAIN QUERY PLAN "+query, args...)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return strings.Join(plan, "; ")
}
