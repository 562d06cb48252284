package aimemory_test

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
	"zombiezen.com/go/sqlite"
	"zombiezen.com/go/sqlite/sqlitex"

	"chaosctl/cluster"
	"chaosctl/cluster/systems/aimemory"
)

// createDatabase creates the data of a node with 200 rows, and returns the path of its database.
func createDatabase(t *testing.T, n cluster.NodeConfig) (path string) {
	t.Helper()
	path = filepath.Join(n.Dir, "ai-memory.db")
	conn, err := sqlite.OpenConn(path, sqlite.OpenReadWrite|sqlite.OpenCreate)
	if err != nil {
		t.Fatal(err)
	}
	err = sqlitex.ExecuteScript(conn, `
		CREATE TABLE memories (id TEXT, namespace TEXT, title TEXT, content TEXT);
		CREATE INDEX by_title ON memories (title);
		INSERT INTO memories SELECT value, 'ns', 'w' || value, hex(randomblob(400))
			FROM (WITH RECURSIVE n(value) AS (SELECT 1 UNION ALL SELECT value + 1 FROM n LIMIT 200) SELECT value FROM n);`, nil)
	if err := errors.Join(err, conn.Close()); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestIntegrity(t *testing.T) {
	adapter := newAdapter(t, 0)
	n := cluster.NodeConfig{Dir: t.TempDir()}
	path := createDatabase(t, n)
	if damage, err := adapter.Integrity(t.Context(), n); err != nil || len(damage) > 0 {
		t.Errorf("intact database: %v, %v", damage, err)
	}
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for i := 3 * 4096; i < 9*4096; i++ {
		content[i] ^= 0x5a
	}
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	if damage, err := adapter.Integrity(t.Context(), n); err != nil || len(damage) == 0 {
		t.Errorf("damaged database: %v, %v", damage, err)
	}
	if err := os.WriteFile(path, []byte(`{"not":"a database"}`), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := adapter.Integrity(t.Context(), n); !errors.Is(err, cluster.ErrUnknownStore) {
		t.Errorf("another format: %v, want ErrUnknownStore", err)
	}
	if _, err := adapter.Integrity(t.Context(), cluster.NodeConfig{Dir: t.TempDir()}); !errors.Is(err, cluster.ErrUnknownStore) {
		t.Errorf("no file: %v, want ErrUnknownStore", err)
	}
}

// TestIntegrityOfAnUnreadableFile uses the rights of an ordinary user.
func TestIntegrityOfAnUnreadableFile(t *testing.T) {
	n := cluster.NodeConfig{Dir: t.TempDir()}
	if err := os.Chmod(createDatabase(t, n), 0); err != nil {
		t.Fatal(err)
	}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if os.Geteuid() == 0 {
		const nobody = 65534
		if err := unix.Setfsuid(nobody); err != nil { // for this thread only
			t.Fatal(err)
		}
		defer unix.Setfsuid(0)
	}
	wantHostError(t, n, unix.EACCES.Error())
}

// TestIntegrityOnAFullDisk checks a database in WAL mode, for which SQLite must create a file.
func TestIntegrityOnAFullDisk(t *testing.T) {
	n := cluster.NodeConfig{Dir: t.TempDir()}
	runtime.LockOSThread() // and never unlock it: the thread ends with its mount namespace
	if err := unix.Unshare(unix.CLONE_NEWNS); err != nil {
		t.Skipf("only root can mount a small disk: %v", err)
	}
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		t.Fatal(err)
	}
	if err := unix.Mount("tmpfs", n.Dir, "tmpfs", 0, "size=1m"); err != nil {
		t.Fatal(err)
	}
	defer unix.Unmount(n.Dir, unix.MNT_DETACH)
	path := createDatabase(t, n)
	conn, err := sqlite.OpenConn(path, sqlite.OpenReadWrite|sqlite.OpenWAL)
	if err != nil {
		t.Fatal(err)
	}
	if err := conn.Close(); err != nil {
		t.Fatal(err)
	}
	filler, err := os.Create(filepath.Join(n.Dir, "filler"))
	if err != nil {
		t.Fatal(err)
	}
	defer filler.Close()
	if _, err := io.Copy(filler, zeros{}); !errors.Is(err, unix.ENOSPC) {
		t.Fatalf("fill the disk: %v", err)
	}
	wantHostError(t, n, unix.ENOSPC.Error())
}

type zeros struct{}

func (zeros) Read(p []byte) (int, error) { clear(p); return len(p), nil }

func wantHostError(t *testing.T, n cluster.NodeConfig, text string) {
	t.Helper()
	damage, err := newAdapter(t, 0).Integrity(t.Context(), n)
	if len(damage) > 0 || err == nil || errors.Is(err, cluster.ErrUnknownStore) || !strings.Contains(err.Error(), text) {
		t.Errorf("damage = %q, error = %v, want only an error with %q", damage, err, text)
	}
}

func TestRemove(t *testing.T) {
	adapter := aimemory.New(aimemory.Options{Binary: "/bin/true"})
	n := cluster.NodeConfig{Dir: t.TempDir()}
	path := createDatabase(t, n)
	if err := adapter.Remove(t.Context(), n, "ns", "w7"); err != nil {
		t.Fatal(err)
	}
	conn, err := sqlite.OpenConn(path, sqlite.OpenReadWrite)
	if err != nil {
		t.Fatal(err)
	}
	err = sqlitex.ExecuteScript(conn, "CREATE TABLE new_memories AS SELECT * FROM memories WHERE title = 'w9'; DELETE FROM memories WHERE title = 'w9'", nil)
	if err := errors.Join(err, conn.Close()); err != nil {
		t.Fatal(err)
	}
	if err := adapter.Remove(t.Context(), n, "ns", "w9"); err != nil {
		t.Errorf("a new memory: %v", err)
	}
	for _, missing := range []struct{ namespace, key string }{{"ns", "w7"}, {"other", "w8"}} {
		if err := adapter.Remove(t.Context(), n, missing.namespace, missing.key); err == nil || !strings.Contains(err.Error(), "0 rows") {
			t.Errorf("%v: error = %v, want one that says 0 rows", missing, err)
		}
	}
}
