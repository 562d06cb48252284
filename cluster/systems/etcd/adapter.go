// Package etcd is the adapter for etcd. It uses the JSON gateway of the v3 API, which shows whether a request was sent.
package etcd

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/httpclient"
	"chaosctl/internal/input/bounded"
)

const (
	clientPort = "2379"
	peerPort   = "2380"

	// These Unix sockets replace the ports on the network of the host. etcd takes only names in the form of an address.
	clientSocket = "localhost:" + clientPort
	peerSocket   = "localhost:" + peerPort

	// A local network needs less than the defaults of 100 ms and 1 s, and a new leader is found sooner.
	heartbeatMS = "50"
	electionMS  = "500"

	readyInterval = 10 * time.Millisecond
)

// Options are the settings of an Adapter.
type Options struct {
	Program string        // etcd
	Timeout time.Duration // for the answer to a change
}

// Adapter implements cluster.Swapper, cluster.Feed and cluster.Locker. It is safe for concurrent use.
type Adapter struct {
	feed
	locker

	options    Options
	client     *httpclient.Client
	thresholds *thresholds
}

var _ cluster.Swapper = (*Adapter)(nil)

// New returns an adapter with its own connections.
func New(o Options) *Adapter {
	a := &Adapter{options: o, client: httpclient.New(), thresholds: &thresholds{}}
	a.feed = feed{a}
	a.locker = locker{a}
	return a
}

// CloseIdle closes the connections that are not in use.
func (a *Adapter) CloseIdle() { a.client.CloseIdle() }

// Command implements cluster.System.
func (a *Adapter) Command(n cluster.NodeConfig) *exec.Cmd {
	var members []string
	for i, address := range n.Addresses {
		members = append(members, name(i)+"="+url(address, peerPort))
	}
	state := "new"
	if n.Replaced {
		state = "existing"
	}
	forClients := url(n.Address(), clientPort)
	forPeers := url(n.Address(), peerPort)
	if n.SharesHost {
		forClients = "unix://" + clientSocket
		forPeers = "unix://" + peerSocket
	}
	cmd := exec.Command(a.options.Program,
		"--name", name(n.Index), "--data-dir", filepath.Join(n.Dir, "data"),
		"--listen-peer-urls", forPeers, "--initial-advertise-peer-urls", url(n.Address(), peerPort),
		"--listen-client-urls", forClients, "--advertise-client-urls", url(n.Address(), clientPort),
		"--initial-cluster", strings.Join(members, ","), "--initial-cluster-state", state,
		"--heartbeat-interval", heartbeatMS, "--election-timeout", electionMS, "--logger", "zap",
		"--strict-reconfig-check=false", // it refuses a new member for 5 s after each lost connection
	)
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + n.Dir, "TMPDIR=" + n.Dir}
	cmd.Dir = n.Dir
	a.thresholds.apply(cmd)
	return cmd
}

func name(node int) string { return fmt.Sprintf("node%d", node) }

func url(address, port string) string { return "http://" + net.JoinHostPort(address, port) }

// Ready implements cluster.System. A member becomes healthy when the cluster has a leader.
func (a *Adapter) Ready(ctx context.Context, n cluster.NodeConfig) error {
	a.CloseIdle() // connections to an earlier process of the node
	return cluster.Await(ctx, readyInterval, func(ctx context.Context) error {
		answer, err := a.client.Do(ctx, httpclient.Request{Method: http.MethodGet, URL: url(n.Address(), clientPort) + "/health", MaxAnswer: bounded.MaxAnswer})
		if err != nil {
			return fmt.Errorf("check health: %w", err)
		}
		var health struct{ Health string }
		if json.Unmarshal(answer.Body, &health) != nil || health.Health != "true" {
			return fmt.Errorf("check health: status %d %s", answer.Code, httpclient.Message(answer.Body))
		}
		return nil
	})
}
