package resource

import (
	"os/exec"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/lab"
	"chaosctl/test/support/needs"
)

func TestParseLimit(t *testing.T) {
	t.Parallel()
	for text, want := range map[string][2]int64{
		"64MiB": {64 << 20}, "64Mi": {64 << 20}, "64m": {64 << 20}, "64MB": {64e6}, "1.5GiB": {3 << 29}, "2000000": {2e6}, "150%": {0, 150},
		"64": {}, "1.5%": {}, "64 MiB": {64 << 20}, "0%": {}, "1001%": {}, "2000GiB": {}, "-1MiB": {}, "MiB": {}, "1e9": {}, "": {},
	} {
		if bytes, percent := parseLimit(text); [2]int64{bytes, percent} != want {
			t.Errorf("%q: %d bytes, %d %%, want %v", text, bytes, percent, want)
		}
	}
}

type processes struct {
	lab.Process
	pids []int
}

func (p *processes) PIDs() ([]int, error) { return p.pids, nil }

// TestFileLimitOfAForkIsRestored uses processes of another user if it can.
func TestFileLimitOfAForkIsRestored(t *testing.T) {
	t.Parallel()
	node := &processes{}
	start := func() int {
		cmd := exec.Command("sleep", "1000")
		if needs.IsRoot() {
			cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 65534, Gid: 65534}}
		}
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _, _ = cmd.Process.Kill(), cmd.Wait() })
		node.pids = append(node.pids, cmd.Process.Pid)
		return cmd.Process.Pid
	}
	limitOf := func(pid int) (limit unix.Rlimit) {
		if err := prlimit(pid, nil, &limit); err != nil {
			t.Fatal(err)
		}
		return limit
	}
	parent := start()
	before, l := limitOf(parent), &limiter{process: node, fixed: 10, known: map[int]*limitedProcess{}}
	if err := l.apply(l.leaving(0)); err != nil || limitOf(parent).Cur != 10 {
		t.Fatalf("limit %v, %v, want 10", limitOf(parent), err)
	}
	fork := start()
	if err := prlimit(fork, new(limitOf(parent)), nil); err != nil {
		t.Fatal(err)
	}
	if err := l.restore(t.Context()); err != nil || limitOf(parent) != before || limitOf(fork) != before {
		t.Errorf("limits %v and %v, %v, want %v", limitOf(parent), limitOf(fork), err, before)
	}
}
