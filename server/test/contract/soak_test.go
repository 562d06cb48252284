//go:build integration

package contract

import (
	"bytes"
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"chaosctl/test/support/needs"
)

var (
	soakFlag      = flag.Duration("soak", 15*time.Second, "how long TestSoak injects faults")
	soakNodesFlag = flag.Int("soak-nodes", 3, "number of nodes in TestSoak")
	soakSeedFlag  = flag.Uint64("soak-seed", 0, "random faults and requests of TestSoak; 0 chooses a seed")
)

// TestSoak writes to a cluster while it kills, stops and separates nodes at random. Then all nodes must have what clients
// were told.
func TestSoak(t *testing.T) {
	needs.Long(t)
	seed := *soakSeedFlag
	if seed == 0 {
		seed = rand.Uint64()
	}
	t.Logf("to repeat similar faults: -soak %v -soak-nodes %d -soak-seed %d", *soakFlag, *soakNodesFlag, seed)
	c := startSoakCluster(t, *soakNodesFlag)
	end := time.Now().Add(*soakFlag)
	var workers sync.WaitGroup
	writers := make([]*soakWriter, 16)
	for i := range writers {
		w := &soakWriter{
			cluster: c, name: fmt.Sprint("writer ", i), random: rand.New(rand.NewPCG(seed, uint64(i))), //nolint:gosec // repeatable
			keys: map[string]*soakKey{}, client: http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{}},
		}
		writers[i] = w
		workers.Go(func() {
			defer w.client.CloseIdleConnections()
			for time.Now().Before(end) {
				w.write()
			}
		})
	}
	faults := c.injectFaults(t, rand.New(rand.NewPCG(seed, 1000)), end) //nolint:gosec // repeatable
	workers.Wait()

	states := c.waitUntilEqual(t)
	acknowledged := 0
	for _, w := range writers {
		acknowledged += w.acknowledged
		for title, key := range w.keys {
			if content := states[title]; !slices.Contains(key.possible, content) {
				t.Errorf("%s is %q, want one of %q\n%s", title, content, key.possible, strings.Join(key.history, "\n"))
			}
		}
	}
	t.Logf("%d acknowledged writes to %d memories during %v", acknowledged, len(states), faults)
	if acknowledged < 100 || len(faults) < 3 {
		t.Error("too few writes or faults")
	}
}

// soakCluster is a cluster whose nodes reach each other by links that can be cut.
type soakCluster struct {
	nodes []*node
	links [][]*link // by source and target
}

func startSoakCluster(t *testing.T, size int) *soakCluster {
	t.Helper()
	c := &soakCluster{links: make([][]*link, size)}
	for range size {
		c.nodes = append(c.nodes, newNode(t))
	}
	for i, n := range c.nodes {
		var peers []string
		for j, to := range c.nodes {
			c.links[i] = append(c.links[i], newLink(t, to.port))
			if i != j {
				peers = append(peers, "http://"+c.links[i][j].address())
			}
		}
		n.serveFlags = []string{"--quorum-writes", fmt.Sprint(size/2 + 1), "--quorum-peers", strings.Join(peers, ","), "--quorum-timeout-ms", "1000"}
		n.start(t)
	}
	return c
}

// injectFaults returns how often it injected each fault. At the end all nodes run and reach each other.
func (c *soakCluster) injectFaults(t *testing.T, r *rand.Rand, end time.Time) map[string]int {
	t.Helper()
	injected := map[string]int{}
	var active sync.WaitGroup
	busy := make([]sync.Mutex, len(c.nodes)) // a node has one fault of its own at a time
	for time.Now().Before(end) {
		time.Sleep(time.Duration(r.IntN(600)) * time.Millisecond)
		i, duration := r.IntN(len(c.nodes)), time.Duration(r.IntN(1500))*time.Millisecond
		n := c.nodes[i]
		fault := []string{"kill", "kill", "pause", "partition", "one-way partition"}[r.IntN(5)]
		injected[fault]++
		switch fault {
		case "partition":
			side := r.Perm(len(c.nodes))[:1+r.IntN(len(c.nodes)-1)]
			c.cut(true, func(from, to int) bool { return slices.Contains(side, from) != slices.Contains(side, to) })
			time.Sleep(duration)
			c.cut(false, func(int, int) bool { return true })
			continue
		case "one-way partition":
			c.cut(true, func(from, _ int) bool { return from == i })
			time.Sleep(duration)
			c.cut(false, func(int, int) bool { return true })
			continue
		}
		if !busy[i].TryLock() {
			continue
		}
		active.Go(func() {
			defer busy[i].Unlock()
			if fault == "pause" {
				n.signal(t, syscall.SIGSTOP)
				time.Sleep(duration)
				n.signal(t, syscall.SIGCONT)
				return
			}
			n.kill()
			time.Sleep(duration)
			n.start(t)
		})
	}
	active.Wait()
	return injected
}

func (c *soakCluster) cut(cut bool, matches func(from, to int) bool) {
	for from, links := range c.links {
		for to, l := range links {
			if matches(from, to) {
				l.setCut(cut)
			}
		}
	}
}

// waitUntilEqual waits until all nodes have the same memories and returns their contents by title.
func (c *soakCluster) waitUntilEqual(t *testing.T) (states map[string]string) {
	t.Helper()
	waitFor(t, 2*time.Minute, "all nodes are equal", func() bool {
		states = c.nodes[0].readNamespace(t, "soak")
		return !slices.ContainsFunc(c.nodes[1:], func(n *node) bool { return !maps.Equal(states, n.readNamespace(t, "soak")) })
	})
	return states
}

// soakWriter is the only writer of its memories, so it knows what they can contain.
type soakWriter struct {
	cluster      *soakCluster
	name         string
	random       *rand.Rand
	keys         map[string]*soakKey
	client       http.Client
	count        int
	acknowledged int
}

// soakKey is a memory. An empty content means that it does not exist.
type soakKey struct {
	id       string
	possible []string // contents by the last acknowledged request and those since
	history  []string
}

func (w *soakWriter) write() {
	w.count++
	title := fmt.Sprint(w.name, " key ", w.random.IntN(5+w.count/10))
	key := w.keys[title]
	if key == nil {
		key = &soakKey{possible: []string{""}}
		w.keys[title] = key
	}
	content := fmt.Sprint("write ", w.count)
	method, path, body := http.MethodPost, "/api/v1/memories", map[string]any{"namespace": "soak", "title": title, "content": content, "source": "chaos"}
	if choice := w.random.IntN(10); key.id != "" && choice < 5 {
		method, path, body = http.MethodPut, path+"/"+key.id, map[string]any{"content": content}
		if choice < 2 {
			method, body, content = http.MethodDelete, nil, ""
		}
	}
	i := w.random.IntN(len(w.cluster.nodes))
	status, answer, err := w.send(method, w.cluster.nodes[i].url()+path, body)
	key.history = append(key.history, fmt.Sprintf("%s node %d %s %q: %d %s %v", time.Now().Format("05.000"), i, method, content, status, answer.Reason, err))
	switch {
	case status == http.StatusOK || status == http.StatusCreated:
		w.acknowledged++
		key.possible = []string{content}
		key.id = cmp.Or(answer.ID, key.id)
	case status == http.StatusNotFound: // this node does not know the memory
	case status == http.StatusServiceUnavailable && method == http.MethodPut: // it must have no effect
	case err != nil && strings.Contains(err.Error(), "refused"):
	default: // it may take effect, but not after an acknowledged request that started later
		key.possible = append(key.possible, content)
	}
}

type soakAnswer struct{ ID, Reason string }

func (w *soakWriter) send(method, url string, body any) (status int, answer soakAnswer, err error) {
	text, err := json.Marshal(body)
	if err != nil {
		return 0, answer, err
	}
	request, err := http.NewRequest(method, url, bytes.NewReader(text))
	if err != nil {
		return 0, answer, err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := w.client.Do(request)
	if err != nil {
		return 0, answer, err
	}
	defer response.Body.Close()
	if text, err = io.ReadAll(response.Body); err != nil {
		return 0, answer, err
	}
	_ = json.Unmarshal(text, &answer) // answers to deletions have neither
	return response.StatusCode, answer, nil
}
