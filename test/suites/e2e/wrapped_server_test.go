//go:build e2e

package e2e_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/test/support/needs"
)

// holdForks lets a test write a program. The fork of a parallel test would keep it open for writing, and so from running (ETXTBSY).
func holdForks() (release func()) {
	syscall.ForkLock.RLock()
	return syscall.ForkLock.RUnlock
}

// script writes an executable shell script and returns its path.
func script(t *testing.T, lines ...string) string {
	t.Helper()
	defer holdForks()()
	file, err := os.CreateTemp(bin, "server-*.sh")
	if err != nil {
		t.Fatal(err)
	}
	text := "#!/bin/sh\n" + strings.Join(lines, "\n") + "\n"
	if _, err := file.WriteString(text); err != nil {
		t.Fatal(err)
	}
	if err := file.Chmod(0o755); err != nil {
		t.Fatal(err)
	}
	if err := file.Close(); err != nil {
		t.Fatal(err)
	}
	return file.Name()
}

// histories reads the stored histories of the only campaign in a workspace.
func histories(t *testing.T, w workspace) []history.History {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(w.campaign(t), "history", "*.hist.gz"))
	if err != nil || len(paths) == 0 {
		t.Fatalf("histories %v, %v", paths, err)
	}
	var all []history.History
	for _, path := range paths {
		file, err := os.Open(path)
		if err != nil {
			t.Fatal(err)
		}
		_, h, err := history.Decode(file)
		if err := errors.Join(err, file.Close()); err != nil {
			t.Fatal(err)
		}
		all = append(all, h)
	}
	return all
}

// A wrapper script without exec is the process that chaosctl starts, and the server is its child.
// The test pauses the node that gets the writes, because a server that still runs would acknowledge them.
func TestPauseStopsAServerBehindAWrapper(t *testing.T) {
	t.Parallel()
	for _, u := range users() {
		t.Run(u.String(), func(t *testing.T) {
			wrapper := script(t, program("ai-memory")+` "$@"`)
			r := chaosctl(t, u, "run", "--fault", "pause(node=primary)", "--cycles", "1", "--bin", wrapper)
			r.wantStatus(t, 0)
			for _, h := range histories(t, r.workspace) {
				w := h.FaultWindows[0]
				if len(w.Stopped) != 1 || w.Facts["threads_stopped"] < 3 {
					t.Errorf("stopped nodes %v, facts %v", w.Stopped, w.Facts)
				}
				for _, op := range h.Operations {
					if op.Outcome == history.OK && op.Node == w.Nodes[0] && op.ContainedIn(w.ActiveFrom, w.HealStarted) {
						t.Errorf("stopped node %d acknowledged %s", op.Node, op.Key)
					}
				}
			}
		})
	}
}

// A server that does not come back after its crash has failed; the harness has not.
func TestServerThatDoesNotRestartFails(t *testing.T) {
	t.Parallel()
	wrapper := script(t,
		`if [ -e started ]; then echo "cannot recover the log"; exit 1; fi`,
		`touch started`,
		`exec `+program("ai-memory")+` "$@"`)
	r := chaosctl(t, currentUser(), "run", "--fault", "kill_primary_mid_write", "--cycles", "1", "--max-recovery", "1s", "--bin", wrapper)
	r.wantStatus(t, 1)
	for _, word := range []string{"node0", "restart", "cannot recover the log"} {
		if !says(r.stdout, word) {
			t.Errorf("the report does not contain %q:\n%s", word, r.stdout)
		}
	}
	for _, record := range r.records(t) {
		if f := finding(t, record, metrics.HarnessCheck); f.Verdict != metrics.Pass {
			t.Errorf("cycle %d: the harness is blamed: %+v", record.Cycle, f)
		}
	}
}

func TestAnswerBeyondALimitEndsTheWarmUp(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, currentUser())
	w.putFile(t, "endless.yaml", `node: {command: sleep 1000, ready: {command: "true"}}
write: {command: "yes {{.Key}} {{.Value}}"}
read_all: {command: "echo {}"}
`)
	r := w.run(t, currentUser(), "run", "--system", "endless.yaml", "--fault", "pause", "--cycles", "1")
	r.wantStatus(t, 3)
	r.wantOutput(t, "the warm-up write: the output of the command is longer than the limit of 4 MiB")
}

// A full disk is the host's problem: the run ends in an error that names it, not in a failure of the
// server.
func TestFullDiskIsNoFailureOfTheServer(t *testing.T) {
	needs.Long(t)
	needs.Root(t) // to mount a small file system
	w := newWorkspace(t, currentUser())
	out, err := os.MkdirTemp(bin, "small-") // not in the workspace, where mounts count as residue
	if err != nil {
		t.Fatal(err)
	}
	if err := syscall.Mount("tmpfs", out, "tmpfs", 0, "size=2500k"); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := syscall.Unmount(out, 0); err != nil {
			t.Error(err)
		}
	})
	r := w.run(t, currentUser(), "run", "--fault", "partition", "--cycles", "2", "--writes", "3000", "--settle-timeout", "2s", "--out", out)
	r.wantStatus(t, 3)
	if text := r.stdout + r.stderr; !strings.Contains(text, "disk") || !strings.Contains(text, "full") && !strings.Contains(text, "no space") {
		t.Errorf("the full disk is not named:\n%s", text)
	}
	paths, err := filepath.Glob(filepath.Join(out, "*", "chaos-report.jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		records, _ := metrics.ReadRecords(bytes.NewReader(text)) // the full disk may have cut off the last one
		for _, record := range records {
			if record.Verdict == metrics.Fail {
				t.Errorf("cycle %d failed: %+v", record.Cycle, record.Findings)
			}
		}
	}
}
