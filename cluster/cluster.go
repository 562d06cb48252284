package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"

	"chaosctl/internal/files/nodelog"
	"chaosctl/internal/stdlib/joined"
	"chaosctl/metrics/history"
)

// Options are the optional settings of a cluster.
type Options struct {
	LogDir string // for the output of the nodes, in files nodeN.log; "" writes none
}

// Cluster is a set of nodes of one system. It is safe for concurrent use.
type Cluster struct {
	nodes []*Node
	units []*Node // the nodes, and then the jobs
	gate  launchGate

	isClosed  atomic.Bool
	closePlan func(context.Context) error // may be nil
}

// New returns a cluster whose nodes are not started. It creates LogDir; the caller removes it and
// the data directories.
func New(system Server, runtime Runtime, configs []NodeConfig, options Options) (*Cluster, error) {
	if len(configs) == 0 {
		return nil, errors.New("create a cluster: it needs at least one node")
	}
	if options.LogDir != "" {
		if err := os.MkdirAll(options.LogDir, 0o755); err != nil {
			return nil, fmt.Errorf("create a cluster: create the log directory: %w", err)
		}
	}
	c := &Cluster{}
	if err := c.build(system, runtime, slices.Clone(configs), options); err != nil {
		return nil, errors.Join(fmt.Errorf("create a cluster: %w", err), c.Close(context.Background()))
	}
	return c, nil
}

func (c *Cluster) build(system Server, runtime Runtime, configs []NodeConfig, options Options) (err error) {
	for i, config := range configs {
		if config.Index != i {
			return fmt.Errorf("node %d: its index is %d, not its position", i, config.Index)
		}
		if configs[i].Dir, err = filepath.Abs(config.Dir); err != nil { // the node changes its working directory
			return fmt.Errorf("node %d: %w", i, err)
		}
	}
	plan, err := planOf(system, configs)
	if err != nil {
		return err
	}
	c.closePlan = plan.Close
	for i, unit := range plan.Units {
		n := &Node{system: system, runtime: runtime, cluster: c, unit: unit, started: make(chan struct{})}
		n.supervisor = &supervisor{node: n, policy: unit.Policy}
		name := history.NodeName(i)
		if unit.Job == nil {
			n.config = configs[i]
		} else {
			name = "job-" + unit.Job.Name
			n.config = NodeConfig{Index: i, Dir: unit.Job.Dir}
			n.job = &job{Job: *unit.Job, node: n}
			n.system = n.job
		}
		if n.log, err = options.openLog(name); err != nil {
			return fmt.Errorf("node %d: %w", i, err)
		}
		c.units = append(c.units, n)
	}
	c.nodes = slices.Clip(c.units[:len(configs)])
	if owner, ok := runtime.(controlOwner); ok {
		for i, n := range c.nodes {
			owner.SetControls(i, n.controls())
		}
	}
	return nil
}

func (o Options) openLog(name string) (*nodelog.Log, error) {
	if o.LogDir == "" {
		return nodelog.Open("")
	}
	return nodelog.Open(filepath.Join(o.LogDir, name+".log"))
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
	return errors.Join(err, joined.Each(c.units, func(_ int, n *Node) error { return n.Kill(ctx) }))
}

// Close kills all nodes, which cannot be started again, and closes their logs. It can be called
// again.
func (c *Cluster) Close(ctx context.Context) error {
	err := joined.Each(c.units, func(_ int, n *Node) error { return n.close(ctx) })
	if c.closePlan != nil && !c.isClosed.Swap(true) { // the next cluster may use the same folders
		err = errors.Join(err, c.closePlan(ctx))
	}
	return err
}
