//go:build e2e

package e2e_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/test/support/needs"
)

// TestProcessAndResourceFaultsExposeDefects has a broken server for each fault. TestAnotherServerPasses runs the correct one.
func TestProcessAndResourceFaultsExposeDefects(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	for _, test := range []struct{ server, fault, checker string }{
		// A pause lets node 0 acknowledge writes that it can lose.
		{"tinyserver-lose-at-stop", "pause(node=1,for=100ms) then stop(node=0)", "crash_durability"},
		// A fifth kill may come after its peers have repaired it.
		{"tinyserver-rewrite-at-start", "pause(node=1,for=100ms) then crash_loop(node=0,count=4)", "crash_durability"},
		{"tinyserver-forget-peer", "rolling_restart(down=1s)", "recovery_time"},
		{"tinyserver", "upgrade with(writes=100)", "crash_recovery"},
		{"tinyserver-strict-watchdog", "cpu_pressure(percent=99,for=3s)", "unexpected_exit"},
		{"tinyserver-empty-after-kill", "pause(node=1,for=100ms) then memory_limit(node=0,limit=1%)", "crash_durability"},
		{"tinyserver", "memory_limit(limit=1%,may_exit=false)", "unexpected_exit"},
		{"tinyserver-ignore-open", "file_limit(node=0,for=1500ms) then kill(node=0) with(writes=400)", "crash_durability"},
	} {
		t.Run(test.server+"/"+test.fault, func(t *testing.T) {
			t.Parallel()
			r := chaosctl(t, currentUser(), "run", "--bin", program(test.server), "--bin-next", program("tinyserver-die-at-start"),
				"--fault", test.fault, "--cycles", "1", "--settle-timeout", "1s", "--max-recovery", "1s")
			r.wantStatus(t, 1)
			record := r.records(t)[0]
			if f := finding(t, record, test.checker); f.Verdict != metrics.Fail {
				t.Errorf("%s: %v, want a failure\n%s", test.checker, f.Verdict, r.stdout)
			}
			if f := finding(t, record, metrics.HostCheck); f.Verdict != metrics.Pass {
				t.Errorf("the host is blamed: %s", f.Reason)
			}
		})
	}
}

// TestFaultsReachEveryProcessOfANode runs a correct server behind a script that ignores SIGTERM and outlives the server.
func TestFaultsReachEveryProcessOfANode(t *testing.T) {
	t.Parallel()
	log := filepath.Join(t.TempDir(), "starts")
	wrapper := func(version string) string {
		return script(t, `[ "$1" = serve ] || exit`, "echo "+version+" >>"+log, program("tinyserver")+` "$@" &`, "trap '' TERM", "exec sleep 1000")
	}
	r := chaosctl(t, currentUser(), "run", "--bin", wrapper("old"), "--bin-next", wrapper("new"), "--cycles", "1", "--fault",
		"upgrade(grace=50ms) then memory_limit(limit=1%) then file_limit(for=100ms) and cpu_pressure(for=100ms) with(writes=300)")
	r.wantStatus(t, 0)
	facts := map[string]int64{}
	for _, w := range r.records(t)[0].FaultWindows {
		for name, value := range w.Facts {
			facts[name] = value
		}
	}
	if facts["upgraded"] != 3 || facts["killed_after_grace"] != 3 || facts[history.OOMKills] == 0 || facts["processes"] != 2 {
		t.Errorf("facts %v, want 3 upgraded and forced nodes, an OOM kill, and 2 limited processes", facts)
	}
	if starts, err := os.ReadFile(log); err != nil || string(starts) != strings.Repeat("old\n", 3)+strings.Repeat("new\n", 4) {
		t.Errorf("starts %q, %v; want the next program also after the OOM kill", starts, err)
	}
}

func TestUpgradeNeedsItsProgram(t *testing.T) {
	t.Parallel()
	r := chaosctl(t, currentUser(), "run", "--fault", "upgrade")
	r.wantStatus(t, 2)
	r.wantOneError(t, "give --bin-next")
	r = chaosctl(t, currentUser(), "run", "--fault", "upgrade", "--bin-next", "./missing")
	r.wantStatus(t, 2)
	r.wantOneError(t, "--bin-next", "no such file")
}

func TestKillLeavesNoCgroup(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, currentUser())
	r := w.start(t, currentUser(), "run", "--fault", "cpu_pressure(for=1m) and memory_limit(limit=1GiB,may_exit=false,for=1m)", "--cycles", "1")
	var groups []string
	for deadline := time.Now().Add(time.Minute); len(groups) < 3; time.Sleep(10 * time.Millisecond) {
		if groups = cgroupsOfNodes(w.dir); time.Now().After(deadline) {
			t.Fatalf("the nodes are in the cgroups %q", groups)
		}
	}
	r.signal(t, syscall.SIGKILL)
	r.wait(t)
	left := awaitNoResidue(func() []string { return findCgroups(groups) })
	if len(left) > 0 {
		t.Errorf("left %q", left)
	}
	wantNoResidue(t, w)
}

// cgroupsOfNodes returns the names of the cgroups that chaosctl has created for the processes that work below a folder.
func cgroupsOfNodes(dir string) (names []string) {
	for _, pid := range ownProcesses() {
		cwd, _ := os.Readlink(fmt.Sprintf("/proc/%d/cwd", pid))
		memberships, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cgroup", pid))
		for line := range strings.FieldsSeq(string(memberships)) {
			if name := filepath.Base(line); strings.HasPrefix(cwd, dir) && strings.HasPrefix(name, "chaosctl-") && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	return names
}

func findCgroups(names []string) (found []string) {
	_ = filepath.WalkDir("/sys/fs/cgroup", func(path string, _ os.DirEntry, _ error) error { // others may vanish meanwhile
		if slices.Contains(names, filepath.Base(path)) {
			found = append(found, path)
		}
		return nil
	})
	return found
}
