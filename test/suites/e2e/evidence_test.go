//go:build e2e

package e2e_test

import (
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
)

// TestVariantsHaveTheirOwnFiles runs two variants of one fault in one campaign.
func TestVariantsHaveTheirOwnFiles(t *testing.T) {
	t.Parallel()
	r := chaosctl(t, currentUser(), "run", "--fault", "pause(for=50ms)", "--fault", "pause(for=60ms)", "--cycles", "1",
		"--settle-timeout", "1s", "--bin", program("tinyserver-ack-before-peers"))
	r.wantStatus(t, 1)
	for _, pattern := range []string{"history/pause*-c1.hist.gz", "logs/pause*-c1/node0.log"} {
		if found, _ := filepath.Glob(filepath.Join(r.campaign(t), pattern)); len(found) != 2 {
			t.Errorf("%s matches %q, want one file per variant", pattern, found)
		}
	}
}

// TestLogsOfADeadShardAreKept kills the process of a shard in the middle of a cycle.
func TestLogsOfADeadShardAreKept(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, currentUser())
	r := w.start(t, currentUser(), "run", "--fault", "pause(for=1m)", "--cycles", "1")
	r.awaitPause(t)
	r.signalShard(t, syscall.SIGKILL)
	if got := r.wait(t); got != 3 {
		t.Errorf("exit status %d, want 3\n%s", got, r.stderr.String())
	}
	if found, _ := filepath.Glob(filepath.Join(w.campaign(t), "logs", "pause-c1", "node?.log")); len(found) != 3 {
		t.Errorf("logs: %q, want one per node", found)
	}
	wantNoResidue(t, w)
}

// signalShard signals the process of the only shard.
func (r *process) signalShard(t *testing.T, signal syscall.Signal) {
	t.Helper()
	processes := r.descendants()
	i := slices.IndexFunc(processes, func(pid int) bool { return strings.Contains(cmdline(pid), "chaosctl shard") })
	if i < 0 {
		t.Fatal("no shard is running")
	}
	if err := syscall.Kill(processes[i], signal); err != nil {
		t.Fatal(err)
	}
}

// TestFailFastReportsOnlyTheFailure stops a campaign while a second cycle runs. That cycle has nothing to report.
func TestFailFastReportsOnlyTheFailure(t *testing.T) {
	t.Parallel()
	r := newWorkspace(t, currentUser()).start(t, currentUser(), "run", "--fault", "kill_primary_mid_write", "--fault", "pause(for=10m)", "--cycles", "1",
		"--parallel", "2", "--fail-fast", "--settle-timeout", "2s", "--bin", program("tinyserver-truncate"))
	if got := r.wait(t); got != 1 { // long before the end of the pause
		t.Fatalf("exit status %d, want 1\n%s", got, &r.stderr)
	}
	wantNoResidue(t, r.workspace)
	if records := r.records(t); len(records) != 1 || records[0].Fault != "kill_primary_mid_write" {
		t.Errorf("got %+v, want only the record of the failed cycle", records)
	}
	if strings.Contains(r.stdout.String(), "gave no verdict") {
		t.Errorf("the summary lists inconclusive checks:\n%s", r.stdout.String())
	}
}
