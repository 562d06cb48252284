package cli_test

import (
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"chaosctl/test/support/freeport"
)

func TestClusterStatus(t *testing.T) {
	t.Parallel()
	d := newTestDir(t)
	port, peer := freeport.New(t), freeport.New(t)
	url := fmt.Sprint("http://127.0.0.1:", port)
	if got := d.run(t, "cluster", "status", "--url", url); got.exit != 1 || !strings.HasPrefix(got.err, "Error: no running server at "+url) {
		t.Errorf("without a server: exit %d, %s", got.exit, got.err)
	}
	d.expectError(t, 2, "error: --url must be the base URL of a server, such as http://127.0.0.1:9077", "cluster", "status", "--url", "x")

	peerURL := fmt.Sprint("http://127.0.0.1:", peer)
	startServer(t, port, filepath.Join(t.TempDir(), "m.db"), "--quorum-writes", "2", "--quorum-peers", peerURL)
	var got result
	waitFor(t, func() bool {
		got = d.run(t, "cluster", "status", "--url", url)
		return strings.Contains(got.out, "refused")
	})
	for _, want := range []string{"healthy, a write needs 2 of 2 nodes", peerURL + "  unreachable", "connection refused"} {
		if !strings.Contains(got.out, want) {
			t.Errorf("%q is missing in:\n%s%s", want, got.out, got.err)
		}
	}
	state := d.runJSON(t, "cluster", "status", "--url", url)
	if replication := state["replication"].(map[string]any); replication["quorum_writes"] != 2.0 || replication["quarantined_rows"] != 0.0 {
		t.Errorf("state %v", state)
	}
}

func TestQuorumIsMajorityByDefault(t *testing.T) {
	t.Parallel()
	peers := fmt.Sprintf("http://127.0.0.1:%d,http://127.0.0.1:%d", freeport.New(t), freeport.New(t))
	p := startServer(t, freeport.New(t), filepath.Join(t.TempDir(), "m.db"), "--quorum-peers", peers, "--quorum-timeout-ms", "100")
	if status := p.create("alone"); status != http.StatusServiceUnavailable {
		t.Errorf("a write without any peer gets status %d", status)
	}
	if got := newTestDir(t).run(t, "cluster", "status", "--url", p.base); !strings.Contains(got.out, "a write needs 2 of 3 nodes") {
		t.Errorf("status: %s%s", got.out, got.err)
	}
}
