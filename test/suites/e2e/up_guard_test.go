//go:build e2e

package e2e_test

import (
	"fmt"
	"net"
	"os/exec"
	"strings"
	"testing"
	"time"
)

// hostServers stand for the user's own servers in testdata/up/test_outside.py.
type hostServers struct{ ofTests, ofNodes, allowed *net.TCPListener }

// newHostServers also writes fetcher.yaml, which describes the cluster of those tests.
func newHostServers(t *testing.T, w workspace) hostServers {
	t.Helper()
	w.writeText(t, "fetcher.yaml", `roles: {app: {command: "python3 -S fetcher.py {{.Host}} {{.Port}}", port: 8080, ready_timeout: 2m}}`)
	listen := func() *net.TCPListener {
		listener, err := net.ListenTCP("tcp4", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { listener.Close() })
		return listener
	}
	return hostServers{listen(), listen(), listen()}
}

// wantGuarded runs a command that runs those tests.
func (s hostServers) wantGuarded(t *testing.T, w workspace, lab string, cmd *exec.Cmd) result {
	t.Helper()
	cmd.Env = append(cmd.Env, "LAB="+lab)
	for name, server := range map[string]*net.TCPListener{"OF_TESTS": s.ofTests, "OF_NODES": s.ofNodes, "ALLOWED": s.allowed} {
		cmd.Env = append(cmd.Env, fmt.Sprint(name, "=", server.Addr().(*net.TCPAddr).Port))
	}
	r := w.runCommand(t, cmd)
	r.wantStatus(t, 0)
	wantPrinted(t, r, "4 passed", "replace that server by a role")
	for _, server := range []*net.TCPListener{s.ofTests, s.ofNodes} {
		wantPrinted(t, r, fmt.Sprintf("refused the connections to %q", server.Addr()))
		server.SetDeadline(time.Now().Add(10 * time.Millisecond))
		if conn, err := server.Accept(); err == nil {
			conn.Close()
			t.Errorf("%s: %v got a connection", lab, server.Addr())
		}
	}
	if count := strings.Count(r.stdout+r.stderr, "refused the connections"); count != 2 {
		t.Errorf("%s: %d servers are named, want 2:\n%s%s", lab, count, r.stdout, r.stderr)
	}
	return r
}

func TestUpReachesOnlyAllowedServers(t *testing.T) {
	t.Parallel()
	for _, lab := range []string{"sandbox", "plain"} {
		w := withOwnTests(t, newWorkspace(t, currentUser()))
		servers := newHostServers(t, w)
		args := fmt.Sprintf("up --system fetcher.yaml --lab %s --allow %v -- pytest test_outside.py", lab, servers.allowed.Addr())
		servers.wantGuarded(t, w, lab, w.command(t, currentUser(), strings.Fields(args)...))
	}
}

func TestUpNamesARefusedHostName(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, currentUser())
	r := w.run(t, currentUser(), "up", "--system", "redis", "--lab", "sandbox", "--", "sh", "-c", "! getent hosts bank.test")
	r.wantStatus(t, 0)
	wantPrinted(t, r, `refused the connections to "bank.test"`)
}
