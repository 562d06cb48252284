//go:build integration

package sandbox_test

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"chaosctl/cluster/sandbox"
)

func TestHostNames(t *testing.T) {
	before, _ := os.ReadFile("/etc/hosts")
	inside(t, func(t *testing.T) {
		t.Setenv("HOSTNAME", "container")
		clientName, _ := os.Hostname()
		n := build(t, 2)
		for node := range 2 {
			name := fmt.Sprint("node", node)
			var output strings.Builder
			cmd := exec.Command("sh", "-c", `uname -n; echo $HOSTNAME; getent hosts node0 node1`)
			cmd.Stdout = &output
			if err := n.Start(t.Context(), node, cmd); err != nil {
				t.Fatal(err)
			}
			want := []string{name, name, n.Address(0), "node0", n.Address(1), "node1"}
			if err := cmd.Wait(); err != nil || !slices.Equal(strings.Fields(output.String()), want) {
				t.Errorf("node %d prints %q, %v, want %q", node, output.String(), err, want)
			}
			if got, err := net.DefaultResolver.LookupHost(t.Context(), name); err != nil || !slices.Equal(got, []string{n.Address(node)}) {
				t.Errorf("a client resolves %s to %v, %v", name, got, err)
			}
		}
		if got, _ := os.Hostname(); got != clientName {
			t.Errorf("the name of the clients changed from %q to %q", clientName, got)
		}
	})
	if after, _ := os.ReadFile("/etc/hosts"); !slices.Equal(before, after) {
		t.Errorf("the host's table changed to %q", after)
	}
}

func TestHostsTable(t *testing.T) {
	table := sandbox.HostsTable("127.0.0.1 localhost db.test # note\n127.0.1.1 Node1\n10.0.0.1 node0 build\nbroken\n", "build")
	got := map[string][]string{}
	for line := range strings.Lines(strings.ToLower(table)) {
		fields := strings.Fields(line)
		for _, name := range fields[1:] {
			got[name] = append(got[name], fields[0])
		}
	}
	for name, want := range map[string][]string{
		"localhost": {"127.0.0.1", "::1"}, "db.test": {"127.0.0.1"}, "note": nil,
		"node0": {"198.18.0.1"}, "node1": {"198.18.0.2"}, "build": {"198.18.0.254"},
	} {
		if !slices.Equal(got[name], want) {
			t.Errorf("%s has the addresses %v, want %v", name, got[name], want)
		}
	}
}

func TestLoopbackAddresses(t *testing.T) {
	inside(t, func(t *testing.T) {
		addresses := []string{"127.0.0.1:0", "127.0.1.1:0"}
		if _, err := os.Stat("/proc/sys/net/ipv6"); err == nil {
			addresses = append(addresses, "[::1]:0")
		}
		connect := func() error {
			for _, address := range addresses {
				listener, err := net.Listen("tcp", address)
				if err != nil {
					return err
				}
				conn, err := net.Dial("tcp", listener.Addr().String())
				listener.Close()
				if err != nil {
					return err
				}
				conn.Close()
			}
			return nil
		}
		if err := build(t, 1).Do(t.Context(), 0, connect); err != nil {
			t.Errorf("a node: %v", err)
		}
		if err := connect(); err != nil {
			t.Errorf("a client: %v", err)
		}
	})
}
