package server_test

import (
	"fmt"
	"net/http"
	"path/filepath"
	"testing"
	"time"

	"chaosctl/server/internal/backup"
)

// TestRestoredNodeCatchesUp restores one of two nodes. It gets all writes since the backup from the other node, which
// gets the new writes of the restored one.
func TestRestoredNodeCatchesUp(t *testing.T) {
	t.Parallel()
	nodes := newCluster(t, 2, 1, time.Second)
	a, b := nodes[0], nodes[1]
	a.start(t)
	b.start(t)
	for _, title := range []string{"a before", "a before, too"} {
		a.create(t, title)
	}
	b.create(t, "b before")
	waitForMemories(t, convergenceTimeout, 3, a, b)

	to := filepath.Join(t.TempDir(), "bk")
	if _, err := backup.Create(t.Context(), backup.CreateOptions{DB: a.config.DB, Dir: to}); err != nil {
		t.Fatal(err)
	}
	a.create(t, "a after")
	a.create(t, "a after, too")
	b.create(t, "b after")
	waitForMemories(t, convergenceTimeout, 6, a, b)

	b.create(t, "b while away")
	b.shutDown(t)

	// The restored node writes before it gets its lost writes back, so that numbers of lost events could be used again.
	for round, want := range []int{10, 12} {
		a.shutDown(t)
		if _, err := backup.Restore(t.Context(), backup.RestoreOptions{From: to, DB: a.config.DB}); err != nil {
			t.Fatal(err)
		}
		a.start(t)
		titles := []string{fmt.Sprint("restored ", round), fmt.Sprint("restored, too ", round), fmt.Sprint("restored, three ", round)}
		for _, title := range titles[:3-round] {
			if status := a.create(t, title).status; status != http.StatusCreated {
				t.Fatalf("the restored node answers %d", status)
			}
		}
		b.start(t)
		waitForMemories(t, convergenceTimeout, want, a, b)
		b.shutDown(t)
	}
}
