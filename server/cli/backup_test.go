package cli_test

import (
	"path/filepath"
	"strings"
	"testing"
)

// TestRestoreAfterUseOfSnapshot checks that a read leaves a snapshot valid, and that a write does not.
func TestRestoreAfterUseOfSnapshot(t *testing.T) {
	t.Parallel()
	d := newTestDir(t)
	d.store(t, "one")
	snapshot := filepath.Join("backups", d.runJSON(t, "backup")["snapshot"].(string))
	for _, args := range [][]string{
		{"--db", snapshot, "list"}, {"--db", snapshot, "stats"}, {"--db", snapshot, "export"},
		{"sync", snapshot, "--direction", "pull", "--dry-run"}, {"sync", snapshot, "--direction", "pull"},
	} {
		d.runJSON(t, args...)
		d.runJSON(t, "restore", "--from", snapshot)
	}
	d.store(t, "two", "--db", snapshot)
	if got := d.run(t, "restore", "--from", snapshot); got.exit != 1 || !strings.Contains(got.err, "--skip-verify") {
		t.Errorf("after a write: %+v", got)
	}
}
