package backup_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"chaosctl/server/internal/backup"
)

func TestMakeWithoutDatabase(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "empty.db"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	before := readFiles(t, dir)
	for _, name := range []string{"mistyped.db", "empty.db"} {
		db := filepath.Join(dir, name)
		_, err := backup.Create(t.Context(), backup.CreateOptions{DB: db, Dir: filepath.Join(dir, "bk"), Keep: 1})
		if err == nil || !strings.Contains(err.Error(), "there is no database "+db) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if diff := cmp.Diff(before, readFiles(t, dir)); diff != "" {
		t.Errorf("files (-before +after):\n%s", diff)
	}
}

func TestKeepRemovesOnlyOwnSnapshots(t *testing.T) {
	t.Parallel()
	// Each function changes something after a first backup, and returns the database of the second one.
	for name, test := range map[string]struct {
		next   func(t *testing.T, db string, first backup.CreateResult) (string, error)
		isSame bool
	}{
		"another database": {func(t *testing.T, db string, _ backup.CreateResult) (string, error) {
			writeDB(t, db+"2", "two")
			return db + "2", nil
		}, false},
		"a new database at the path": {func(t *testing.T, db string, _ backup.CreateResult) (string, error) {
			err := os.Remove(db)
			writeDB(t, db)
			return db, err
		}, false},
		"a copy": {func(t *testing.T, db string, _ backup.CreateResult) (string, error) {
			return db + "2", os.WriteFile(db+"2", []byte(readFiles(t, filepath.Dir(db))[db]), 0o600)
		}, false},
		"a link": {func(_ *testing.T, db string, _ backup.CreateResult) (string, error) {
			return db + "2", os.Symlink(db, db+"2")
		}, true},
		"restored": {func(t *testing.T, db string, first backup.CreateResult) (string, error) {
			_, err := backup.Restore(t.Context(), backup.RestoreOptions{From: first.SnapshotPath, DB: db})
			return db, err
		}, true},
		"a manifest with a relative path": {func(t *testing.T, db string, first backup.CreateResult) (string, error) {
			here, _ := os.Getwd()
			relative, _ := filepath.Rel(here, db)
			text := readFiles(t, filepath.Dir(first.ManifestPath))[first.ManifestPath]
			return db, os.WriteFile(first.ManifestPath, []byte(strings.Replace(text, db, relative, 1)), 0o600)
		}, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			db, to := filepath.Join(t.TempDir(), "m.db"), t.TempDir()
			writeDB(t, db, "one")
			first := snapshot(t, db, to)
			next, err := test.next(t, db, first)
			if err != nil {
				t.Fatal(err)
			}
			createBackup(t, backup.CreateOptions{DB: next, Dir: to, Keep: 1, Now: atNoon})
			if isRemoved := isMissing(first.SnapshotPath); isRemoved != test.isSame {
				t.Errorf("the first snapshot is removed: %v, want %v", isRemoved, test.isSame)
			}
		})
	}
}

func TestRestoreFromSharedFolder(t *testing.T) {
	t.Parallel()
	dir, to := t.TempDir(), t.TempDir()
	a, b := filepath.Join(dir, "a.db"), filepath.Join(dir, "b.db")
	writeDB(t, a, "of a")
	writeDB(t, b, "of b")
	own := snapshot(t, a, to)
	snapshot(t, b, to)
	if err := os.Remove(a); err != nil {
		t.Fatal(err)
	}
	if r, err := backup.Restore(t.Context(), backup.RestoreOptions{From: to, DB: a}); err != nil || r.SnapshotPath != own.SnapshotPath {
		t.Errorf("restored %+v, %v; want %s", r, err, own.SnapshotPath)
	}
	_, err := backup.Restore(t.Context(), backup.RestoreOptions{From: to, DB: filepath.Join(dir, "c.db")})
	if err == nil || !strings.Contains(err.Error(), "several other databases") {
		t.Errorf("restoring a third database: %v", err)
	}
}

func TestRestoreFromFolderOfAnotherDatabase(t *testing.T) {
	t.Parallel()
	dir, to := t.TempDir(), t.TempDir()
	a, b := filepath.Join(dir, "a.db"), filepath.Join(dir, "b.db")
	writeDB(t, a, "of a")
	writeDB(t, b, "of b")
	other := snapshot(t, b, to)
	_, err := backup.Restore(t.Context(), backup.RestoreOptions{From: to, DB: a})
	if err == nil || !strings.Contains(err.Error(), "--from "+other.SnapshotPath) {
		t.Errorf("got %v, want the advice to name the snapshot", err)
	}
	if diff := cmp.Diff([]string{"of a"}, titles(t, a)); diff != "" {
		t.Errorf("database (-want +got):\n%s", diff)
	}
}
