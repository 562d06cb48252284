//go:build integration

package supervisor_test

import (
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.uber.org/goleak"

	"chaosctl/cluster"
	"chaosctl/cluster/hosts/agent/supervisor"
	"chaosctl/internal/linux/hostcmd"
	"chaosctl/internal/linux/procs"
	"chaosctl/test/support/needs"
	"chaosctl/test/support/sshhosts"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestADaemonBelongsToItsNode(t *testing.T) {
	needs.Root(t)
	family, dir := procs.NewFamily(), filepath.Join(t.TempDir(), "node")
	n, err := supervisor.New(supervisor.Options{
		Index: 1, Dir: dir, Addresses: []netip.Addr{netip.MustParseAddr("127.0.0.1"), netip.MustParseAddr("127.0.0.2")},
		Starter: &procs.Starter{}, Mark: family.Member(1), CommandMark: family.Member(2),
	})
	if err != nil {
		t.Fatal(err)
	}
	output, exits := cluster.NewTail(10), make(chan cluster.Exit)
	go func() {
		script := `getent hosts "$(uname -n)"; (setsid sleep 600 &); echo started; exec sleep 600`
		exit, err := n.Run(t.Context(), hostcmd.Command{Args: []string{"sh", "-c", script}}, func(int) {}, output)
		if err != nil {
			t.Error(err)
		}
		exits <- exit
	}()
	sshhosts.Await(t, time.Minute, func() error {
		if !strings.HasSuffix(strings.Join(output.Lines(), ""), "started") {
			return cluster.ErrNotRunning
		}
		return nil
	})
	if got := strings.Fields(output.Lines()[0]); len(got) != 2 || got[0] != "127.0.0.2" || got[1] != "node1" {
		t.Errorf("the node resolves its name to %q", got)
	}
	pids, err := n.Process().PIDs()
	if err != nil || len(pids) != 2 {
		t.Errorf("the node has the processes %v: %v", pids, err)
	}
	if err := n.Process().Signal(syscall.SIGKILL); err != nil {
		t.Error(err)
	}
	if exit := <-exits; !exit.Killed || len(procs.Trees(pids)) > 0 {
		t.Errorf("the node has ended with %+v, and left %v", exit, procs.Trees(pids))
	}
	if err := n.Remove(t.Context()); err != nil {
		t.Error(err)
	}
	if left, _ := os.ReadDir(filepath.Dir(dir)); len(left) > 0 {
		t.Errorf("the node has left %v", left)
	}
}
