//go:build e2e

package e2e_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"chaosctl/test/support/needs"
)

// namedPeers runs tinyserver or the memory server as a described service whose nodes know each other by name.
func namedPeers(t *testing.T, u user, server string, args ...string) result {
	t.Helper()
	text, err := os.ReadFile("testdata/named_peers.yaml")
	if err != nil {
		t.Fatal(err)
	}
	w := newWorkspace(t, u)
	if err := os.WriteFile(filepath.Join(w.dir, "service.yaml"), text, 0o644); err != nil {
		t.Fatal(err)
	}
	return w.run(t, u, append([]string{"run", "--system", "service.yaml", "--set", "program=" + program(server), "--cycles", "1"}, args...)...)
}

// TestNetworkFaultsExposeTheirDefects runs as an ordinary user if it can.
func TestNetworkFaultsExposeTheirDefects(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	u := slices.Max(users())
	const paced = " with(writes=60)"
	var all []string
	for _, test := range []struct{ defect, schedule string }{
		{"quits-on-reset", "reset_connections(node=primary,interval=20ms,port=api)"},
		{"quits-on-503", "http_error(node=primary,percent=80)"},
		{"quits-on-lookup", "dns_error(error=nxdomain) and reset_connections(node=primary)"},
		{"quits-on-timeout", "partition_ring(port=9000)"},
		{"quits-on-timeout", "partition_bridge(bridge=peer)"},
	} {
		all = append(all, "--fault", test.schedule+paced)
		t.Run(test.defect, func(t *testing.T) {
			t.Parallel()
			namedPeers(t, u, "tinyserver-"+test.defect, "--fault", test.schedule+paced, "--rate", "100", "--settle-timeout", "1s", "--max-recovery", "1s",
				"--cycles", "5", "--fail-fast").wantStatus(t, 1)
		})
	}
	t.Run("correct", func(t *testing.T) {
		t.Parallel()
		namedPeers(t, u, "ai-memory", append(all, "--rate", "100", "--parallel", "3")...).wantStatus(t, 0)
	})
}

// TestCatchUpOverASlowLink uses a server that pulls all rows in one request with a fixed timeout.
func TestCatchUpOverASlowLink(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	const schedule = "bandwidth(nodes=2,rate=1mbit,for=100ms,until=settled) and kill(node=2) with(writes=200)"
	r := chaosctl(t, currentUser(), "run", "--bin", program("tinyserver-fixed-timeout"), "--fault", schedule, "--cycles", "1", "--settle-timeout", "2s", "--max-recovery", "2s")
	r.wantStatus(t, 1)
	chaosctl(t, currentUser(), "run", "--fault", schedule, "--cycles", "1").wantStatus(t, 0)
}

func TestFaultsThatCannotReachTheServiceDoNotPass(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	wantReason := func(r result, reason string) {
		t.Helper()
		if r.wantStatus(t, 3); !says(r.stdout, reason) {
			t.Errorf("%q is not in\n%s", reason, r.stdout)
		}
	}
	for fault, reason := range map[string]string{
		"http_error(path=/none,for=10ms)":    "no matching HTTP/1 request",
		"partition(port=9,for=10ms)":         "do not use port 9",
		"reset_connections(port=9,for=10ms)": "nothing to port 9",
	} {
		wantReason(chaosctl(t, currentUser(), "run", "--fault", fault, "--writes", "20", "--cycles", "1"), reason)
	}
	wantReason(namedPeers(t, currentUser(), "tinyserver", "--fault", "dns_error(for=10ms)", "--writes", "20", "--set", "by=address"), "no node asked for the name")
	r := chaosctl(t, currentUser(), "run", "--fault", "dns_error")
	r.wantStatus(t, 2)
	r.wantOneError(t, "resolve no names")
}
