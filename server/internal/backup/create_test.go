package backup_test

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/sys/unix"

	"chaosctl/server/internal/backup"
	"chaosctl/server/internal/store/sqlite"
)

// TestCreate makes a backup of a database that is in use.
func TestCreate(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	db, to := filepath.Join(dir, "m.db"), filepath.Join(dir, "a", "bk")
	used := open(t, db)
	create(t, used, "one", "two")
	made := createBackup(t, backup.CreateOptions{DB: db, Dir: to, Keep: 48, Version: "0.6.0", Now: atNoon})

	const stem = "ai-memory-2026-03-01T120000Z"
	if diff := cmp.Diff([]string{stem + ".db", stem + ".manifest.json"}, fileNames(t, to)); diff != "" {
		t.Errorf("files (-want +got):\n%s", diff)
	}
	data, err := os.ReadFile(made.SnapshotPath)
	if err != nil {
		t.Fatal(err)
	}
	sum := sha256.Sum256(data)
	want := backup.Manifest{
		Snapshot: stem + ".db", SHA256: hex.EncodeToString(sum[:]), Bytes: int64(len(data)),
		SourceDB: db, Version: "0.6.0", CreatedAt: "2026-03-01T12:00:00+00:00",
	}
	if diff := cmp.Diff(want, made.Manifest); diff != "" {
		t.Errorf("returned manifest (-want +got):\n%s", diff)
	}
	text, err := os.ReadFile(made.ManifestPath)
	if err != nil {
		t.Fatal(err)
	}
	var written backup.Manifest
	if err := json.Unmarshal(text, &written); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, written); diff != "" {
		t.Errorf("manifest file (-want +got):\n%s", diff)
	}
	for _, path := range []string{made.SnapshotPath, made.ManifestPath} {
		if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("%s: %v %v, want mode 600", path, info.Mode(), err)
		}
	}
	if len(made.Warnings)+len(made.Removed) > 0 {
		t.Errorf("warnings %v, removed %v", made.Warnings, made.Removed)
	}
	create(t, used, "three")
	if diff := cmp.Diff([]string{"one", "two"}, titles(t, made.SnapshotPath)); diff != "" {
		t.Errorf("memories in the snapshot (-want +got):\n%s", diff)
	}
}

// TestMakeInOneSecond makes sequential and concurrent backups with the same time. Their names must sort in
// the order of creation.
func TestMakeInOneSecond(t *testing.T) {
	t.Parallel()
	db, to := filepath.Join(t.TempDir(), "m.db"), t.TempDir()
	writeDB(t, db, "one")
	for n, want := range []string{"Z.db", "Z_002.db", "Z_003.db"} {
		if made := snapshot(t, db, to); !strings.HasSuffix(made.SnapshotPath, want) {
			t.Errorf("backup %d is %s, want the suffix %s", n, made.SnapshotPath, want)
		}
	}
	var all sync.WaitGroup
	errs := make([]error, 8)
	for i := range errs {
		all.Go(func() { _, errs[i] = backup.Create(t.Context(), backup.CreateOptions{DB: db, Dir: to, Now: atNoon}) })
	}
	all.Wait()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
	found := fileNames(t, to)
	if len(found) != 2*11 {
		t.Errorf("%d files for 11 backups: %v", len(found), found)
	}
	writeDB(t, db, "two")
	snapshot(t, db, to)
	fresh := filepath.Join(t.TempDir(), "fresh.db")
	r, err := backup.Restore(t.Context(), backup.RestoreOptions{From: to, DB: fresh})
	if err != nil || !strings.HasSuffix(r.SnapshotPath, "Z_012.db") {
		t.Fatalf("restored %+v, %v; want the twelfth", r, err)
	}
	if diff := cmp.Diff([]string{"one", "two"}, titles(t, fresh)); diff != "" {
		t.Errorf("memories in the newest snapshot (-want +got):\n%s", diff)
	}
}

// TestKeep removes old snapshots from a directory that also contains other files.
func TestKeep(t *testing.T) {
	t.Parallel()
	db, to := filepath.Join(t.TempDir(), "m.db"), t.TempDir()
	writeDB(t, db, "one")
	var made []string
	for hour := range 4 {
		at := noon.Add(time.Duration(hour) * time.Hour)
		m := createBackup(t, backup.CreateOptions{DB: db, Dir: to, Now: func() time.Time { return at }})
		made = append(made, filepath.Base(m.SnapshotPath))
		// The modification times have the opposite order, so that they cannot be used.
		touched := noon.Add(-time.Duration(hour) * time.Hour)
		if err := os.Chtimes(m.SnapshotPath, touched, touched); err != nil {
			t.Fatal(err)
		}
	}
	otherFiles := map[string]string{
		"ai-memory-before-upgrade.db":                "x",
		"ai-memory-2020-01-01T000000Z.db":            "without a manifest",
		"ai-memory-2020-01-02T000000Z.db":            "its manifest belongs to another snapshot",
		"ai-memory-2020-01-02T000000Z.manifest.json": `{"snapshot":"ai-memory-2020-01-09T000000Z.db","sha256":"00"}`,
		"ai-memory-2020-01-03T000000Z.db":            "its manifest is invalid",
		"ai-memory-2020-01-03T000000Z.manifest.json": "torn {",
		"notes.txt": "x",
	}
	for name, text := range otherFiles {
		if err := os.WriteFile(filepath.Join(to, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Mkdir(filepath.Join(to, "ai-memory-2020-01-04T000000Z.db"), 0o700); err != nil {
		t.Fatal(err)
	}

	// The clock goes back by a year. The newest backup must stay.
	earlier := noon.AddDate(-1, 0, 0)
	last := createBackup(t, backup.CreateOptions{DB: db, Dir: to, Keep: 3, Now: func() time.Time { return earlier }})
	if len(last.Warnings) > 0 {
		t.Errorf("warnings: %v", last.Warnings)
	}
	if diff := cmp.Diff([]string{made[1], made[0]}, last.Removed); diff != "" {
		t.Errorf("removed (-want +got):\n%s", diff)
	}
	want := []string{"ai-memory-2020-01-04T000000Z.db"}
	for name := range otherFiles {
		want = append(want, name)
	}
	for _, name := range []string{made[2], made[3], filepath.Base(last.SnapshotPath)} {
		want = append(want, name, strings.TrimSuffix(name, ".db")+".manifest.json")
	}
	slices.Sort(want)
	if diff := cmp.Diff(want, fileNames(t, to)); diff != "" {
		t.Errorf("files (-want +got):\n%s", diff)
	}
}

// TestFailedCreateLeavesNoFiles makes backups that fail for different reasons.
func TestFailedCreateLeavesNoFiles(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := filepath.Join(dir, "file")
	if err := os.WriteFile(file, []byte("not a database"), 0o600); err != nil {
		t.Fatal(err)
	}
	db, to := filepath.Join(dir, "m.db"), filepath.Join(dir, "bk")
	writeDB(t, db, "one")
	for _, test := range []struct{ db, to, want string }{
		{db, file, "creating backup dir " + file + ": "},
		{file, to, "failed to open database: "},
		{filepath.Join(dir, "nowhere", "m.db"), to, "there is no database "},
		{newDamagedDB(t), to, "damaged"},
	} {
		_, err := backup.Create(t.Context(), backup.CreateOptions{DB: test.db, Dir: test.to})
		if err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("backup of %s to %s: %v, want an error with %q", test.db, test.to, err, test.want)
		}
	}
	if left := fileNames(t, to); len(left) > 0 {
		t.Errorf("files after failed backups: %v", left)
	}
}

// newDamagedDB returns a database with one overwritten page.
func newDamagedDB(t *testing.T) (db string) {
	t.Helper()
	db = filepath.Join(t.TempDir(), "damaged.db")
	var many []string
	for i := range 400 {
		many = append(many, fmt.Sprint("title ", i))
	}
	writeDB(t, db, many...)
	data, err := os.ReadFile(db)
	if err != nil {
		t.Fatal(err)
	}
	const content = "content of title 300"
	if !strings.Contains(string(data), content) {
		t.Fatal("the content of a memory is not in the file")
	}
	for page := range slices.Chunk(data, 4096) { // an unused page may have it, too
		if strings.Contains(string(page), content) {
			copy(page, strings.Repeat("garbage ", 512))
		}
	}
	if err := os.WriteFile(db, data, 0o600); err != nil {
		t.Fatal(err)
	}
	return db
}

// TestLeftovers checks that a backup removes the leftovers of backups that were killed at any step, but not the
// files of a running one.
func TestLeftovers(t *testing.T) {
	t.Parallel()
	db, to := filepath.Join(t.TempDir(), "m.db"), t.TempDir()
	writeDB(t, db, "one")
	made := snapshot(t, db, to)
	writeFile := func(path, text string) {
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	link := func(from, to string) {
		if err := os.Link(from, to); err != nil {
			t.Fatal(err)
		}
	}
	in := func(name string) string { return filepath.Join(to, name) }
	// Killed while copying pages.
	writeFile(in(".ai-memory-backup-1/snapshot.db"), "half")
	writeFile(in(".ai-memory-backup-1/snapshot.db-wal"), "half")
	// Killed between publishing the manifest and the snapshot.
	writeFile(in(".ai-memory-backup-2/snapshot.db"), "whole")
	writeFile(in(".ai-memory-backup-2/manifest.json"), `{"snapshot":"ai-memory-2026-02-02T000000Z.db","sha256":"00"}`)
	link(in(".ai-memory-backup-2/manifest.json"), in("ai-memory-2026-02-02T000000Z.manifest.json"))
	// Killed before publishing a manifest under a name that is in use.
	writeFile(in(".ai-memory-backup-3/snapshot.db"), "whole")
	writeFile(in(".ai-memory-backup-3/manifest.json"), `{"snapshot":"`+filepath.Base(made.SnapshotPath)+`","sha256":"00"}`)
	// Killed after publishing both.
	writeFile(in(".ai-memory-backup-4/manifest.json"), `{"snapshot":"ai-memory-2026-02-04T000000Z.db","sha256":"00"}`)
	link(in(".ai-memory-backup-4/manifest.json"), in("ai-memory-2026-02-04T000000Z.manifest.json"))
	writeFile(in("ai-memory-2026-02-04T000000Z.db"), "whole")
	// Killed while removing an old snapshot.
	writeFile(in(".ai-memory-backup-6/removed.json"), `{"snapshot":"ai-memory-2026-02-06T000000Z.db","sha256":"00"}`)
	link(in(".ai-memory-backup-6/removed.json"), in("ai-memory-2026-02-06T000000Z.manifest.json"))
	// The user moved the snapshot away and will need its manifest.
	writeFile(in("ai-memory-2026-02-07T000000Z.manifest.json"), `{"snapshot":"ai-memory-2026-02-07T000000Z.db","sha256":"00"}`)
	// Still running.
	writeFile(in(".ai-memory-backup-5/snapshot.db"), "half")
	running, err := os.Open(in(".ai-memory-backup-5"))
	if err != nil {
		t.Fatal(err)
	}
	defer running.Close()
	if err := unix.Flock(int(running.Fd()), unix.LOCK_EX); err != nil {
		t.Fatal(err)
	}

	snapshot(t, db, to)
	want := []string{
		".ai-memory-backup-5",
		"ai-memory-2026-02-04T000000Z.db", "ai-memory-2026-02-04T000000Z.manifest.json",
		"ai-memory-2026-02-07T000000Z.manifest.json",
		"ai-memory-2026-03-01T120000Z.db", "ai-memory-2026-03-01T120000Z.manifest.json",
		"ai-memory-2026-03-01T120000Z_002.db", "ai-memory-2026-03-01T120000Z_002.manifest.json",
	}
	if diff := cmp.Diff(want, fileNames(t, to)); diff != "" {
		t.Errorf("files (-want +got):\n%s", diff)
	}
}

// TestSnapshotNeedsNoLog makes a backup of a database in WAL mode.
func TestSnapshotNeedsNoLog(t *testing.T) {
	t.Parallel()
	db, to := filepath.Join(t.TempDir(), "m.db"), t.TempDir()
	used := open(t, db)
	create(t, used, "one")
	made := snapshot(t, db, to)
	header, err := os.ReadFile(made.SnapshotPath)
	if err != nil {
		t.Fatal(err)
	}
	// Bytes 18 and 19 of the header: 1 for a rollback journal, 2 for a write-ahead log.
	if header[18] != 1 || header[19] != 1 {
		t.Errorf("the snapshot has the file format versions %d and %d, want 1", header[18], header[19])
	}
	if used, err := sqlite.IsInUse(made.SnapshotPath); used || err != nil {
		t.Errorf("the snapshot is in use: %v, %v", used, err)
	}
}
