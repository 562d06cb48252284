package server_test

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// waitForMemories waits until all nodes hold the same memories, and a given number of them.
func waitForMemories(t *testing.T, limit time.Duration, want int, nodes ...*node) time.Duration {
	t.Helper()
	return waitFor(t, limit, fmt.Sprintf("all nodes hold the same %d memories", want), func() bool {
		first := nodes[0].memories(t)
		for _, n := range nodes[1:] {
			if !maps.Equal(first, n.memories(t)) {
				return false
			}
		}
		return len(first) == want
	})
}

// TestConcurrentWrites writes through all nodes at once.
func TestConcurrentWrites(t *testing.T) {
	t.Parallel()
	nodes := newCluster(t, 3, 2, patientTimeout)
	startAll(t, nodes)
	const each, writers = 20, 6
	var all sync.WaitGroup
	for w := range writers {
		all.Go(func() {
			for i := range each {
				if a := nodes[w%3].create(t, fmt.Sprintf("t%d-%d", w, i)); a.status != http.StatusCreated {
					t.Errorf("create: %d %s", a.status, a.body)
				}
			}
		})
	}
	all.Wait()
	waitForMemories(t, convergenceTimeout, each*writers, nodes...)
}

// TestConcurrentCreatesOfOneTitle creates the same title on all nodes at once. One memory with one id remains.
func TestConcurrentCreatesOfOneTitle(t *testing.T) {
	t.Parallel()
	nodes := newCluster(t, 3, 1, time.Second)
	startAll(t, nodes)
	var all sync.WaitGroup
	for _, n := range nodes {
		all.Go(func() {
			for range 5 {
				n.create(t, "same")
			}
		})
	}
	all.Wait()
	waitForMemories(t, convergenceTimeout, 1, nodes...)
}

// TestHandoff writes while a peer is down. The peer then restarts with its old data, or with none.
func TestHandoff(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		name  string
		empty bool
	}{{"with its data", false}, {"empty", true}} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			nodes := newCluster(t, 3, 2, patientTimeout)
			for _, n := range nodes {
				n.start(t)
			}
			nodes[0].create(t, "before")
			waitForMemories(t, convergenceTimeout, 1, nodes...)
			nodes[2].shutDown(t)
			for i := range 30 {
				if a := nodes[i%2].create(t, fmt.Sprint("during ", i)); a.status != http.StatusCreated {
					t.Fatalf("create: %d %s", a.status, a.body)
				}
			}
			if test.empty {
				nodes[2].config.DB = t.TempDir() + "/memory.db"
			}
			nodes[2].start(t)
			waitForMemories(t, convergenceTimeout, 31, nodes...)
			nodes[1].create(t, "after")
			waitForMemories(t, convergenceTimeout, 32, nodes...)
		})
	}
}

// TestSurvivorsConverge stops a node for good when only one of its peers has its memories.
func TestSurvivorsConverge(t *testing.T) {
	t.Parallel()
	nodes := newCluster(t, 3, 2, patientTimeout)
	nodes[0].start(t)
	nodes[1].start(t)
	for i := range 20 {
		if a := nodes[0].create(t, fmt.Sprint("t", i)); a.status != http.StatusCreated {
			t.Fatalf("create: %d %s", a.status, a.body)
		}
	}
	nodes[0].shutDown(t)
	nodes[2].start(t)
	waitForMemories(t, convergenceTimeout, 20, nodes[1], nodes[2])
}

// TestCatchUpInPages starts a peer that lacks more memories than fit into one page or one request body.
func TestCatchUpInPages(t *testing.T) {
	t.Parallel()
	nodes := newCluster(t, 2, 1, time.Second)
	nodes[0].start(t)
	const rows = 1200
	big := fmt.Sprintf("%060000d", 7)
	for batch := range rows / 100 {
		var memories []map[string]any
		for i := range 100 {
			content := "c"
			if batch == 0 && i < 60 {
				content = big // 3.6 MB in total, more than one request body
			}
			memories = append(memories, map[string]any{
				"id": fmt.Sprintf("m-%d-%d", batch, i), "title": fmt.Sprintf("t %d %d", batch, i), "content": content,
				"namespace": "n", "source": "chaos", "tier": "mid", "tags": []string{}, "priority": 5, "confidence": 1,
				"access_count": 0, "created_at": "2026-01-01T00:00:00+00:00", "updated_at": "2026-01-01T00:00:00+00:00",
			})
			if content == big && len(memories) == 30 {
				break
			}
		}
		a := nodes[0].post(t, "/api/v1/sync/push", map[string]any{"sender_agent_id": "seed", "memories": memories})
		if a.decode(t)["applied"] != float64(len(memories)) {
			t.Fatalf("seed: %d %s", a.status, a.body)
		}
	}
	nodes[1].start(t)
	waitForMemories(t, convergenceTimeout, rows-70, nodes...) // takes 5 s with the race detector on an idle machine
}

// TestReconnectTimes limits how long a restarted peer takes to catch up with ten writes. On a busy machine, it may take longer
// by the time that the writes took.
func TestReconnectTimes(t *testing.T) {
	nodes := newCluster(t, 3, 2, patientTimeout)
	startAll(t, nodes)
	var times, writes []time.Duration
	for round := range 20 {
		nodes[2].shutDown(t)
		start := time.Now()
		for i := range 10 {
			nodes[i%2].create(t, fmt.Sprintf("round %d, %d", round, i))
		}
		writes = append(writes, time.Since(start))
		nodes[2].start(t)
		times = append(times, waitForMemories(t, convergenceTimeout, 10*(round+1), nodes...))
	}
	slices.Sort(times)
	slices.Sort(writes)
	t.Logf("caught up after a restart: median %v, p95 %v, worst %v; median of ten writes: %v", times[10], times[18], times[19], writes[10])
	if limit := time.Second + writes[10]; times[10] > limit {
		t.Errorf("the median is %v, want at most %v", times[10], limit)
	}
}

// TestMetricsHaveDescriptions checks that each metric has one type, and each of ours a text.
func TestMetricsHaveDescriptions(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.setPeers(2, patientTimeout, newStubPeer(t, acknowledge).URL, newStubPeer(t, acknowledge).URL)
	n.start(t)
	n.create(t, "one")
	types, texts := map[string]int{}, map[string]string{}
	for line := range strings.Lines(string(n.get(t, "/metrics").body)) {
		words := strings.SplitN(strings.TrimSpace(line), " ", 4)
		switch {
		case strings.HasPrefix(line, "# TYPE "):
			types[words[2]]++
		case strings.HasPrefix(line, "# HELP "):
			texts[words[2]] = words[3]
		default:
			name, _, _ := strings.Cut(words[0], "{")
			for _, suffix := range []string{"_bucket", "_sum", "_count"} {
				if family := strings.TrimSuffix(name, suffix); types[family] > 0 {
					name = family
				}
			}
			if types[name] != 1 || strings.HasPrefix(name, "ai_memory_") && texts[name] == "" {
				t.Errorf("%s has %d types and the text %q", name, types[name], texts[name])
			}
		}
	}
	for _, name := range []string{"ai_memory_peer_up", "ai_memory_http_request_seconds", "go_goroutines", "process_open_fds"} {
		if types[name] == 0 {
			t.Errorf("%s is missing", name)
		}
	}
}

func TestReplicationMetrics(t *testing.T) {
	t.Parallel()
	peer := newStubPeer(t, acknowledge)
	n := newNode(t)
	n.setPeers(2, patientTimeout, peer.URL)
	n.start(t)
	n.create(t, "one")
	lag := `ai_memory_peer_lag_rows{peer="` + peer.URL + `"}`
	want := map[string]string{
		`ai_memory_quorum_total{result="met"}`:          "1",
		`ai_memory_quorum_total{result="unreachable"}`:  "0",
		`ai_memory_quorum_waiting`:                      "0",
		lag:                                             "0",
		`ai_memory_peer_up{peer="` + peer.URL + `"}`:    "1",
		`ai_memory_store_total{result="ok",tier="mid"}`: "1",
		`ai_memory_http_requests_total{method="POST",route="/api/v1/memories",status="201"}`: "1",
	}
	got := map[string]string{}
	waitFor(t, convergenceTimeout, "the peer has everything", func() bool {
		metrics := parseMetrics(n.get(t, "/metrics").body)
		for name := range want {
			got[name] = metrics[name]
		}
		return got[lag] == "0"
	})
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("metrics (-want +got):\n%s", diff)
	}
}
