//go:build e2e

package compat_test

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"chaosctl/test/support/freeport"
)

// checkRollingUpgrade replaces the nodes of a cluster one by one while clients write to all of them.
func checkRollingUpgrade(t *testing.T, old, current programs) {
	dir, ports := t.TempDir(), []int{freeport.New(t), freeport.New(t), freeport.New(t)}
	nodes := make([]server, len(ports))
	start := func(p programs, i int) {
		nodes[i] = p.serve(t, filepath.Join(dir, fmt.Sprint(i, ".db")), ports[i], clusterFlags(ports, i)...)
	}
	for i := range nodes {
		start(old, i)
	}

	load := &load{allowed: map[string][]string{}, acks: map[string]int{}}
	ctx, cancel := context.WithCancel(t.Context())
	var clients sync.WaitGroup
	stopClients := func() { cancel(); clients.Wait() }
	defer stopClients()
	for client := range 4 * len(nodes) {
		url := nodes[client%len(nodes)].url
		clients.Go(func() { load.write(ctx, url, client) })
	}
	load.waitForWrites(t, nodes, "before the upgrade")
	for i := range nodes {
		nodes[i].stop(t, syscall.SIGTERM)
		load.waitForWrites(t, slices.Delete(slices.Clone(nodes), i, i+1), fmt.Sprintf("while node %d is down", i))
		start(current, i)
		load.waitForWrites(t, nodes, fmt.Sprintf("after the upgrade of node %d", i))
	}
	stopClients()

	var problems []string
	if !eventually(func() bool { problems = load.problems(t, nodes); return len(problems) == 0 }) {
		t.Errorf("%d problems after the upgrade:\n%s", len(problems), strings.Join(problems[:min(len(problems), 20)], "\n"))
	}
	t.Logf("checked %d memories and links", len(load.allowed))
}

// States of a memory or link, besides the content of a memory.
const (
	absent = "absent"
	linked = "linked"
)

// load writes memories and links, and knows which states the answers allow.
type load struct {
	mu      sync.Mutex
	allowed map[string][]string // by the title of a memory, or the ids of a link
	acks    map[string]int      // counts acknowledged changes by the URL of the node and the new state
}

// write creates memories until the context ends. In turn it leaves one alone, updates, deletes or links it.
func (l *load) write(ctx context.Context, url string, client int) {
	pace := time.NewTicker(25 * time.Millisecond)
	defer pace.Stop()
	var anchor string // a memory that stays
	for n := 0; ctx.Err() == nil; n++ {
		<-pace.C
		title := fmt.Sprintf("c%d-%d", client, n)
		id, ok := l.change(ctx, title, "first", "POST", url, "/memories", fmt.Sprintf(`{"title": %q, "content": "first", "tier": "long"}`, title))
		if !ok {
			continue
		}
		switch {
		case n%4 == 0 || anchor == "":
			anchor = id
		case n%4 == 1:
			l.change(ctx, title, "second", "PUT", url, "/memories/"+id, `{"content": "second"}`)
		case n%4 == 2:
			l.change(ctx, title, absent, "DELETE", url, "/memories/"+id, "")
		default:
			l.change(ctx, id+" "+anchor, linked, "POST", url, "/links", fmt.Sprintf(`{"source_id": %q, "target_id": %q}`, id, anchor))
		}
	}
}

// change sends a request that gives an item a state. Without an acknowledgement, the former state stays allowed.
func (l *load) change(ctx context.Context, item, state, method, url, path, body string) (id string, acknowledged bool) {
	status, answer, err := send(ctx, method, url+"/api/v1"+path, body)
	var memory struct{ ID string }
	acknowledged = err == nil && status/100 == 2 && json.Unmarshal([]byte(answer), &memory) == nil
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case acknowledged:
		l.allowed[item] = []string{state}
		l.acks[url+" "+state]++
	case l.allowed[item] == nil:
		l.allowed[item] = []string{absent, state}
	default:
		l.allowed[item] = append(l.allowed[item], state)
	}
	return memory.ID, acknowledged
}

// waitForWrites waits until each of the nodes has acknowledged further creates, updates, deletes and links.
func (l *load) waitForWrites(t *testing.T, nodes []server, when string) {
	t.Helper()
	counts := func() map[string]int {
		l.mu.Lock()
		defer l.mu.Unlock()
		return maps.Clone(l.acks)
	}
	before := counts()
	for _, node := range nodes {
		for state, kind := range map[string]string{"first": "creates", "second": "updates", absent: "deletes", linked: "links"} {
			key := node.url + " " + state
			waitFor(t, kind+" at "+node.url+" "+when, func() bool { return counts()[key] >= before[key]+5 })
		}
	}
}

// problems lists states that no answer allows, and differences between the nodes.
func (l *load) problems(t *testing.T, nodes []server) []string {
	t.Helper()
	var (
		problems []string
		first    = map[string]string{}
	)
	for i, node := range nodes {
		var export struct {
			Memories []struct{ Title, Content string }
			Links    []struct {
				Source string `json:"source_id"`
				Target string `json:"target_id"`
			}
		}
		if err := json.Unmarshal([]byte(node.text(t, "GET", "/api/v1/export", "")), &export); err != nil {
			t.Fatal(err)
		}
		states := map[string]string{}
		for _, memory := range export.Memories {
			states[memory.Title] = memory.Content
		}
		for _, link := range export.Links {
			states[link.Source+" "+link.Target] = linked
		}
		for _, item := range sortedKeys(l.allowed) {
			state, exists := states[item]
			if !exists {
				state = absent
			}
			if i == 0 {
				first[item] = state
			}
			if !slices.Contains(l.allowed[item], state) {
				problems = append(problems, fmt.Sprintf("node %d: %s is %s, but the answers allow only %v", i, item, state, l.allowed[item]))
			} else if state != first[item] {
				problems = append(problems, fmt.Sprintf("node %d: %s is %s, but %s on node 0", i, item, state, first[item]))
			}
		}
	}
	return problems
}

func TestLoadFindsLosses(t *testing.T) {
	t.Parallel()
	node := func(export string) server {
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, export) }))
		t.Cleanup(s.Close)
		return server{url: s.URL}
	}
	l := &load{allowed: map[string][]string{"a b": {linked}, "deleted": {absent}, "unknown": {absent, "first"}, "updated": {"second"}}}
	got := l.problems(t, []server{
		node(`{"memories": [{"title": "updated", "content": "second"}], "links": [{"source_id": "a", "target_id": "b"}]}`),
		node(`{"memories": [{"title": "updated", "content": "first"}, {"title": "deleted", "content": "first"}, {"title": "unknown", "content": "first"}]}`),
	})
	want := []string{
		"node 1: a b is absent, but the answers allow only [linked]",
		"node 1: deleted is first, but the answers allow only [absent]",
		"node 1: unknown is first, but absent on node 0",
		"node 1: updated is first, but the answers allow only [second]",
	}
	if !slices.Equal(got, want) {
		t.Errorf("problems %q, want %q", got, want)
	}
}

// upgradeCampaign runs the fault upgrade from one server to another. Writes may wait long, because the host may be busy.
func upgradeCampaign(t *testing.T, current, from, to programs, status int, quorumTimeout, recovery string) string {
	t.Helper()
	return current.output(t, t.TempDir(), status, "chaosctl", "run", "--fault", "upgrade", "--cycles", "1", "--seed", "1",
		"--bin", filepath.Join(from.bin, "ai-memory"), "--bin-next", filepath.Join(to.bin, "ai-memory"),
		"--quorum-timeout", quorumTimeout, "--max-recovery", recovery, "--settle-timeout", "1m")
}

func checkUpgradeCampaign(t *testing.T, old, current programs) {
	upgradeCampaign(t, current, old, current, passed, "5s", "1m")
}

// checkRefusedDeletes finds a known defect: a node of b5d19777 cannot delete while its peers run b1b88a4.
func checkRefusedDeletes(t *testing.T, broken, current programs) {
	first := buildPrograms(t, checkOut(t, releases()[0].commit))
	if out := upgradeCampaign(t, current, first, broken, failed, "1s", "5s"); !strings.Contains(out, "did not serve delete") {
		t.Errorf("the refused deletes are not reported:\n%s", out)
	}
}
