package sqlite

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"chaosctl/server/internal/merge"
	"chaosctl/server/internal/replication"
)

// TestPagesSpanAllTables reads items whose order alternates between new memories, moved ones and deletions.
func TestPagesSpanAllTables(t *testing.T) {
	t.Parallel()
	s := newStore(t)
	var log []string
	for i := range 12 {
		title, id := fmt.Sprintf("%02d", i*5%12), fmt.Sprint("id-", i)
		createIn(t, s, i, title, "text")
		log = append(log, title)
		switch i % 3 {
		case 1:
			deleteFrom(t, s, id)
		case 2:
			move := func(tx replication.Tx) error { _, _, err := tx.KeyOf(id); return err }
			if err := s.Update(move); err != nil {
				t.Fatal(err)
			}
		}
	}
	for name, test := range map[string]struct {
		page func(after replication.Change, limit int) ([]replication.Change, error)
		want []string
	}{
		"changes": {func(c replication.Change, limit int) ([]replication.Change, error) {
			return s.Changes(c.Seq, limit, nil)
		}, log},
		"later changes": {func(c replication.Change, limit int) ([]replication.Change, error) {
			return s.Changes(c.Seq, limit, func(seq int64, _ merge.Origin) bool { return seq <= 4 }) // three creates and a deletion
		}, log[3:]},
		"items": {
			func(c replication.Change, limit int) ([]replication.Change, error) { return s.Items(c.Key, limit) },
			slices.Sorted(slices.Values(log)),
		},
	} {
		for limit := 1; limit <= len(log); limit++ {
			var got []string
			page, err := test.page(replication.Change{}, limit)
			for ; len(page) > 0; page, err = test.page(page[len(page)-1], limit) {
				for _, c := range page {
					got = append(got, c.Name)
				}
			}
			if err != nil || !slices.Equal(got, test.want) {
				t.Errorf("%s in pages of %d: %q, %v, want %q", name, limit, got, err, test.want)
			}
		}
	}
	if s.writer.reading.isExpected(time.Now(), manyAtOnce) {
		t.Error("replication counts as a client that reads")
	}
}
