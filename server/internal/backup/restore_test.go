package backup_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"

	"chaosctl/server/internal/backup"
	"chaosctl/server/internal/store/sqlite"
	"chaosctl/test/support/needs"
)

func restore(t *testing.T, from, db string, skipVerify bool) backup.RestoreResult {
	t.Helper()
	r, err := backup.Restore(t.Context(), backup.RestoreOptions{From: from, DB: db, SkipVerify: skipVerify, Now: atNoon})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// TestRestore restores over a database, to a new path, and repeatedly.
func TestRestore(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	db, to := filepath.Join(dir, "m.db"), filepath.Join(dir, "bk")
	writeDB(t, db, "kept")
	made := snapshot(t, db, to)
	writeDB(t, db, "lost")
	if err := os.Chmod(db, 0o640); err != nil {
		t.Fatal(err)
	}

	want := backup.RestoreResult{SnapshotPath: made.SnapshotPath, DBPath: db, PreviousPath: filepath.Join(dir, "m.pre-restore-2026-03-01T120000Z.db")}
	if diff := cmp.Diff(want, restore(t, to, db, false)); diff != "" {
		t.Errorf("restored (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff([]string{"bk", "m.db", "m.pre-restore-2026-03-01T120000Z.db"}, fileNames(t, dir)); diff != "" {
		t.Errorf("files (-want +got):\n%s", diff)
	}
	if info, err := os.Stat(db); err != nil || info.Mode().Perm() != 0o640 {
		t.Errorf("mode of the restored file: %v %v, want the old mode", info.Mode(), err)
	}
	if diff := cmp.Diff([]string{"kept"}, titles(t, db)); diff != "" {
		t.Errorf("restored database (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff([]string{"kept", "lost"}, titles(t, want.PreviousPath)); diff != "" {
		t.Errorf("previous database (-want +got):\n%s", diff)
	}
	again := restore(t, made.SnapshotPath, db, false)
	if want := filepath.Join(dir, "m.pre-restore-2026-03-01T120000Z_002.db"); again.PreviousPath != want {
		t.Errorf("the second restore moved the old database to %s, want %s", again.PreviousPath, want)
	}

	other := filepath.Join(dir, "other")
	if r := restore(t, to, other, false); r.PreviousPath != "" {
		t.Errorf("previous path %q, want none", r.PreviousPath)
	}
	if diff := cmp.Diff([]string{"kept"}, titles(t, other)); diff != "" {
		t.Errorf("new database (-want +got):\n%s", diff)
	}
	if info, err := os.Stat(other); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("mode of the new file: %v %v, want 600", info.Mode(), err)
	}
	if r := restore(t, made.SnapshotPath, other, false); r.PreviousPath != other+".pre-restore-2026-03-01T120000Z.db" {
		t.Errorf("previous path for a name without extension: %s", r.PreviousPath)
	}
	// Restoring the previous database undoes a restore.
	restore(t, want.PreviousPath, db, true)
	if diff := cmp.Diff([]string{"kept", "lost"}, titles(t, db)); diff != "" {
		t.Errorf("database after the undo (-want +got):\n%s", diff)
	}
}

// TestRestoreCreatesNewNode checks that each restored database has a new id, and makes its changes in a new epoch.
func TestRestoreCreatesNewNode(t *testing.T) {
	t.Parallel()
	db, to := filepath.Join(t.TempDir(), "m.db"), t.TempDir()
	used := open(t, db)
	create(t, used, "one")
	snapshot(t, db, to)
	create(t, used, "two")
	ids, epochs := map[string]bool{used.NodeID(): true}, map[uint64]bool{}
	databases := []*sqlite.Store{used}
	for _, name := range []string{"a.db", "b.db"} {
		path := filepath.Join(t.TempDir(), name)
		restore(t, to, path, false)
		s := open(t, path)
		create(t, s, "two")
		ids[s.NodeID()] = true
		databases = append(databases, s)
	}
	for _, s := range databases {
		changes, err := s.Changes(1, 10, nil)
		if err != nil || len(changes) != 1 || changes[0].Seq != 2 {
			t.Fatalf("changes after the backup: %+v, %v", changes, err)
		}
		epochs[changes[0].Origin.Epoch] = true
	}
	if len(ids) != 3 || len(epochs) != 3 {
		t.Errorf("3 nodes have the ids %v and the epochs %v", ids, epochs)
	}
}

// TestRestoreRefuses restores invalid snapshots, which must change nothing.
func TestRestoreRefuses(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	db, to := filepath.Join(dir, "data", "m.db"), filepath.Join(dir, "bk")
	file := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	file("data/x", "")
	writeDB(t, db, "one")
	made := snapshot(t, db, to)
	data, err := os.ReadFile(made.SnapshotPath)
	if err != nil {
		t.Fatal(err)
	}
	whole := string(data)
	manifest, err := os.ReadFile(made.ManifestPath)
	if err != nil {
		t.Fatal(err)
	}
	wrongSize := strings.Replace(string(manifest), `"bytes": `, `"bytes": 1`, 1)
	pair := func(name, snapshot, manifest string) string {
		file(name+".manifest.json", manifest)
		return file(name+".db", snapshot)
	}
	broken, err := os.ReadFile(newDamagedDB(t))
	if err != nil {
		t.Fatal(err)
	}
	withLog := filepath.Join(dir, "f", "wal.db")
	file("f/wal.db", whole)
	file("f/wal.db-wal", "a log")
	empty := filepath.Join(dir, "empty")
	if err := os.Mkdir(empty, 0o700); err != nil {
		t.Fatal(err)
	}

	for _, test := range []struct {
		name, from string
		skip       bool
		want       string
	}{
		{"a missing file", filepath.Join(dir, "no.db"), false, "snapshot " + dir + "/no.db does not exist"},
		{"an empty directory", empty, false, "no snapshots found in " + empty},
		{"a directory with other files", dir, false, "no snapshots found in " + dir},
		{"no manifest", file("a/s.db", whole), false, "manifest " + dir + "/a/s.manifest.json not found; pass --skip-verify to restore anyway"},
		{"an unreadable manifest", pair("b/s", whole, "torn {"), false, "parsing manifest " + dir + "/b/s.manifest.json: "},
		{"an empty manifest", pair("c/s", whole, "{}"), false, "parsing manifest " + dir + "/c/s.manifest.json: "},
		{"a changed snapshot", pair("d/s", whole+"x", string(manifest)), false, "sha256 mismatch — manifest says " + made.Manifest.SHA256 + ", snapshot is "},
		{"a wrong size", pair("e/s", whole, wrongSize), false, "size mismatch — manifest says "},
		{"a snapshot with a log", withLog, true, "make a backup of it first"},
		{"a text file", file("g.db", "not a database"), true, "cannot be restored"},
		{"an empty file", file("h.db", ""), true, "another program"},
		{"half a database", file("i.db", whole[:len(whole)/2]), true, "cannot be restored"},
		{"a damaged database", file("j.db", string(broken)), true, "damaged"},
	} {
		before := readFiles(t, filepath.Dir(db))
		_, err := backup.Restore(t.Context(), backup.RestoreOptions{From: test.from, DB: db, SkipVerify: test.skip})
		if err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: %v, want an error with %q", test.name, err, test.want)
		}
		if diff := cmp.Diff(before, readFiles(t, filepath.Dir(db))); diff != "" {
			t.Errorf("%s: the directory of the database changed (-before +after):\n%s", test.name, diff)
		}
	}
	if _, err := backup.Restore(t.Context(), backup.RestoreOptions{From: to, DB: filepath.Join(dir, "nowhere", "m.db")}); err == nil {
		t.Error("restored into a missing directory")
	}
	if _, err := backup.Restore(t.Context(), backup.RestoreOptions{From: to, DB: dir}); err == nil {
		t.Error("restored over a directory")
	}
}

// TestSkipVerify restores a snapshot with a wrong manifest.
func TestSkipVerify(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	db := filepath.Join(dir, "m.db")
	writeDB(t, db, "one")
	made := snapshot(t, db, filepath.Join(dir, "bk"))
	if err := os.WriteFile(made.ManifestPath, []byte(`{"snapshot":"x","sha256":"00","bytes":1}`), 0o600); err != nil {
		t.Fatal(err)
	}
	fresh := filepath.Join(dir, "fresh.db")
	if _, err := backup.Restore(t.Context(), backup.RestoreOptions{From: made.SnapshotPath, DB: fresh}); err == nil || !isMissing(fresh) {
		t.Errorf("restored despite the wrong manifest: %v", err)
	}
	restore(t, made.SnapshotPath, fresh, true)
	if diff := cmp.Diff([]string{"one"}, titles(t, fresh)); diff != "" {
		t.Errorf("restored (-want +got):\n%s", diff)
	}
}

// TestRestoreAfterKilledWriter restores over a database whose last writes are in its log.
func TestRestoreAfterKilledWriter(t *testing.T) {
	t.Parallel()
	source, to := filepath.Join(t.TempDir(), "s.db"), t.TempDir()
	writeDB(t, source, "from the snapshot")
	made := snapshot(t, source, to)

	db := newCrashedDB(t, "acknowledged", "also")
	r := restore(t, made.SnapshotPath, db, false)
	if diff := cmp.Diff([]string{"m.db", "m.pre-restore-2026-03-01T120000Z.db"}, fileNames(t, filepath.Dir(db))); diff != "" {
		t.Errorf("files (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff([]string{"from the snapshot"}, titles(t, db)); diff != "" {
		t.Errorf("restored (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff([]string{"acknowledged", "also"}, titles(t, r.PreviousPath)); diff != "" {
		t.Errorf("previous (-want +got):\n%s", diff)
	}
}

// TestRestoreOverDamagedFile restores over invalid files, with half a log or without one.
func TestRestoreOverDamagedFile(t *testing.T) {
	t.Parallel()
	source, to := filepath.Join(t.TempDir(), "s.db"), t.TempDir()
	writeDB(t, source, "from the snapshot")
	made := snapshot(t, source, to)
	db := newCrashedDB(t, "acknowledged")
	log, err := os.ReadFile(db + "-wal")
	if err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct{ data, log string }{
		{strings.Repeat("garbage ", 4096), string(log[:len(log)/2])},
		{strings.Repeat("garbage ", 4096), ""},
		{"short", "garbage"},
		{"", ""},
	} {
		if err := errors.Join(os.WriteFile(db, []byte(test.data), 0o600), os.WriteFile(db+"-wal", []byte(test.log), 0o600)); err != nil {
			t.Fatal(err)
		}
		r := restore(t, made.SnapshotPath, db, false)
		if diff := cmp.Diff([]string{"from the snapshot"}, titles(t, db)); diff != "" {
			t.Errorf("restored (-want +got):\n%s", diff)
		}
		if previous, err := os.ReadFile(r.PreviousPath); err != nil || !strings.HasPrefix(string(previous), test.data) {
			t.Errorf("previous file: %.20q, %v; want the damaged one", previous, err)
		}
		for _, suffix := range []string{"-wal", "-shm"} {
			if !isMissing(db + suffix) {
				t.Errorf("the file %s still exists", suffix)
			}
		}
	}
}

// TestRestoreBesideOldLog restores to a path whose database was moved away without its log. SQLite must not apply
// that log to the new database.
func TestRestoreBesideOldLog(t *testing.T) {
	t.Parallel()
	source, to := filepath.Join(t.TempDir(), "s.db"), t.TempDir()
	writeDB(t, source, "from the snapshot")
	snapshot(t, source, to)
	db := newCrashedDB(t, "acknowledged")
	moved := filepath.Join(t.TempDir(), "moved.db")
	if err := os.Rename(db, moved); err != nil {
		t.Fatal(err)
	}
	if r := restore(t, to, db, false); r.PreviousPath != "" {
		t.Errorf("previous path %s, want none", r.PreviousPath)
	}
	if diff := cmp.Diff([]string{"from the snapshot"}, titles(t, db)); diff != "" {
		t.Errorf("restored (-want +got):\n%s", diff)
	}
	// Together with its log, the moved database is complete.
	log := filepath.Join(filepath.Dir(db), "m.pre-restore-2026-03-01T120000Z.db-wal")
	if err := os.Rename(log, moved+"-wal"); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]string{"acknowledged"}, titles(t, moved)); diff != "" {
		t.Errorf("moved database (-want +got):\n%s", diff)
	}
}

// TestRestoreInUse restores while an idle connection exists.
func TestRestoreInUse(t *testing.T) {
	t.Parallel()
	db, to := filepath.Join(t.TempDir(), "m.db"), t.TempDir()
	used := open(t, db)
	create(t, used, "one")
	snapshot(t, db, to)
	create(t, used, "two")
	_, err := backup.Restore(t.Context(), backup.RestoreOptions{From: to, DB: db})
	var inUse *backup.InUseError
	if !errors.As(err, &inUse) || !errors.Is(err, sqlite.ErrInUse) || !strings.Contains(err.Error(), "stop the server") {
		t.Fatalf("restored over a database in use: %v", err)
	}
	create(t, used, "three")
	if err := used.Close(); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]string{"one", "two", "three"}, titles(t, db)); diff != "" {
		t.Errorf("the database in use (-want +got):\n%s", diff)
	}
	restore(t, to, db, false)
	if diff := cmp.Diff([]string{"one"}, titles(t, db)); diff != "" {
		t.Errorf("restored after close (-want +got):\n%s", diff)
	}
}

// TestRestoreThroughLink replaces the target of a symbolic link, not the link.
func TestRestoreThroughLink(t *testing.T) {
	t.Parallel()
	dir, to := t.TempDir(), t.TempDir()
	db, link := filepath.Join(t.TempDir(), "real.db"), filepath.Join(dir, "link.db")
	writeDB(t, db, "one")
	snapshot(t, db, to)
	writeDB(t, db, "two")
	if err := os.Symlink(db, link); err != nil {
		t.Fatal(err)
	}
	restore(t, to, link, false)
	if diff := cmp.Diff([]string{"one"}, titles(t, db)); diff != "" {
		t.Errorf("restored (-want +got):\n%s", diff)
	}
	if target, err := os.Readlink(link); err != nil || target != db {
		t.Errorf("the link points to %q, %v", target, err)
	}
	if err := os.Remove(db); err != nil {
		t.Fatal(err)
	}
	if _, err := backup.Restore(t.Context(), backup.RestoreOptions{From: to, DB: link}); err == nil {
		t.Error("restored through a broken link")
	}
}

func TestRestoreByRootGetsOwnerOfFolder(t *testing.T) {
	t.Parallel()
	needs.Root(t)
	const owner = 65534
	dir := t.TempDir()
	if err := os.Chown(dir, owner, owner); err != nil {
		t.Fatal(err)
	}
	source, db := filepath.Join(t.TempDir(), "s.db"), filepath.Join(dir, "m.db")
	writeDB(t, source, "one")
	restore(t, snapshot(t, source, t.TempDir()).SnapshotPath, db, false)
	for _, name := range fileNames(t, dir) {
		var stat syscall.Stat_t
		if err := syscall.Stat(filepath.Join(dir, name), &stat); err != nil || stat.Uid != owner || stat.Gid != owner {
			t.Errorf("%s belongs to %d:%d, %v", name, stat.Uid, stat.Gid, err)
		}
	}
}
