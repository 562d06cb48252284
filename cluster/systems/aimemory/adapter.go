// Package aimemory is the adapter for ai-memory 0.6.0 and for every server with the same "serve"
// flags and the same routes for creating, deleting and listing memories and for health.
package aimemory

import (
	"context"
	"crypto/rand"
	"net"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/httpclient"
)

const (
	defaultTimeout = 10 * time.Second
	// firstPort is the port of node 0; node n listens on firstPort+n.
	firstPort = 19077
)

// Options are the settings of an Adapter.
type Options struct {
	Binary  string        // the server's program
	Timeout time.Duration // for the answer to a write or deletion; 0 means 10 seconds
}

// Adapter implements cluster.FieldStore and cluster.Inspector. It is safe for concurrent use.
type Adapter struct {
	binary  string
	secret  string // of the cluster; without one, nodes need more connections to confirm each other
	apiKey  string // of nodes on other hosts, which admit no client of this one without it; the others ignore it
	timeout time.Duration
	client  *httpclient.Client
	pages   pageCache
}

var _ cluster.FieldStore = (*Adapter)(nil)

// New returns an adapter with its own connections.
func New(o Options) *Adapter {
	a := &Adapter{
		binary:  o.Binary,
		secret:  rand.Text(),
		apiKey:  rand.Text(),
		timeout: o.Timeout,
		client:  httpclient.New(),
	}
	if a.timeout <= 0 {
		a.timeout = defaultTimeout
	}
	if strings.ContainsRune(a.binary, filepath.Separator) { // nodes change their working directory
		if path, err := filepath.Abs(a.binary); err == nil {
			a.binary = path
		}
	}
	return a
}

// Command implements cluster.System. The environment contains nothing of the user's configuration.
func (a *Adapter) Command(n cluster.NodeConfig) *exec.Cmd {
	host, port := endpoint(n, n.Index)
	args := []string{"serve", "--host", host, "--port", port}
	var peers []string
	for i := range n.Addresses {
		if i != n.Index {
			peers = append(peers, baseURL(n, i))
		}
	}
	if len(peers) > 0 {
		args = append(args,
			"--quorum-writes", strconv.Itoa(n.Quorum),
			"--quorum-peers", strings.Join(peers, ","),
			"--quorum-timeout-ms", strconv.FormatInt(n.QuorumTimeout.Milliseconds(), 10))
	}
	cmd := exec.Command(a.binary, args...)
	cmd.Env = []string{
		"PATH=" + os.Getenv("PATH"),
		"HOME=" + n.Dir,
		"TMPDIR=" + n.Dir,
		"AI_MEMORY_DB=" + databasePath(n),
		"AI_MEMORY_NO_CONFIG=1",
		"AI_MEMORY_CLUSTER_SECRET=" + a.secret,
		"NO_COLOR=1",
	}
	if n.Remote {
		cmd.Env = append(cmd.Env, "AI_MEMORY_API_KEY="+a.apiKey)
	}
	return cmd
}

// Leader implements cluster.System.
func (a *Adapter) Leader(context.Context, []cluster.NodeConfig) (int, error) {
	return cluster.AnyNode, nil
}

// CloseIdle closes the connections that are not in use.
func (a *Adapter) CloseIdle() { a.client.CloseIdle() }

// header returns the header of a request.
func (a *Adapter) header() map[string]string {
	return map[string]string{"Content-Type": "application/json", "X-API-Key": a.apiKey}
}

// memoriesURL returns the URL for creating and listing memories.
func memoriesURL(n cluster.NodeConfig) string { return baseURL(n, n.Index) + "/api/v1/memories" }

func memoryURL(n cluster.NodeConfig, id string) string {
	return memoriesURL(n) + "/" + url.PathEscape(id)
}

func baseURL(n cluster.NodeConfig, node int) string {
	return "http://" + net.JoinHostPort(endpoint(n, node))
}

func endpoint(n cluster.NodeConfig, node int) (host, port string) {
	if host, port, err := net.SplitHostPort(n.Addresses[node]); err == nil {
		return host, port
	}
	return n.Addresses[node], strconv.Itoa(firstPort + node)
}
