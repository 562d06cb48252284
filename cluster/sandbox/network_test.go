//go:build integration

package sandbox_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/sandbox"
	"chaosctl/test/support/needs"
)

func TestNetworkConnectsAllNodes(t *testing.T) {
	inside(t, func(t *testing.T) {
		n := build(t, 3)
		n.wantCut(t, "new network")
		for node := range 3 {
			if got := n.run(t, node, "dial %s", n.endpoint((node+1)%3)); got != "ok" {
				t.Errorf("node %d cannot connect to the next one: %s", node, got)
			}
			if got := n.run(t, node, "dial %s", n.endpoint(node)); got != "ok" {
				t.Errorf("node %d cannot connect to itself: %s", node, got)
			}
		}
		if err := n.Start(t.Context(), 3, nil); err == nil {
			t.Error("started a node that does not exist")
		}
	})
}

func TestNodesHaveTimerSlack(t *testing.T) {
	inside(t, func(t *testing.T) {
		var slack strings.Builder
		cmd := exec.Command("cat", "/proc/self/timerslack_ns")
		cmd.Stdout = &slack
		if err := build(t, 1).Start(t.Context(), 0, cmd); err != nil {
			t.Fatal(err)
		}
		if err := cmd.Wait(); err != nil || slack.String() != "500000\n" {
			t.Errorf("the slack is %q, %v, want 500000", slack.String(), err)
		}
	})
}

func TestHostPID(t *testing.T) {
	inside(t, func(t *testing.T) {
		n := build(t, 1)
		n.stop()
		pidfd := -1
		node := n.start(t, 0, &pidfd)
		defer unix.Close(pidfd)
		pid, err := n.HostPID(pidfd)
		if err != nil {
			t.Fatal(err)
		}
		status, err := os.ReadFile(fmt.Sprintf("/run/host-proc/%d/status", pid))
		if err != nil {
			t.Fatal(err)
		}
		want := fmt.Sprintf("\t%d\n", node.Process.Pid) // NSpid ends with the innermost pid
		for line := range strings.Lines(string(status)) {
			if strings.HasPrefix(line, "NSpid:") && !strings.HasSuffix(line, want) {
				t.Errorf("process %d on the host has %q, want the pid %d of the node", pid, line, node.Process.Pid)
			}
		}
		if pid == node.Process.Pid {
			t.Errorf("the pid on the host equals the pid in the sandbox: %d", pid)
		}
		n.stop()
		if pid, err := n.HostPID(pidfd); err == nil {
			t.Errorf("a dead process has pid %d on the host", pid)
		}
	})
}

func TestOwns(t *testing.T) {
	inside(t, func(t *testing.T) {
		n := build(t, 2)
		tool := exec.CommandContext(t.Context(), "sleep", "60") // like iptables, in this process group
		if err := n.Start(t.Context(), 0, tool); err != nil {
			t.Fatal(err)
		}
		defer tool.Wait()
		defer tool.Process.Kill()
		server := exec.CommandContext(t.Context(), "sleep", "60") // a second real one would end, because its port is taken
		server.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
		if err := n.Start(t.Context(), 0, server); err != nil {
			t.Fatal(err)
		}
		defer server.Wait()
		defer server.Process.Kill()
		for _, tt := range []struct {
			node, pid int
			want      bool
		}{
			{0, server.Process.Pid, true},
			{1, server.Process.Pid, false},
			{0, tool.Process.Pid, false},
			{0, os.Getpid(), false},
		} {
			if got := n.Owns(tt.node, tt.pid); got != tt.want {
				t.Errorf("node %d owns process %d: %v, want %v", tt.node, tt.pid, got, tt.want)
			}
		}
	})
}

func TestIsolatedNodeReachesOnlyClients(t *testing.T) {
	inside(t, func(t *testing.T) {
		n := build(t, 3)
		started := time.Now()
		for range 2 {
			if err := n.Isolate(0); err != nil {
				t.Fatal(err)
			}
		}
		t.Logf("isolated twice in %v", time.Since(started))
		for _, l := range node0Links {
			if got := n.run(t, l.From, "dial %s", n.endpoint(l.To)); got == "ok" {
				t.Errorf("node %d connected to node %d", l.From, l.To)
			}
		}
		if got := n.run(t, 1, "dial %s", n.endpoint(2)); got != "ok" {
			t.Errorf("node 1 cannot connect to node 2: %s", got)
		}
		started = time.Now()
		for range 2 {
			if err := n.Rejoin(0); err != nil {
				t.Fatal(err)
			}
		}
		t.Logf("rejoined twice in %v", time.Since(started))
		for _, l := range node0Links {
			if got := n.run(t, l.From, "dial %s", n.endpoint(l.To)); got != "ok" {
				t.Errorf("node %d cannot connect to node %d right after the rejoin: %s", l.From, l.To, got)
			}
		}
		t.Logf("all connected %v after the first rejoin", time.Since(started))
		n.wantCut(t, "rejoined")
		if err := n.Isolate(3); err == nil {
			t.Error("isolated a node that does not exist")
		}
	})
}

func TestBuildOutsideASandbox(t *testing.T) {
	if network, err := sandbox.Build(1); err == nil {
		network.Close()
		t.Fatal("built a network on the host")
	}
}

func TestEnterOutsideASandbox(t *testing.T) {
	if err := sandbox.Enter(); err == nil {
		t.Fatal("no error")
	}
}

func TestAvailable(t *testing.T) {
	if os.Getenv(wantEnv) == "" {
		needs.Namespaces(t)
	}
	started := time.Now()
	err := sandbox.Available(t.Context())
	t.Logf("probed in %v", time.Since(started))
	want := os.Getenv(wantEnv)
	if want == "" && err != nil {
		t.Fatal(err)
	}
	var u *sandbox.UnavailableError
	if want != "" && (!errors.As(err, &u) || !strings.Contains(u.Reason, want)) {
		t.Fatalf("error = %v, want an *UnavailableError with the reason %q", err, want)
	}
}

func TestAvailableWithMaskedProc(t *testing.T) {
	if !needs.IsRoot() {
		t.Skip("only root can mask a part of /proc so that an ordinary user cannot unmask it")
	}
	inside(t, func(t *testing.T) {
		if err := unix.Mount("/dev/null", "/proc/version", "", unix.MS_BIND, ""); err != nil {
			t.Fatal(err)
		}
		runAsNobody(t, []string{wantEnv + "=masked"}, "TestAvailable")
	})
}

// TestAvailableAtTheLimit lowers a limit that applies to its own user namespace only.
func TestAvailableAtTheLimit(t *testing.T) {
	if needs.IsRoot() && os.Getenv(insideEnv) == "" {
		runAsNobody(t, nil, t.Name())
		return
	}
	inside(t, func(t *testing.T) {
		if err := os.WriteFile("/proc/sys/user/max_net_namespaces", []byte("0"), 0); err != nil {
			t.Fatal(err)
		}
		err := sandbox.Available(t.Context())
		var u *sandbox.UnavailableError
		if !errors.As(err, &u) || !strings.Contains(u.Reason, "limit") {
			t.Errorf("error = %v, want an *UnavailableError that names the limit", err)
		}
	})
}

func TestAsOrdinaryUser(t *testing.T) {
	if !needs.IsRoot() {
		return // these tests already run as one
	}
	isolateMounts(t) // an ordinary user cannot
	runAsNobody(t, nil, "TestAvailable", "TestNetworkConnectsAllNodes", "TestHostPID", "TestOwns", "TestIntercept",
		"TestIsolatedNodeReachesOnlyClients", "TestCutOneNode", "TestCutOneDirection", "TestCutsAreIndependent",
		"TestHostNames", "TestLoopbackAddresses", "TestDatagramsAreDroppedAtTheReceiver",
		"TestFailLookups", "TestTrafficOfPorts", "TestManyCuts", "TestHealDeliversDelayedPackets", "TestLose", "TestEverythingEndsWithTheTool")
}
