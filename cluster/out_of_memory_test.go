package cluster_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"testing"

	"chaosctl/internal/linux/cgroup"
	"chaosctl/test/support/freeport"
)

// groupRuntime moves each node into a cgroup after its start, as the faults with limits do.
type groupRuntime struct {
	hostRuntime
	group *cgroup.Owned
}

func (r groupRuntime) Start(_ context.Context, _ int, cmd *exec.Cmd) error {
	if err := cmd.Start(); err != nil {
		return err
	}
	return r.group.Add(cmd.Process.Pid)
}

func newLimitedGroup(t *testing.T, bytes int64) *cgroup.Owned {
	t.Helper()
	parent, err := cgroup.Parent(cgroup.Self, cgroup.Memory)
	if err != nil {
		t.Skipf("needs root: %v", err)
	}
	group, err := parent.Create(fmt.Sprint("test-", os.Getpid()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), waitTimeout)
		defer cancel()
		if err := group.Remove(ctx); err != nil {
			t.Error(err)
		}
	})
	if _, err := group.LimitMemory(bytes); err != nil {
		t.Fatal(err)
	}
	return group
}

// TestOutOfMemory lets the kernel kill one node at the limit of its cgroup, and then kills a node outside that group.
func TestOutOfMemory(t *testing.T) {
	group := newLimitedGroup(t, 256<<20) // with the race detector, the node itself needs much memory
	limited := newClusterAt(t, groupRuntime{group: group}, []string{fmt.Sprint("127.0.0.1:", freeport.New(t))}, modeServe)
	unlimited := newCluster(t, modeServe)
	must(t, limited.Start)
	must(t, unlimited.Start)
	victim := limited.Nodes()[0].Process()
	bystander := unlimited.Nodes()[0].Process()

	if err := os.WriteFile(fmt.Sprintf("/proc/%d/oom_score_adj", victim.PID()), []byte("1000"), 0); err != nil {
		t.Fatal(err)
	}
	const exceedLimit = `echo 0 >"$0/cgroup.procs" && exec dd if=/dev/zero of=/dev/null bs=512M count=1`
	if err := exec.Command("sh", "-c", exceedLimit, group.Dir).Run(); err == nil {
		t.Fatal("the limit has no effect")
	}
	eventually(t, "the kernel has killed the node", func() bool { return !limited.Nodes()[0].Running() })
	if exit, _ := victim.Exit(); !exit.OutOfMemory || exit.Killed {
		t.Errorf("exit at the limit = %+v, want out of memory", exit)
	}

	if err := syscall.Kill(bystander.PID(), syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	<-bystander.Exited()
	if exit, _ := bystander.Exit(); exit.OutOfMemory || exit.Killed {
		t.Errorf("exit outside the group = %+v, want a kill from outside", exit)
	}
}
