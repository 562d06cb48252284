// Package etcd is the adapter for etcd. It uses the JSON gateway of the v3 API, which shows whether a request was sent.
package etcd

import (
	"context"
	"encoding/json"
	"errors"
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

// Adapter implements cluster.Swapper. It is safe for concurrent use.
type Adapter struct {
	options Options
	client  *httpclient.Client
}

var _ cluster.Swapper = (*Adapter)(nil)

// New returns an adapter with its own connections.
func New(o Options) *Adapter { return &Adapter{o, httpclient.New()} }

// CloseIdle closes the connections that are not in use.
func (a *Adapter) CloseIdle() { a.client.CloseIdle() }

// Command implements cluster.System.
func (a *Adapter) Command(n cluster.NodeConfig) *exec.Cmd {
	var members []string
	for i, address := range n.Addresses {
		members = append(members, name(i)+"="+url(address, peerPort))
	}
	cmd := exec.Command(a.options.Program,
		"--name", name(n.Index), "--data-dir", filepath.Join(n.Dir, "data"),
		"--listen-peer-urls", url(n.Address(), peerPort), "--initial-advertise-peer-urls", url(n.Address(), peerPort),
		"--listen-client-urls", url(n.Address(), clientPort), "--advertise-client-urls", url(n.Address(), clientPort),
		"--initial-cluster", strings.Join(members, ","), "--initial-cluster-state", "new",
		"--heartbeat-interval", heartbeatMS, "--election-timeout", electionMS, "--logger", "zap",
	)
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + n.Dir, "TMPDIR=" + n.Dir}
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

// leaderTimeout bounds the question to one node, which may be cut off.
const leaderTimeout = 500 * time.Millisecond

// Leader implements cluster.System. It returns the member that considers itself the leader in the latest term.
func (a *Adapter) Leader(ctx context.Context, nodes []cluster.NodeConfig) (int, error) {
	leader, latest := cluster.AnyNode, uint64(0)
	err := errors.New("no member is the leader")
	for _, n := range nodes {
		limited, cancel := context.WithTimeout(ctx, leaderTimeout)
		var status struct {
			Header struct {
				Member string `json:"member_id"`
				Term   uint64 `json:"raft_term,string"`
			} `json:"header"`
			Leader string `json:"leader"`
		}
		_, askErr := a.ask(limited, n, "/v3/maintenance/status", struct{}{}, &status)
		cancel()
		switch {
		case askErr != nil:
			err = errors.Join(err, askErr)
		case status.Leader == status.Header.Member && status.Header.Term > latest:
			leader, latest = n.Index, status.Header.Term
		}
	}
	if leader == cluster.AnyNode {
		return leader, fmt.Errorf("find the leader: %w", err)
	}
	return leader, nil
}
