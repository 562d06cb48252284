//go:build integration

package contract

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// commandKiller kills commands at a random time of their usual duration.
type commandKiller struct {
	random         *rand.Rand
	duration       time.Duration
	runs, finished int // finished commands were faster than the kill
}

// newCommandKiller measures the duration of a command. The first run warms up caches.
func newCommandKiller(t *testing.T, run func()) *commandKiller {
	t.Helper()
	seed := rand.Uint64()
	t.Logf("seed %#x", seed)
	run()
	start := time.Now()
	run()
	return &commandKiller{random: rand.New(rand.NewPCG(seed, 0)), duration: time.Since(start)}
}

// run runs a command on the node's database and kills it, unless it finishes first.
func (k *commandKiller) run(t *testing.T, n *node, args ...string) {
	t.Helper()
	k.runs++
	start := time.Now()
	if n.runAndKill(t, time.Duration(k.random.Int64N(int64(k.duration)*5/4)), args...) {
		k.finished++
		k.duration = time.Since(start) // the load of the machine may have changed
	}
}

// checkKills requires that at least a fifth of the commands were killed.
func (k *commandKiller) checkKills(t *testing.T) {
	t.Helper()
	kills := k.runs - k.finished
	t.Logf("killed %d of %d commands; their duration is %v", kills, k.runs, k.duration)
	if kills < k.runs/5 {
		t.Errorf("killed only %d of %d commands, want at least a fifth", kills, k.runs)
	}
}

// runAndKill kills a command after a delay. It reports whether the command finished first.
func (n *node) runAndKill(t *testing.T, delay time.Duration, args ...string) (finished bool) {
	t.Helper()
	cmd := n.command(t.Context(), args...)
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	kill := time.AfterFunc(delay, func() { _ = cmd.Process.Kill() })
	err := cmd.Wait()
	kill.Stop()
	if status, ok := cmd.ProcessState.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		return false
	}
	if err != nil {
		t.Fatalf("%v: %v\n%s", args, err, stderr.String())
	}
	return true
}

// TestKilledBackup kills backups at random times. Every snapshot must match its manifest, the newest one must be
// restorable, and the next backup must remove incomplete files.
func TestKilledBackup(t *testing.T) {
	t.Parallel()
	n := newSeededNode(t, 500)
	to := filepath.Join(t.TempDir(), "bk")
	backup := []string{"backup", "--to", to, "--keep", "4"}
	k := newCommandKiller(t, func() { n.runJSON(t, backup...) })
	for trial := range countFromEnv(t, "CHAOSCTL_BACKUP_KILLS", 15) {
		k.run(t, n, backup...)
		checkManifests(t, to, trial)
		target := newNodeAt(t, filepath.Join(t.TempDir(), "restored.db"))
		target.runJSON(t, "restore", "--from", to)
		if got := len(target.runJSON(t, "list", "-n", "old", "--limit", "1000")["memories"].([]any)); got != 500 {
			t.Fatalf("trial %d: %d restored memories, want 500", trial, got)
		}
	}
	n.runJSON(t, backup...)
	for _, name := range listDir(t, to) {
		stem := strings.TrimSuffix(strings.TrimSuffix(name, ".db"), ".manifest.json")
		for _, path := range []string{stem + ".db", stem + ".manifest.json"} {
			if _, err := os.Stat(filepath.Join(to, path)); err != nil {
				t.Errorf("%s is without its counterpart: %v", name, err)
			}
		}
	}
	k.checkKills(t)
}

// checkManifests compares every snapshot in a folder with its manifest.
func checkManifests(t *testing.T, dir string, trial int) {
	t.Helper()
	for _, name := range listDir(t, dir) {
		stem, ok := strings.CutSuffix(name, ".db")
		if !ok {
			continue
		}
		data, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		text, err := os.ReadFile(filepath.Join(dir, stem+".manifest.json"))
		if err != nil {
			t.Fatalf("trial %d: %s has no manifest: %v", trial, name, err)
		}
		var manifest struct {
			Snapshot, SHA256 string
			Bytes            int
		}
		if err := json.Unmarshal(text, &manifest); err != nil {
			t.Fatalf("trial %d: manifest of %s: %v", trial, name, err)
		}
		sum := sha256.Sum256(data)
		if manifest.Snapshot != name || manifest.SHA256 != hex.EncodeToString(sum[:]) || manifest.Bytes != len(data) {
			t.Fatalf("trial %d: the manifest %s does not match %s", trial, text, name)
		}
	}
}

// TestKilledRestore kills restores at random times while they replace the database of a killed server. Afterwards
// the database must hold either all acknowledged writes or the snapshot. A replaced database must be kept.
func TestKilledRestore(t *testing.T) {
	t.Parallel()
	source := newSeededNode(t, 200)
	to := filepath.Join(t.TempDir(), "bk")
	name := source.runJSON(t, "backup", "--to", to)["snapshot"].(string)
	snapshot := serveAndRead(t, source.db, "old")
	restore := []string{"restore", "--from", filepath.Join(to, name)}
	k := newCommandKiller(t, func() { source.runJSON(t, restore...) })
	replaced := 0
	for trial := range countFromEnv(t, "CHAOSCTL_RESTORE_KILLS", 15) {
		n := newNode(t)
		n.start(t)
		written := map[string]string{}
		for i := range 20 {
			title := fmt.Sprintf("trial %d, %d", trial, i)
			n.createMemory(t, map[string]any{"title": title, "namespace": "old", "content": "of a killed server", "tier": "long"})
			written[title] = "of a killed server"
		}
		n.kill()
		k.run(t, n, restore...)
		contents := serveAndRead(t, n.db, "old")
		switch {
		case maps.Equal(contents, snapshot):
			replaced++
		case maps.Equal(contents, written):
			n.runJSON(t, restore...)
			if contents := serveAndRead(t, n.db, "old"); !maps.Equal(contents, snapshot) {
				t.Fatalf("trial %d: %d memories after another restore, want %d", trial, len(contents), len(snapshot))
			}
		default:
			t.Fatalf("trial %d: %d memories, want the %d acknowledged ones or the %d of the snapshot: %v",
				trial, len(contents), len(written), len(snapshot), contents)
		}
		n.runJSON(t, restore...) // completes the killed restore
		checkMovedDatabase(t, n.db, written, trial)
	}
	t.Logf("%d killed restores had replaced the database", replaced)
	k.checkKills(t)
}

// checkMovedDatabase checks that the replaced database is kept under another name, and that no temporary files are.
func checkMovedDatabase(t *testing.T, db string, written map[string]string, trial int) {
	t.Helper()
	dir, isKept := filepath.Dir(db), false
	for _, name := range listDir(t, dir) {
		switch {
		case strings.HasPrefix(name, "memory.pre-restore-") && strings.HasSuffix(name, ".db"):
			isKept = isKept || maps.Equal(serveAndRead(t, filepath.Join(dir, name), "old"), written)
		case name != "memory.db" && !strings.HasPrefix(name, "memory.pre-restore-"):
			t.Errorf("trial %d: unexpected file %s", trial, name)
		case strings.Contains(name, "swap"):
			t.Errorf("trial %d: temporary file %s", trial, name)
		}
	}
	if !isKept {
		t.Fatalf("trial %d: the replaced database is missing: %v", trial, listDir(t, dir))
	}
}
