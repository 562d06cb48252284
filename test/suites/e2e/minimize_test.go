//go:build e2e

package e2e_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/mattn/go-shellwords"

	"chaosctl/test/support/needs"
)

// TestMinimize reduces four faults to the one that exposes a mutant. CHAOSCTL_E2E_MINIMIZED is the number of mutants, up to 3.
func TestMinimize(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	tests := []struct{ mutant, schedule, fault string }{
		// Another node than the primary may have acknowledged nothing that it could lose.
		{"empty-after-kill", "kill(node=primary) and latency(for=50ms) then pause(for=50ms) then reorder(for=50ms)", "kill"},
		{"ignore-disk-errors", "pause then latency and disk_error(node=primary,operation=write) then drop_acks", "disk_error"},
		{"count-self-twice", "clock_skew then latency then partition and slow_disk", "partition"},
	}
	for _, test := range tests[:min(len(tests), countFromEnv(t, "CHAOSCTL_E2E_MINIMIZED", 1))] {
		t.Run(test.mutant, func(t *testing.T) {
			u := currentUser()
			w := newWorkspace(t, u)
			mutant := filepath.Join(w.dir, "ai-memory-mutant-"+test.mutant)
			if err := os.Symlink(program("mutant"), mutant); err != nil {
				t.Fatal(err)
			}
			w.run(t, u, "run", "--id", "bug", "--bin", mutant, "--fault", test.schedule+" with(writes=90,clients=2)", "--cycles", "20", "--fail-fast",
				"--settle-timeout", "1s").wantStatus(t, 1)
			r := w.run(t, u, "minimize", "runs/bug", "--cycles", "2", "--output", "json")
			r.wantStatus(t, 0)
			var got struct {
				Command, Folder string
				Smallest        struct {
					Schedule               string
					Faults, Writes, Failed int
				}
			}
			if err := json.Unmarshal([]byte(r.stdout), &got); err != nil {
				t.Fatal(err)
			}
			t.Log(r.stderr, got.Command)
			if s := got.Smallest; s.Faults != 1 || !strings.HasPrefix(s.Schedule, test.fault) || s.Writes >= 90 || s.Failed == 0 {
				t.Fatalf("got %s\n%s", r.stdout, r.stderr)
			}
			w.run(t, u, "show", got.Folder).wantStatus(t, 0)
			w.run(t, u, "verify", got.Folder).wantStatus(t, 1)
			words, err := shellwords.Parse(got.Command)
			if err != nil || words[1] != "run" {
				t.Fatalf("the command is %s: %v", got.Command, err)
			}
			w.run(t, u, append(words[1:], "--cycles", "20")...).wantStatus(t, 1)

			if err := os.Remove(mutant); err != nil || os.Symlink(program("ai-memory"), mutant) != nil {
				t.Fatalf("cannot replace the mutant: %v", err)
			}
			r = w.run(t, u, append(words[1:], "--id", "fixed", "--settle-timeout", "1m", "--max-recovery", "1m")...)
			if r.status != 0 && r.status != 3 { // a busy machine may make a fault miss
				t.Errorf("exit status %d without the bug:\n%s", r.status, r.stdout)
			}
			w.run(t, u, "minimize", "runs/bug", "--for", "1s").wantStatus(t, 3)
			r = w.run(t, u, "minimize", "runs/fixed")
			r.wantStatus(t, 2)
			r.wantOneError(t, "has no failed cycle")
		})
	}
}
