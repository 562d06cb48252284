package sqlite_test

import (
	"errors"
	"path/filepath"
	"testing"

	"chaosctl/server/internal/replication"
	"chaosctl/server/internal/store/sqlite"
)

// TestRestoredNodeJoinsAgain checks that the node knows that it may lack acknowledged changes.
func TestRestoredNodeJoinsAgain(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "m.db")
	s, err := sqlite.Open(t.Context(), path, sqlite.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(s.Update(replication.Tx.SetJoined), s.Close(), sqlite.PrepareRestore(t.Context(), path)); err != nil {
		t.Fatal(err)
	}
	if s, err = sqlite.Open(t.Context(), path, sqlite.Options{}); err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if start, err := s.Start(1); err != nil || start.HasJoined {
		t.Errorf("start: %+v, %v, want a node that has not joined", start, err)
	}
}
