//go:build integration

package contract

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

// counter is a memory whose content one writer increments.
type counter struct{ acknowledged, attempted atomic.Int64 }

// incrementCounters writes until ctx is canceled.
func incrementCounters(ctx context.Context, n *node, counters []*counter, writer int) {
	for i := 0; ctx.Err() == nil; i++ {
		k := i % len(counters)
		next := counters[k].attempted.Add(1)
		text, err := json.Marshal(map[string]any{
			"title": fmt.Sprintf("w%d-%d", writer, k), "content": strconv.FormatInt(next, 10), "namespace": "load", "source": "chaos",
		})
		if err != nil {
			return
		}
		if r, err := n.do(ctx, http.MethodPost, "/api/v1/memories", text, nil); err == nil && r.status/100 == 2 {
			counters[k].acknowledged.Store(next)
		}
	}
}

// TestBackupUnderLoad checks that a backup contains every write that was acknowledged before it started, and none
// that was sent after it ended.
func TestBackupUnderLoad(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	const writers, countersPerWriter = 6, 40
	counters := make([][]*counter, writers)
	ctx, cancel := context.WithCancel(t.Context())
	var load sync.WaitGroup
	defer load.Wait()
	defer cancel()
	for w := range writers {
		for range countersPerWriter {
			counters[w] = append(counters[w], &counter{})
		}
		load.Go(func() { incrementCounters(ctx, n, counters[w], w) })
	}
	collect := func(value func(*counter) int64) map[string]int64 {
		values := map[string]int64{}
		for w := range counters {
			for k, c := range counters[w] {
				values[fmt.Sprintf("w%d-%d", w, k)] = value(c)
			}
		}
		return values
	}
	acknowledged := func() map[string]int64 { return collect(func(c *counter) int64 { return c.acknowledged.Load() }) }
	waitFor(t, time.Minute, "every counter is written", func() bool {
		return !slices.Contains(slices.Collect(maps.Values(acknowledged())), 0)
	})
	to, trials := t.TempDir(), countFromEnv(t, "CHAOSCTL_BACKUP_TRIALS", 5)
	var duration time.Duration
	for trial := range trials {
		before := acknowledged()
		start := time.Now()
		snapshot := n.runJSON(t, "backup", "--to", to, "--keep", "3")["snapshot"].(string)
		duration += time.Since(start)
		after := collect(func(c *counter) int64 { return c.attempted.Load() })

		target := newNodeAt(t, filepath.Join(t.TempDir(), "restored.db"))
		target.runJSON(t, "restore", "--from", filepath.Join(to, snapshot))
		stored := serveAndRead(t, target.db, "load")
		if len(stored) != writers*countersPerWriter {
			t.Fatalf("trial %d: %d memories, want %d", trial, len(stored), writers*countersPerWriter)
		}
		for title, content := range stored {
			number, err := strconv.ParseInt(content, 10, 64)
			if err != nil || number < before[title] || number > after[title] {
				t.Fatalf("trial %d: %s is %q, want at least the acknowledged %d and at most the attempted %d",
					trial, title, content, before[title], after[title])
			}
		}
	}
	sum := int64(0)
	for _, writes := range acknowledged() {
		sum += writes
	}
	t.Logf("%d backups, %v each, %d writes acknowledged", trials, duration/time.Duration(trials), sum)
	if files := listDir(t, to); len(files) != 6 {
		t.Errorf("files after --keep 3: %v, want 3 snapshots and manifests", files)
	}
}

// TestRestoreIsRefusedWhileInUse checks processes that have the database open, even if they are idle.
func TestRestoreIsRefusedWhileInUse(t *testing.T) {
	t.Parallel()
	n := newSeededNode(t, 3)
	to := filepath.Join(t.TempDir(), "bk")
	n.runJSON(t, "backup", "--to", to)
	wantRefusal := func(process string) {
		t.Helper()
		exitCode, stderr := n.run(t, "restore", "--from", to)
		if exitCode != 1 || !strings.HasPrefix(stderr, "Error: database "+n.db+" is in use; nothing was changed: stop the server") {
			t.Errorf("restore beside %s: exit code %d, %s", process, exitCode, stderr)
		}
	}
	n.start(t)
	wantRefusal("a server")
	id := n.createMemory(t, map[string]any{"title": "later", "namespace": "old"})
	if got := n.getMemory(t, id)["title"]; got != "later" {
		t.Errorf("title after a refused restore: %v, want later", got)
	}
	n.signal(t, syscall.SIGSTOP)
	wantRefusal("a stopped server")
	n.signal(t, syscall.SIGCONT)
	n.interrupt(t)

	agent := startMCP(t, n.command(t.Context(), "mcp"))
	agent.request(t, pingRequest)
	wantRefusal("an idle MCP server")
	if exitCode := agent.close(t); exitCode != 0 {
		t.Errorf("exit code of the MCP server: %d, want 0", exitCode)
	}

	idle := n.command(t.Context(), "sync-daemon", "--peers", "http://127.0.0.1:1", "--interval", "3600")
	if err := idle.Start(); err != nil {
		t.Fatal(err)
	}
	waitFor(t, time.Minute, "sync-daemon opens the database", func() bool {
		_, err := os.Stat(n.db + "-shm")
		return err == nil
	})
	wantRefusal("an idle sync-daemon")
	if err := idle.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = idle.Wait() // returns the kill as an error
	if exitCode, stderr := n.run(t, "restore", "--from", to); exitCode != 0 {
		t.Errorf("restore of an unused database: exit code %d, %s", exitCode, stderr)
	}
}

func TestBackupMessages(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	to := filepath.Join(t.TempDir(), "bk")
	for _, test := range []struct {
		args     []string
		exitCode int
		stderr   string // a prefix; "" wants no output
	}{
		{[]string{"backup", "--to", to}, 1, "Error: there is no database " + n.db + ": name it with --db or AI_MEMORY_DB\n"},
		{[]string{"store", "-n", "notes", "-T", "t", "-c", "c"}, 0, ""},
		{[]string{"backup", "--to", to}, 0, ""},
		{[]string{"backup", "--to", to}, 0, ""},
		{[]string{"backup", "--to", n.db}, 1, "Error: creating backup dir " + n.db + "\n\nCaused by:\n    "},
		{[]string{"backup", "--to", ""}, 2, "error: --to is empty\n"},
		{[]string{"backup", "--keep", "-1"}, 2, "error: "},
		{[]string{"restore", "--from", filepath.Join(to, "..", "no.db")}, 1, "Error: snapshot "},
	} {
		exitCode, stderr := n.run(t, test.args...)
		if exitCode != test.exitCode || !hasPrefix(stderr, test.stderr) {
			t.Errorf("%v: exit code %d, %q; want %d, %q", test.args, exitCode, stderr, test.exitCode, test.stderr)
		}
	}
	if files := listDir(t, to); len(files) != 4 {
		t.Errorf("files after 2 backups: %v, want 2 snapshots and manifests", files)
	}
}

// TestRestoreDuringCommands runs commands and restores on one database at once. Each command must find either the
// old or the new database whole.
func TestRestoreDuringCommands(t *testing.T) {
	t.Parallel()
	n := newSeededNode(t, 50)
	to := filepath.Join(t.TempDir(), "bk")
	n.runJSON(t, "backup", "--to", to)
	ctx, cancel := context.WithCancel(t.Context())
	var writers sync.WaitGroup
	var stores atomic.Int64
	for w := range 2 {
		random := rand.New(rand.NewPCG(uint64(w), 0))
		writers.Go(func() {
			for i := 0; ctx.Err() == nil; i++ {
				cmd := n.command(t.Context(), "store", "-T", fmt.Sprintf("w%d-%d", w, i), "-c", "c", "-n", "new")
				if out, err := cmd.CombinedOutput(); err != nil {
					t.Errorf("store during a restore: %v\n%s", err, out)
					return
				}
				stores.Add(1)
				<-time.After(time.Duration(random.IntN(40)) * time.Millisecond)
			}
		})
	}
	restores, refused := 0, 0
	waitFor(t, time.Minute, "15 restores succeed and one is refused", func() bool {
		exitCode, stderr := n.run(t, "restore", "--from", to)
		switch {
		case exitCode == 0:
			restores++
		case strings.Contains(stderr, "is in use"):
			refused++
		default:
			t.Fatalf("restore: %s", stderr)
		}
		return restores >= 15 && refused > 0
	})
	cancel()
	writers.Wait()
	t.Logf("%d restores, %d refused, %d stores", restores, refused, stores.Load())
	if got := len(serveAndRead(t, n.db, "old")); got != 50 {
		t.Errorf("%d memories of the snapshot, want 50", got)
	}
	// A backup checks the integrity of its database.
	for _, name := range listDir(t, filepath.Dir(n.db)) {
		if strings.HasSuffix(name, ".db") {
			newNodeAt(t, filepath.Join(filepath.Dir(n.db), name)).runJSON(t, "backup", "--to", filepath.Join(t.TempDir(), "check"))
		}
	}
}

// newSeededNode returns a stopped node with memories in the namespace old.
func newSeededNode(t *testing.T, rows int) *node {
	t.Helper()
	n := startNode(t)
	var memories []any
	for i := range rows {
		memories = append(memories, map[string]any{
			"title": fmt.Sprint("seed ", i), "content": strings.Repeat("word ", 200), "namespace": "old", "source": "chaos", "tier": "long",
		})
	}
	n.postJSON(t, "/api/v1/memories/bulk", memories)
	n.interrupt(t)
	return n
}
