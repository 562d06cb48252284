package cli_test

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"zombiezen.com/go/sqlite"
	"zombiezen.com/go/sqlite/sqlitex"

	"chaosctl/server"
	"chaosctl/test/support/needs"
)

// withoutPrivileges has root respect the permissions of files, by a user namespace that has none of their groups.
func withoutPrivileges(cmd *exec.Cmd) {
	if uid := os.Getuid(); uid == 0 {
		cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWUSER, UidMappings: []syscall.SysProcIDMap{{Size: 1}}}
	}
}

// TestMigrateReadOnlyFile copies from a file that cannot be changed, in a folder that cannot, and not into it.
func TestMigrateReadOnlyFile(t *testing.T) {
	t.Parallel()
	needs.Namespaces(t)
	t.Run("newest schema", func(t *testing.T) { testMigrateReadOnlyFile(t, "") })
	t.Run("schema 18", func(t *testing.T) {
		testMigrateReadOnlyFile(t, `DROP TABLE undo_log; ALTER TABLE records DROP COLUMN details; ALTER TABLE node DROP COLUMN joined;
			CREATE INDEX memories_updated ON memories (updated_ns);
			DELETE FROM schema_version; INSERT INTO schema_version (version) VALUES (18);`)
	})
}

func testMigrateReadOnlyFile(t *testing.T, script string) {
	d, source := newTestDir(t), newTestDir(t)
	source.store(t, "one")
	from, to := filepath.Join(source.path, server.DefaultDB), filepath.Join(d.path, "to.db")
	d.env = []string{"AI_MEMORY_DB=" + to}
	conn, err := sqlite.OpenConn(from)
	if err == nil {
		err = errors.Join(sqlitex.ExecuteScript(conn, script, nil), conn.Close())
	}
	if err != nil {
		t.Fatal(err)
	}
	chmod(t, from, 0o400)
	chmod(t, source.path, 0o500)
	t.Cleanup(func() { chmod(t, source.path, 0o700) }) //nolint:gosec // a directory
	migrate := func(args ...string) (output string, err error) {
		cmd := command(t, d.path, append([]string{"migrate"}, args...)...)
		withoutPrivileges(cmd)
		text, err := cmd.CombinedOutput()
		return string(text), err
	}
	if output, err := migrate("--from", "sqlite://"+from, "--to", "sqlite://"+to, "--verify"); err != nil {
		t.Fatal(output, err)
	}
	d.store(t, "two")
	for _, dryRun := range []string{"--dry-run=false", "--dry-run"} {
		output, err := migrate("--from", "sqlite://"+to, "--to", "sqlite://"+from, dryRun)
		if err == nil || !strings.Contains(output, "read-only for this user") || strings.Count(output, "\n") != 4 {
			t.Errorf("%s into a read-only file: %v\n%s", dryRun, err, output)
		}
	}
}

func chmod(t *testing.T, path string, mode os.FileMode) {
	t.Helper()
	if err := os.Chmod(path, mode); err != nil {
		t.Fatal(err)
	}
}

// TestMigrateToFullDisk copies into an existing file on a disk that is too small. The file stays as it was.
func TestMigrateToFullDisk(t *testing.T) {
	t.Parallel()
	needs.Namespaces(t)
	d, small := newTestDir(t), newTestDir(t)
	small.store(t, "one")
	memories := make([]map[string]any, 200)
	for i := range memories {
		memories[i] = map[string]any{"content": strings.Repeat("word ", 10_000)}
	}
	d.importMemories(t, memories...)
	disk := filepath.Join(d.path, "disk")
	if err := os.Mkdir(disk, 0o700); err != nil {
		t.Fatal(err)
	}
	const script = `mount -t tmpfs -o size=8m none disk && cp "$1" disk/to.db && "$0" --db disk/to.db stats &&
		! "$0" migrate --from "sqlite://$2" --to sqlite://disk/to.db && "$0" --db disk/to.db stats`
	program := command(t, d.path)
	cmd := exec.CommandContext(t.Context(), "sh", "-c", script, program.Path, filepath.Join(small.path, server.DefaultDB), filepath.Join(d.path, server.DefaultDB))
	cmd.Dir, cmd.Env = program.Dir, append(program.Env, "PATH="+os.Getenv("PATH"))
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:  syscall.CLONE_NEWUSER | syscall.CLONE_NEWNS,
		UidMappings: []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}}, GidMappings: []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}},
	}
	output, err := cmd.CombinedOutput()
	text := string(output)
	if err != nil || strings.Count(text, "total memories: 1\n") != 2 || !strings.Contains(text, "the disk has only") {
		t.Error(err, text)
	}
}
