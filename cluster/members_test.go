package cluster_test

import (
	"bytes"
	"errors"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"chaosctl/cluster"
	"chaosctl/cluster/sandbox"
	"chaosctl/test/support/needs"
)

// sandboxEnv is set to the name of the test that runs inside a sandbox.
const sandboxEnv = "CLUSTER_TEST_SANDBOX"

// inSandbox runs the rest of a test in a sandbox, with a network of one node.
func inSandbox(t *testing.T, test func(t *testing.T, network *sandbox.Network)) {
	t.Helper()
	if os.Getenv(sandboxEnv) == t.Name() {
		network, err := sandbox.Build(1)
		if err != nil {
			t.Fatal(err)
		}
		defer network.Close()
		test(t, network)
		return
	}
	needs.Namespaces(t)
	var output bytes.Buffer
	cmd := exec.Command("/proc/self/exe", "-test.v", "-test.timeout=5m", "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), sandboxEnv+"="+t.Name())
	cmd.Stdout, cmd.Stderr = &output, &output
	child, err := sandbox.Start(cmd)
	if err != nil {
		t.Fatal(err)
	}
	err = child.Wait()
	if err != nil || !bytes.Contains(output.Bytes(), []byte("\n--- PASS: "+t.Name()+" (")) {
		t.Errorf("failed in the sandbox: %v", err)
	}
	t.Logf("output of the sandbox:\n%s", output.Bytes())
}

func startInSandbox(t *testing.T, network *sandbox.Network, mode string) *cluster.Node {
	t.Helper()
	c := newClusterAt(t, network, []string{net.JoinHostPort(network.Address(0), "19077")}, mode)
	must(t, c.Start)
	return c.Nodes()[0]
}

// answers reports whether any process of the node answers a client in time.
func answers(n *cluster.Node, timeout time.Duration) bool {
	conn, err := net.DialTimeout("tcp", n.Config().Address(), time.Second)
	if err != nil {
		return false
	}
	defer conn.Close()
	if err := conn.SetDeadline(time.Now().Add(timeout)); err != nil {
		return false
	}
	answer, err := io.ReadAll(conn)
	return err == nil && len(answer) > 0
}

// TestAllProcessesOfANode uses servers whose first process is not the one that answers.
func TestAllProcessesOfANode(t *testing.T) {
	inSandbox(t, func(t *testing.T, network *sandbox.Network) {
		for _, mode := range []string{modeServe, modeWrapper, modeFork, modeDaemon} {
			t.Run(mode, func(t *testing.T) {
				n := startInSandbox(t, network, mode)
				eventually(t, "the node answers", func() bool { return answers(n, time.Second) })
				usage, err := n.Sample(t.Context())
				if err != nil || usage.RSSBytes < ballast || usage.OpenFiles < 4 {
					t.Errorf("sample = %+v, %v, want the memory of the server", usage, err)
				}
				pause(t, n.Process())
				if answers(n, 100*time.Millisecond) {
					t.Error("a process of the paused node answers")
				}
				if err := n.Process().Signal(syscall.SIGCONT); err != nil {
					t.Fatal(err)
				}
				eventually(t, "the node answers again", func() bool { return answers(n, time.Second) })
				must(t, n.Kill)
				if left := owned(t, network); len(left) > 0 {
					t.Errorf("processes %v are left after the kill", left)
				}
				must(t, n.Start) // fails if the port is in use
				eventually(t, "the node answers after the restart", func() bool { return answers(n, time.Second) })
				starts, err := os.ReadFile(filepath.Join(n.Config().Dir, "starts"))
				if err != nil || string(starts) != "start\nstart\n" {
					t.Errorf("starts = %q, %v, want two on the same data", starts, err)
				}
				exits := n.Exits()
				if len(exits) != 1 || !exits[0].Killed || exits[0].Status != "signal: killed" {
					t.Errorf("exits = %+v, want one, killed by the test", exits)
				}
			})
		}
	})
}

// pause sends SIGSTOP until all threads have stopped.
func pause(t *testing.T, p *cluster.Process) {
	t.Helper()
	eventually(t, "all threads stop", func() bool {
		if err := p.Signal(syscall.SIGSTOP); err != nil {
			t.Fatal(err)
		}
		states, err := p.ThreadStates()
		return err == nil && len(states) > 0 && bytes.Count(states, []byte("T")) == len(states)
	})
}

// owned returns the processes of node 0.
func owned(t *testing.T, network *sandbox.Network) []int {
	t.Helper()
	dirs, err := filepath.Glob("/proc/[0-9]*")
	if err != nil {
		t.Fatal(err)
	}
	var pids []int
	for _, dir := range dirs {
		if pid, err := strconv.Atoi(filepath.Base(dir)); err == nil && network.Owns(0, pid) {
			pids = append(pids, pid)
		}
	}
	return pids
}

func TestKillOfANodeThatStartsProcesses(t *testing.T) {
	inSandbox(t, func(t *testing.T, network *sandbox.Network) {
		n := startInSandbox(t, network, modeBreed)
		eventually(t, "the node has many processes", func() bool { return len(owned(t, network)) > 20 })
		must(t, n.Kill)
		if left := owned(t, network); len(left) > 0 {
			t.Errorf("processes %v are left", left)
		}
	})
}

func TestDaemonThatCrashes(t *testing.T) {
	inSandbox(t, func(t *testing.T, network *sandbox.Network) {
		n := startInSandbox(t, network, modeDaemon)
		abort(t, owned(t, network)...)
		wantCrash(t, n)
	})
}

// TestDaemonThatCrashesFirst checks a daemon that crashes before the process that started it has ended.
func TestDaemonThatCrashesFirst(t *testing.T) {
	inSandbox(t, func(t *testing.T, network *sandbox.Network) {
		n := startInSandbox(t, network, modeSlow)
		first := []int{n.Process().PID()}
		abort(t, slices.DeleteFunc(owned(t, network), func(pid int) bool { return pid == first[0] })...)
		eventually(t, "only the first process is left", func() bool { return slices.Equal(owned(t, network), first) })
		if err := os.WriteFile(filepath.Join(n.Config().Dir, "end"), nil, 0o644); err != nil {
			t.Fatal(err)
		}
		wantCrash(t, n)
	})
}

// abort sends SIGABRT to processes. Some may end by themselves meanwhile.
func abort(t *testing.T, pids ...int) {
	t.Helper()
	for _, pid := range pids {
		if err := syscall.Kill(pid, syscall.SIGABRT); err != nil && !errors.Is(err, syscall.ESRCH) {
			t.Fatal(err)
		}
	}
}

// wantCrash waits for the end of a node that the test has aborted.
func wantCrash(t *testing.T, n *cluster.Node) {
	t.Helper()
	<-n.Process().Exited()
	exit := n.Exits()[0]
	exit.At = time.Time{}
	want := cluster.Exit{Status: "exit status 2"} // of the Go runtime after SIGABRT
	if diff := cmp.Diff(want, exit); diff != "" {
		t.Errorf("exit (-want +got):\n%s", diff)
	}
}
