//go:build integration

package contract

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// slowdown stretches the recorded timeouts, delays and durations alike, so that the delays of a busy machine are small beside them.
const slowdown = 4

// newHTTPReplay starts the nodes and peers of a scenario. Most scenarios need one node.
func newHTTPReplay(t *testing.T, scenario string) *httpReplay {
	t.Helper()
	p := &httpReplay{t: t, ids: map[string]string{}}
	withStubPeers := func(count int, serveFlags ...string) {
		var urls []string
		for range count {
			peer := newStubPeer(t)
			p.peers, urls = append(p.peers, peer), append(urls, peer.URL)
		}
		p.nodes = []*node{startNode(t, append([]string{"--quorum-peers", strings.Join(urls, ",")}, serveFlags...)...)}
	}
	switch scenario {
	case "quorum_mesh", "quorum_one_dead", "quorum_both_dead":
		p.nodes = startCluster(t, 3, "--quorum-writes", "2", "--quorum-timeout-ms", fmt.Sprint(slowdown*2000))
	case "quorum_coordinator_killed":
		p.nodes = startCluster(t, 2, "--quorum-writes", "2", "--quorum-timeout-ms", fmt.Sprint(slowdown*3000))
	case "quorum_wire":
		withStubPeers(1, "--quorum-writes", "2")
	case "quorum_answers":
		withStubPeers(1, "--quorum-writes", "2", "--quorum-timeout-ms", fmt.Sprint(slowdown*600))
	case "quorum_partial":
		withStubPeers(2, "--quorum-writes", "3", "--quorum-timeout-ms", fmt.Sprint(slowdown*600))
	case "quorum_slow":
		withStubPeers(2, "--quorum-writes", "2", "--quorum-timeout-ms", fmt.Sprint(slowdown*2500))
		p.peers[1].setHandler(acknowledgeAfter(slowdown * 800 * time.Millisecond))
	case "sync_daemon":
		p.nodes = []*node{startNode(t), startNode(t)}
	case "key_public":
		n := newNode(t)
		writeConfig(t, n, "api_key = \"s3cret+key\"\n")
		n.start(t)
		p.nodes = []*node{n}
	default:
		p.nodes = []*node{startNode(t)}
	}
	if scenario == "scopes" {
		createScopedMemories(t, p.nodes[0])
	}
	return p
}

// writeConfig writes the configuration file that commands of the node read.
func writeConfig(t *testing.T, n *node, text string) {
	t.Helper()
	dir := filepath.Join(filepath.Dir(n.db), ".config", "ai-memory")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "config.toml"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// createScopedMemories creates a memory for each pair of namespace and scope. The scope "galaxy" does not exist.
func createScopedMemories(t *testing.T, n *node) {
	t.Helper()
	var rows []any
	for _, namespace := range []string{
		"acme", "acme/eng", "acme/eng/db", "acme/eng/db/amy", "acme/eng/db/bob", "acme/ops", "zeta",
	} {
		for _, scope := range []string{"None", "private", "team", "unit", "org", "collective", "galaxy"} {
			metadata := map[string]any{"scope": scope}
			if scope == "None" {
				metadata = map[string]any{}
			}
			rows = append(rows, map[string]any{
				"title": namespace + " " + scope, "content": "shared", "namespace": namespace, "metadata": metadata,
			})
		}
	}
	n.postJSON(t, "/api/v1/memories/bulk", rows)
}

// beforeStep configures the stub peers and requests that a step's name implies.
func (p *httpReplay) beforeStep(step string) {
	switch step {
	case "others are served while a write waits for its quorum":
		ctx, cancel := context.WithCancel(context.Background())
		var write sync.WaitGroup
		write.Go(func() {
			_, _ = p.nodes[0].do(ctx, http.MethodPost, "/api/v1/memories", []byte(`{"title":"t3","content":"c"}`), nil)
		})
		p.t.Cleanup(func() { cancel(); write.Wait() })
	case "peer answers 200 plain text":
		p.peers[0].setHandler(respondPlainText)
	case "peer answers 500", "quick one fails, slow one acks":
		p.peers[0].setHandler(respondError)
	case "one acks, one fails":
		p.peers[1].setHandler(respondError)
	case "one acks, one hangs":
		p.peers[1].setHandler(p.peers[1].hang)
	case "both ack":
		p.peers[1].setHandler(acknowledge)
	}
}

// prepare executes a precondition, which the recording describes in words.
func (p *httpReplay) prepare(t *testing.T, precondition string) {
	first := p.nodes[0]
	recall := func(times int) {
		for range times {
			first.get(t, "/api/v1/recall?context=touch")
		}
	}
	switch precondition {
	case "three memories created":
		for i := range 3 {
			first.createMemory(t, map[string]any{"title": fmt.Sprint("t", i)})
		}
	case "25 memories t0..t24 created in order in namespace n; t3 has priority 9, t4 priority 1":
		for i := range 25 {
			priority := 5
			switch i {
			case 3:
				priority = 9
			case 4:
				priority = 1
			}
			first.createMemory(t, map[string]any{"title": fmt.Sprint("t", i), "namespace": "n", "priority": priority})
		}
	case "a fresh mid row 'quokka', priority 5, confidence 1":
		first.createMemory(t, map[string]any{"title": "quokka"})
	case "recalled three more times":
		recall(3)
	case "recalled a fifth time":
		recall(1)
	case "a row u of tier long, priority 9 by ann exists":
		first.createMemory(t, map[string]any{"title": "u", "namespace": "n", "tier": "long", "priority": 9, "agent_id": "ann"})
	case "node 2 is killed (SIGKILL)":
		p.nodes[2].kill()
	case "nodes 1 and 2 are killed (SIGKILL)":
		p.nodes[1].kill()
		p.nodes[2].kill()
	case "node 2 is started again":
		p.nodes[2].start(p.t)
	case "bulk, import, update, forget, gc, links, agents, consolidate called":
		p.writeInBulk(t)
	case "the node is started again on the same database":
		first.start(p.t)
	case "the daemon is started (flag --peers URL of node 1 --interval 1)":
		p.startSyncDaemon(t)
	case "a moment later", "0.3 s later", "0.8 s later", "1.5 s later": // play waits for the expected response instead
	default:
		switch {
		case strings.HasPrefix(precondition, "tools/call memory_namespace_set_standard {namespace: gov"):
			p.requireApproval(t)
		case strings.HasPrefix(precondition, "node 1 is stopped; a create of title t in n is sent to node 0"):
			p.killCoordinator(t)
		default:
			t.Fatalf("unknown precondition %q", precondition)
		}
	}
}

// requireApproval requires a human's approval for changes in namespace gov.
func (p *httpReplay) requireApproval(t *testing.T) {
	t.Helper()
	id := p.nodes[0].createMemory(t, map[string]any{"title": "rules", "namespace": "gov", "tier": "long", "agent_id": "owner1"})
	p.nodes[0].postJSON(t, "/api/v1/namespaces/gov/standard", map[string]any{
		"id":         id,
		"governance": map[string]any{"write": "approve", "promote": "approve", "delete": "approve", "approver": "human"},
	})
}

// killCoordinator kills a node while it waits for the quorum of a write, and restarts it.
func (p *httpReplay) killCoordinator(t *testing.T) {
	t.Helper()
	coordinator, peer := p.nodes[0], p.nodes[1]
	peer.signal(t, syscall.SIGSTOP)
	result := make(chan error, 1)
	go func() {
		_, err := coordinator.do(t.Context(), http.MethodPost, "/api/v1/memories",
			[]byte(`{"title":"t","content":"c","namespace":"n","agent_id":"x"}`), nil)
		result <- err
	}()
	waitFor(t, time.Minute, "the coordinator stores the write", func() bool {
		return coordinator.get(t, "/api/v1/search?q=t").object(t)["count"] == 1.0
	})
	coordinator.kill()
	if err := <-result; err == nil {
		t.Error("the coordinator answered the write while its peer was stopped")
	}
	peer.signal(t, syscall.SIGCONT)
	coordinator.start(p.t)
}

// writeInBulk makes writes that 0.6.0 does not replicate.
func (p *httpReplay) writeInBulk(t *testing.T) {
	t.Helper()
	p.peers[0].reset()
	for _, title := range []string{"x", "y", "z"} {
		p.nodes[0].postJSON(t, "/api/v1/memories/bulk", []any{map[string]any{"title": title, "content": "c", "namespace": "n"}})
	}
}

// startSyncDaemon synchronizes the database of node 0 with node 1.
func (p *httpReplay) startSyncDaemon(t *testing.T) {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	daemon := p.nodes[0].command(ctx, "sync-daemon", "--peers", p.nodes[1].url(), "--interval", "1")
	var output bytes.Buffer
	daemon.Stdout, daemon.Stderr = &output, &output
	daemon.Cancel = func() error { return daemon.Process.Signal(syscall.SIGINT) }
	if err := daemon.Start(); err != nil {
		t.Fatal(err)
	}
	p.t.Cleanup(func() {
		cancel()
		if err := daemon.Wait(); daemon.ProcessState.ExitCode() != 0 {
			t.Errorf("sync-daemon after SIGINT: %v\n%s", err, output.String())
		}
	})
}

// checkObservation checks a recorded fact other than a response.
func (p *httpReplay) checkObservation(t *testing.T, e httpExchange) {
	t.Helper()
	switch e.Request.Observed {
	case "exit code of the server after SIGINT":
		p.checkBody(t, e, float64(p.nodes[0].interrupt(t)))
	case "wall time of the previous request":
		var shortest, longest float64
		if _, err := fmt.Sscanf(e.Body.(string), "between %f and %f s", &shortest, &longest); err != nil {
			t.Fatal(err)
		}
		if elapsed := p.lastResponse.elapsed.Seconds() / slowdown; elapsed < shortest || elapsed > longest {
			t.Errorf("the request took %d × %.3f s, want %v", slowdown, elapsed, e.Body)
		}
	case "the request received by the peer for the previous create":
		p.checkBody(t, e, p.peers[0].lastPush(t))
	case "the body received by the peer for the previous upsert":
		p.checkBody(t, e, p.peers[0].lastPush(t)["body"])
	case "headers of that request":
		p.checkBody(t, e, p.peers[0].lastSenderHeaders())
	case "number of requests the peer received for those":
		if _, isNumber := e.Body.(float64); !isNumber {
			waitFor(t, time.Minute, "the peer receives a request", func() bool { return p.peers[0].requestCount() > 0 })
			return
		}
		p.checkBody(t, e, float64(p.peers[0].requestCount()))
	case "titles received by the slow peer":
		waitFor(t, time.Minute, "the slow peer receives the row", func() bool { return len(p.peers[1].receivedTitles()) > 0 })
		p.checkBody(t, e, p.peers[1].receivedTitles())
	default:
		t.Fatalf("unknown observation %q", e.Request.Observed)
	}
}

func (p *httpReplay) checkBody(t *testing.T, e httpExchange, got any) {
	t.Helper()
	if diff := cmp.Diff(e.Body, p.substitutePlaceholders(e.Body, got)); diff != "" {
		t.Errorf("%s (-want +got):\n%s", e.Request.Observed, diff)
	}
}
