package cluster_test

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"chaosctl/cluster"
	"chaosctl/cluster/sandbox"
	"chaosctl/internal/linux/procs"
)

func awaitReaped(t *testing.T, pid int) {
	t.Helper()
	eventually(t, "the orphan is reaped", func() bool { return syscall.Kill(pid, 0) != nil })
}

func TestOnlyOrphansAreReaped(t *testing.T) {
	inSandbox(t, func(t *testing.T, _ *sandbox.Network) {
		// The end of its thread makes the child one of the main thread, like an orphan.
		child := exec.Command("sh", "-c", "exit 7")
		thread := procs.NewThread(func() {}, nil)
		must(t, func(ctx context.Context) error { return thread.Do(ctx, child.Start) })
		thread.Close()
		for range 5 {
			output, err := exec.Command("sh", "-c", "setsid sleep 60 >&- 2>&- & echo $!").Output()
			orphan, _ := strconv.Atoi(strings.TrimSpace(string(output)))
			if err != nil || orphan == 0 {
				t.Fatalf("start an orphan: %q, %v", output, err)
			}
			_ = syscall.Kill(orphan, syscall.SIGKILL)
			awaitReaped(t, orphan)
		}
		if err := child.Wait(); child.ProcessState.ExitCode() != 7 {
			t.Errorf("Wait = %v, want the exit status 7", err)
		}
	})
}

// supervisedSystem starts its server as a daemon. The first process ends when the node's folder has the file "end".
type supervisedSystem struct{ testSystem }

func (supervisedSystem) Command(n cluster.NodeConfig) *exec.Cmd {
	server := nodeCommand(modeServe, n.Address())
	const script = `("$@" & echo $! >pid); until [ -e end ]; do sleep 0.01; done`
	self, _ := os.Executable()
	cmd := exec.Command("sh", "-c", script, "sh", self, n.Address())
	cmd.Env = append(server.Env, "PATH="+os.Getenv("PATH"))
	cmd.Dir = n.Dir
	return cmd
}

func TestStatusOfAReapedDaemonCounts(t *testing.T) {
	inSandbox(t, func(t *testing.T, network *sandbox.Network) {
		config := cluster.NodeConfig{Addresses: []string{network.Address(0) + ":19077"}, Dir: t.TempDir()}
		c, err := cluster.New(supervisedSystem{}, network, []cluster.NodeConfig{config}, cluster.Options{})
		if err != nil {
			t.Fatal(err)
		}
		defer must(t, c.Close)
		must(t, c.Start)
		var daemon int
		eventually(t, "the daemon is an orphan", func() bool {
			text, _ := os.ReadFile(filepath.Join(config.Dir, "pid"))
			daemon, _ = strconv.Atoi(strings.TrimSpace(string(text)))
			stat, _ := procs.ReadStat(daemon)
			return stat.Parent == 1
		})
		abort(t, daemon)
		awaitReaped(t, daemon)
		if err := os.WriteFile(filepath.Join(config.Dir, "end"), nil, 0o644); err != nil {
			t.Fatal(err)
		}
		wantCrash(t, c.Nodes()[0])
	})
}
