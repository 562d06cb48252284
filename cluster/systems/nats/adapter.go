// Package nats is the adapter for NATS JetStream. The rows are the last messages of the subjects of one replicated stream.
package nats

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/stdlib/joined"
)

const (
	clientPort  = "4222"
	tlsPort     = "4223" // see system.Binding.TLS
	clusterPort = "6222"
	stream      = "chaos"

	readyInterval = 20 * time.Millisecond
	// askTimeout bounds a question to one node, which may be cut off.
	askTimeout = time.Second
	// hedgeDelay is the time after which the next node is asked, too.
	hedgeDelay = 20 * time.Millisecond
)

// Options are the settings of an Adapter.
type Options struct {
	Program string        // nats-server
	Timeout time.Duration // for the answer to a change
}

// Adapter implements cluster.RowReader. It is safe for concurrent use.
type Adapter struct {
	options     Options
	syncsAlways bool
}

var _ cluster.RowReader = (*Adapter)(nil)

// Command implements cluster.System.
func (a *Adapter) Command(n cluster.NodeConfig) *exec.Cmd {
	port := clientPort
	if n.Certificate != "" {
		port = tlsPort
	}
	args := []string{
		"--server_name", name(n.Index), "--addr", n.Address(), "--port", port,
		"--jetstream", "--store_dir", filepath.Join(n.Dir, "data"),
	}
	if len(n.Addresses) > 1 {
		var routes []string
		for i, address := range n.Addresses {
			if i != n.Index {
				routes = append(routes, url(address))
			}
		}
		args = append(args, "--cluster_name", stream, "--cluster", url(n.Address()), "--routes", strings.Join(routes, ","))
	}
	var err error
	if config := a.config(n); len(config) > 0 {
		path := filepath.Join(n.Dir, "nats.conf")
		err, args = os.WriteFile(path, config, 0o600), append(args, "--config", path)
	}
	cmd := exec.Command(a.options.Program, args...)
	cmd.Err = errors.Join(cmd.Err, err)
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + n.Dir, "TMPDIR=" + n.Dir}
	return cmd
}

func name(node int) string { return fmt.Sprintf("node%d", node) }

func url(address string) string { return "nats://" + net.JoinHostPort(address, clusterPort) }

// streamInfo is the answer to a question about the stream.
type streamInfo struct {
	Error   *apiError `json:"error"`
	Cluster struct {
		Leader   string `json:"leader"`
		Replicas []struct {
			Name    string `json:"name"`
			Current bool   `json:"current"`
		} `json:"replicas"`
	} `json:"cluster"`
}

type apiError struct {
	Code        int    `json:"code"`
	Description string `json:"description"`
}

func (e *apiError) Error() string { return e.Description }

// Ready implements cluster.System. The first node that finds a leader creates the stream. A node is ready when it has all of it.
func (a *Adapter) Ready(ctx context.Context, n cluster.NodeConfig) error {
	settings := map[string]any{
		"name": stream, "subjects": []string{stream + ".>"}, "num_replicas": min(len(n.Addresses), maxReplicas), "storage": "file",
		"retention": "limits", "discard": "old", "max_msgs_per_subject": 1, "allow_direct": true,
	}
	if len(n.Addresses) > maxReplicas {
		settings["placement"] = map[string]any{"tags": []string{replicaTag}}
	}
	return cluster.Await(ctx, readyInterval, func(ctx context.Context) error {
		info, err := askAboutStream(ctx, n, "CREATE", settings)
		if err == nil {
			info, err = askAboutStream(ctx, n, "INFO", nil)
		}
		switch {
		case err != nil:
			return fmt.Errorf("create the stream: %w", err)
		case !isCurrent(info, n):
			return errors.New("the node does not have the whole stream yet")
		}
		return nil
	})
}

// maxReplicas is the limit of JetStream.
const maxReplicas = 5

func isCurrent(info streamInfo, n cluster.NodeConfig) bool {
	if len(n.Addresses) == 1 || info.Cluster.Leader == name(n.Index) {
		return true
	}
	hasOthers := false
	for _, r := range info.Cluster.Replicas {
		if r.Name == name(n.Index) {
			return r.Current
		}
		hasOthers = hasOthers || r.Current
	}
	return hasOthers && len(info.Cluster.Replicas)+1 < len(n.Addresses) // the stream is only on other nodes
}

func askAboutStream(ctx context.Context, n cluster.NodeConfig, action string, question any) (info streamInfo, err error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	var payload []byte
	if question != nil {
		if payload, err = json.Marshal(question); err != nil {
			return info, err
		}
	}
	conn, err := dial(ctx, client(n))
	if err != nil {
		return info, err
	}
	defer conn.Close()
	defer conn.closeAfter(ctx)()
	answer, err := conn.ask("$JS.API.STREAM."+action+"."+stream, payload)
	switch {
	case err != nil:
		return info, err
	case answer.status != 0:
		return info, fmt.Errorf("status %d: no node answers", answer.status)
	}
	if err := json.Unmarshal(answer.payload, &info); err != nil {
		return info, err
	}
	if info.Error != nil {
		return info, info.Error
	}
	return info, nil
}

func client(n cluster.NodeConfig) string { return net.JoinHostPort(n.Address(), clientPort) }

// Leader implements cluster.System. Every node accepts writes and passes them on, but a fault should hit the leader.
func (a *Adapter) Leader(ctx context.Context, nodes []cluster.NodeConfig) (int, error) {
	var errs []error
	ask := func(ctx context.Context, n cluster.NodeConfig) (streamInfo, error) {
		return askAboutStream(ctx, n, "INFO", nil)
	}
	for info, err := range joined.Hedged(ctx, nodes, hedgeDelay, ask) {
		leader := slices.IndexFunc(nodes, func(other cluster.NodeConfig) bool { return name(other.Index) == info.Cluster.Leader })
		if err == nil && (leader >= 0 || len(nodes) == 1) {
			return max(0, leader), nil
		}
		errs = append(errs, err)
	}
	return cluster.AnyNode, fmt.Errorf("find the leader of the stream: %w", errors.Join(append(errs, errors.New("no node names it"))...))
}
