package hostlab

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"

	"chaosctl/cluster"
	"chaosctl/cluster/hosts/agent"
	"chaosctl/cluster/lab"
	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/joined"
)

// hostCluster implements lab.Cluster.
type hostCluster struct {
	*cluster.Cluster
	nodes    []*node
	isClosed atomic.Bool
}

// NewCluster implements lab.Lab.
func (l *hostLab) NewCluster(server cluster.Server, configs []cluster.NodeConfig, logDir string) (lab.Cluster, error) {
	if len(configs) == 0 || len(configs) > len(l.places) {
		return nil, fmt.Errorf("create a cluster: the lab has room for 1 to %d nodes, not %d", len(l.places), len(configs))
	}
	ctx, cancel := context.WithTimeout(context.Background(), stepTimeout)
	defer cancel()
	l.mu.Lock()
	l.clusters++
	name := fmt.Sprint(l.clusters)
	l.mu.Unlock()
	configs = slices.Clone(configs)
	for i := range configs {
		configs[i].Remote = true
	}
	nodes := make(hostRuntime, len(configs))
	members, err := cluster.New(server, nodes, configs, cluster.Options{LogDir: logDir})
	if err != nil {
		return nil, err
	}
	err = joined.First(members.Nodes(), func(i int, member *cluster.Node) (err error) {
		nodes[i], err = l.newNode(ctx, member, name)
		return err
	})
	c := &hostCluster{Cluster: members, nodes: slices.DeleteFunc(nodes, func(n *node) bool { return n == nil })}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("create a cluster: %w", err), c.Close(ctx))
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.nodes = c.nodes
	return c, nil
}

func (l *hostLab) newNode(ctx context.Context, member *cluster.Node, clusterName string) (n *node, err error) {
	config := member.Config()
	n = &node{Node: member, place: l.places[config.Index], lab: l, config: config, remoteDir: filepath.Join(clusterName, filepath.Base(config.Dir))}
	spec := agent.NodeSpec{Index: config.Index, Dir: n.remoteDir, Addresses: make([]netip.Addr, len(config.Addresses))}
	for i := range spec.Addresses {
		spec.Addresses[i] = l.places[i].address
	}
	if n.remote, err = n.NewNode(ctx, spec); err != nil {
		return nil, err
	}
	return n, nil
}

func (l *hostLab) currentNodes() []*node {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.nodes
}

func (c *hostCluster) Nodes() []lab.Node {
	return each.Map(c.nodes, func(n *node) lab.Node { return n })
}

func (c *hostCluster) Close(ctx context.Context) error {
	if c.isClosed.Swap(true) {
		return nil
	}
	var measured sync.WaitGroup
	for _, n := range c.nodes {
		measured.Go(func() { n.measure(ctx) }) // to notice a full disk
	}
	measured.Wait()
	err := joined.Map(c.Cluster.Close(ctx), ignoreLoss)
	return errors.Join(err, joined.First(c.nodes, func(_ int, n *node) error { return ignoreLoss(n.remote.Remove(ctx)) }))
}

// hostRuntime is the cluster.Runtime through which package cluster runs nodes on their hosts.
type hostRuntime []*node

var _ cluster.RemoteRuntime = hostRuntime{}

func (r hostRuntime) Address(i int) string                     { return r[i].address.String() }
func (r hostRuntime) Newest(i int) cluster.OwnRun              { return r[i].newest.Load() }
func (r hostRuntime) Refresh(ctx context.Context, i int) error { return r[i].fetch(ctx, maxMirrored) }

func (r hostRuntime) Start(ctx context.Context, i int, cmd *exec.Cmd) error {
	return r[i].launch(ctx, cmd)
}

// Run runs a command of a cluster.Provisioner. Afterwards, the adapter sees what the command has written.
func (r hostRuntime) Run(ctx context.Context, i int, cmd *exec.Cmd) error {
	if err := r[i].Run(ctx, cmd); err != nil {
		return err
	}
	return r.Refresh(ctx, i)
}
