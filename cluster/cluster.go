package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"chaosctl/internal/sys/joined"
	"chaosctl/internal/sys/nodelog"
)

// Options are the optional settings of a cluster.
type Options struct {
	LogDir string // for the output of the nodes, in files nodeN.log; "" writes none
}

// Cluster is a set of nodes of one system. It is safe for concurrent use.
type Cluster struct {
	nodes []*Node
}

// New returns a cluster whose nodes are not started. It creates LogDir; the caller removes it and
// the data directories.
func New(system System, runtime Runtime, configs []NodeConfig, options Options) (*Cluster, error) {
	return NewFor(system, runtime, configs, options)
}

// NewFor is New for a server of any workload family.
func NewFor(system Server, runtime Runtime, configs []NodeConfig, options Options) (*Cluster, error) {
	if len(configs) == 0 {
		return nil, errors.New("create a cluster: it needs at least one node")
	}
	if options.LogDir != "" {
		if err := os.MkdirAll(options.LogDir, 0o755); err != nil {
			return nil, fmt.Errorf("create a cluster: create the log directory: %w", err)
		}
	}
	c := &Cluster{}
	for i, config := range configs {
		n, err := newNode(system, runtime, i, config, options)
		if err != nil {
			return nil, errors.Join(fmt.Errorf("create a cluster: node %d: %w", i, err), c.Close(context.Background()))
		}
		n.cluster, c.nodes = c, append(c.nodes, n)
	}
	return c, nil
}

func newNode(system Server, runtime Runtime, position int, config NodeConfig, options Options) (*Node, error) {
	if config.Index != position {
		return nil, fmt.Errorf("its index is %d, not its position", config.Index)
	}
	dir, err := filepath.Abs(config.Dir) // the node changes its working directory
	if err != nil {
		return nil, err
	}
	config.Dir = dir
	path := ""
	if options.LogDir != "" {
		path = filepath.Join(options.LogDir, fmt.Sprintf("node%d.log", position))
	}
	log, err := nodelog.Open(path)
	if err != nil {
		return nil, err
	}
	return &Node{config: config, system: system, runtime: runtime, log: log}, nil
}

// Nodes returns the nodes by index.
func (c *Cluster) Nodes() []*Node { return c.nodes }

// Start starts all nodes at once, or in the order of a Dependent, and returns when all are ready. If one fails, it kills the others
// and returns the first error. If a node runs already, it returns ErrRunning and changes nothing.
func (c *Cluster) Start(ctx context.Context) error {
	for _, n := range c.nodes {
		if n.Running() {
			return fmt.Errorf("start the cluster: %s: %w", n.config.Label(), ErrRunning)
		}
	}
	err := c.startInOrder(ctx)
	if err == nil {
		return nil
	}
	ctx = context.WithoutCancel(ctx)
	return errors.Join(err, joined.Each(c.nodes, func(_ int, n *Node) error { return n.Kill(ctx) }))
}

// Close kills all nodes, which cannot be started again, and closes their logs. It can be called
// again.
func (c *Cluster) Close(ctx context.Context) error {
	return joined.Each(c.nodes, func(_ int, n *Node) error { return n.close(ctx) })
}
