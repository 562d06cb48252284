// Package redis is the adapter for Redis with replicas and Sentinel. Each node runs a server and a sentinel.
package redis

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/systems/database"
)

const (
	serverPort   = "6379"
	sentinelPort = "26379"
	// sentinelSocket replaces the port on the network of the host.
	sentinelSocket = "sentinel.sock"

	readyInterval = 10 * time.Millisecond
	// askTimeout bounds a question to one node, which may be cut off.
	askTimeout = 300 * time.Millisecond
)

// Options are the settings of an Adapter.
type Options struct {
	Program string        // redis-server
	Timeout time.Duration // for the answer to a change
	// Synchronous has clients wait for as many copies as the quorum, and servers sync each write to their disks.
	Synchronous bool
}

// Adapter implements cluster.RowReader. It is safe for concurrent use.
type Adapter struct {
	options    Options
	thresholds []string
}

var _ cluster.RowReader = (*Adapter)(nil)

// runServer runs a sentinel that ends with the server.
const runServer = `"$0" "$1" --sentinel & sentinel=$!; shift; "$0" "$@"; status=$?; kill $sentinel; exit $status`

// Command implements cluster.System. The node becomes a replica of the primary that the other sentinels know.
func (a *Adapter) Command(n cluster.NodeConfig) *exec.Cmd {
	primary := findPrimary(context.Background(), n)
	config, err := writeSentinelConfig(n, primary)
	fsync := "everysec"
	if a.options.Synchronous {
		fsync = "always"
	}
	args := slices.Concat(
		[]string{"-c", runServer, a.options.Program, config},
		database.RedisArgs(n.Address(), serverPort, n.Dir, fsync),
		[]string{"--replica-announce-ip", n.Address(), "--repl-diskless-sync-delay", "0", "--repl-ping-replica-period", "1"},
		a.thresholds,
	)
	if n.SharesHost {
		args = slices.Concat(args, database.RedisSocketArgs(), []string{"--replica-announce-port", serverPort})
	}
	if primary != n.Index {
		args = append(args, "--replicaof", n.Addresses[primary], serverPort)
	}
	cmd := exec.Command("/bin/sh", args...)
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + n.Dir, "TMPDIR=" + n.Dir}
	cmd.Err = err
	return cmd
}

// Ready implements cluster.System. A replica is ready when it is connected to its primary.
func (a *Adapter) Ready(ctx context.Context, n cluster.NodeConfig) error {
	return cluster.Await(ctx, readyInterval, func(ctx context.Context) error {
		info, err := a.info(ctx, n)
		switch {
		case err != nil:
			return fmt.Errorf("ask for the state of the replication: %w", err)
		case info["role"] == "master" || info["master_link_status"] == "up" && info["master_sync_in_progress"] == "0":
			return watchPrimary(ctx, n)
		}
		return errors.New("the replica is not connected to its primary")
	})
}

func (a *Adapter) info(ctx context.Context, n cluster.NodeConfig) (map[string]string, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	answer, err := ask(ctx, server(n.Address()), "INFO", "replication")
	if err != nil {
		return nil, err
	}
	info := map[string]string{}
	for line := range strings.Lines(answer[0]) {
		if name, value, ok := strings.Cut(strings.TrimSpace(line), ":"); ok {
			info[name] = value
		}
	}
	return info, nil
}

// Leader implements cluster.System. It returns the primary that most sentinels know.
func (a *Adapter) Leader(ctx context.Context, nodes []cluster.NodeConfig) (int, error) {
	all := make([]int, len(nodes))
	for i := range nodes {
		all[i] = i
	}
	if leader := vote(ctx, nodes[0].Addresses, all); leader >= 0 {
		return leader, nil
	}
	return cluster.AnyNode, errors.New("most sentinels know no primary")
}

// vote returns the primary that most of the cluster's sentinels know, or -1.
func vote(ctx context.Context, addresses []string, voters []int) int {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	answers := make(chan int)
	for _, voter := range voters {
		go func() {
			answer, err := ask(ctx, net.JoinHostPort(addresses[voter], sentinelPort), "SENTINEL", "GET-MASTER-ADDR-BY-NAME", groupName)
			if err != nil || len(answer) != 2 {
				answers <- -1
				return
			}
			answers <- slices.Index(addresses, answer[0])
		}()
	}
	votes := make([]int, len(addresses))
	for range voters {
		if node := <-answers; node >= 0 {
			votes[node]++
		}
	}
	if most := slices.Max(votes); most > len(addresses)/2 || most == len(voters) && most > 0 {
		return slices.Index(votes, most)
	}
	return -1
}

func server(address string) string { return net.JoinHostPort(address, serverPort) }

func quorum(n cluster.NodeConfig) string { return strconv.Itoa(len(n.Addresses)/2 + 1) }
