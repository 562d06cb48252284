package main

import (
	"context"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
)

// memoryCluster is three nodes of our server. Each write is on the disks of two nodes when it is
// acknowledged.
type memoryCluster struct {
	space  *workspace
	binary string
	nodes  []*memoryNode
}

type memoryNode struct {
	port       int
	dir        string
	peers      []string
	process    *process
	processors string // list for taskset; empty for those of this process
}

const clusterSize = 3

// startMemoryServer starts three nodes and returns a dialer for one of them.
func startMemoryServer(ctx context.Context, space *workspace, binary string) (dialer, error) {
	c, err := newMemoryCluster(space, binary, ownPort)
	if err != nil {
		return nil, err
	}
	return c.nodes[0].dial, c.start(ctx, c.nodes...)
}

// newMemoryCluster assigns ports and directories. Peers reach a node at the port that peerPort returns.
func newMemoryCluster(space *workspace, binary string, peerPort func(nodePort int) (int, error)) (*memoryCluster, error) {
	c := &memoryCluster{space: space, binary: binary}
	var peerURLs []string
	for i := range clusterSize {
		dir, err := space.mkdir("node" + strconv.Itoa(i))
		if err != nil {
			return nil, err
		}
		n := &memoryNode{port: space.freePort(), dir: dir}
		port, err := peerPort(n.port)
		if err != nil {
			return nil, err
		}
		c.nodes = append(c.nodes, n)
		peerURLs = append(peerURLs, "http://"+loopback(port))
	}
	for i, n := range c.nodes {
		for j, u := range peerURLs {
			if i != j {
				n.peers = append(n.peers, u)
			}
		}
	}
	return c, nil
}

func ownPort(port int) (int, error) { return port, nil }

// start starts the given nodes and waits until they accept requests.
func (c *memoryCluster) start(ctx context.Context, nodes ...*memoryNode) error {
	for _, n := range nodes {
		cmd := exec.CommandContext(ctx, c.binary, "serve", "--port", strconv.Itoa(n.port), "--quorum-writes", "2",
			"--quorum-peers", strings.Join(n.peers, ","))
		if n.processors != "" {
			cmd = exec.CommandContext(ctx, "taskset", append([]string{"--cpu-list", n.processors}, cmd.Args...)...)
		}
		cmd.Env = append(os.Environ(), "AI_MEMORY_NO_CONFIG=1", "AI_MEMORY_DB="+filepath.Join(n.dir, "memory.db"))
		var err error
		if n.process, err = c.space.start(cmd); err != nil {
			return err
		}
	}
	for _, n := range nodes {
		if err := n.process.waitUntilReady(ctx, func() error {
			return call(ctx, n.address(), http.MethodGet, "/api/v1/health", nil, new(any))
		}); err != nil {
			return err
		}
	}
	return nil
}

// cpuSeconds returns the processor time of all running nodes.
func (c *memoryCluster) cpuSeconds() (seconds float64) {
	for _, n := range c.nodes {
		seconds += n.process.cpuSeconds()
	}
	return seconds
}

func (n *memoryNode) address() string { return loopback(n.port) }

func (n *memoryNode) dial(ctx context.Context) (writer, error) {
	c, err := dialHTTP(ctx, n.address())
	return memoryClient{c}, err
}

// count returns the number of memories in a namespace.
func (n *memoryNode) count(ctx context.Context, namespace string) (int, error) {
	var stats struct {
		ByNamespace []struct {
			Namespace string
			Count     int
		} `json:"by_namespace"`
	}
	err := call(ctx, n.address(), http.MethodGet, "/api/v1/stats", nil, &stats)
	for _, s := range stats.ByNamespace {
		if s.Namespace == namespace {
			return s.Count, err
		}
	}
	return 0, err
}

// newest returns the title of the memory in a namespace that was written last.
func (n *memoryNode) newest(ctx context.Context, namespace string) (string, error) {
	var found struct{ Memories []struct{ Title string } }
	err := call(ctx, n.address(), http.MethodGet, "/api/v1/memories?limit=1&namespace="+namespace, nil, &found)
	if err != nil || len(found.Memories) == 0 {
		return "", err
	}
	return found.Memories[0].Title, nil
}

type memoryClient struct{ *httpClient }

func (c memoryClient) write(_ context.Context, d document) error {
	_, err := c.do(http.MethodPost, "/api/v1/memories",
		map[string]string{"namespace": d.namespace, "title": d.title, "content": d.content}, http.StatusCreated)
	return err
}

func (c memoryClient) recall(query string) error {
	_, err := c.do(http.MethodGet, "/api/v1/recall?limit=10&context="+url.QueryEscape(query), nil, http.StatusOK)
	return err
}
