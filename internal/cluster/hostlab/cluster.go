package hostlab

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sync/errgroup"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/internal/cluster/agent"
	"chaosctl/internal/sys/nodelog"
)

// hostCluster implements lab.Cluster.
type hostCluster struct{ nodes []*node }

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
	nodes := make([]*node, len(configs))
	err := each(configs, func(i int, config cluster.NodeConfig) (err error) {
		nodes[i], err = l.newNode(ctx, server, config, name, logDir)
		return err
	})
	c := hostCluster{slices.DeleteFunc(nodes, func(n *node) bool { return n == nil })}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("create a cluster: %w", err), c.Close(ctx))
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.nodes = c.nodes
	return c, nil
}

func (l *hostLab) newNode(ctx context.Context, server cluster.Server, config cluster.NodeConfig, clusterName, logDir string) (*node, error) {
	dir, err := filepath.Abs(config.Dir)
	if err != nil {
		return nil, err
	}
	config.Dir, config.Remote = dir, true
	n := &node{place: l.places[config.Index], lab: l, server: server, config: config, remoteDir: filepath.Join(clusterName, filepath.Base(dir))}
	spec := agent.NodeSpec{Index: config.Index, Dir: n.remoteDir, Addresses: make([]netip.Addr, len(config.Addresses))}
	for i := range spec.Addresses {
		spec.Addresses[i] = l.places[i].address
	}
	logFile := ""
	if logDir != "" {
		logFile = filepath.Join(logDir, fmt.Sprintf("node%d.log", config.Index))
	}
	if err := os.MkdirAll(cmp.Or(logDir, dir), 0o755); err != nil {
		return nil, err
	}
	if n.log, err = nodelog.Open(logFile); err != nil {
		return nil, err
	}
	if n.remote, err = n.NewNode(ctx, spec); err != nil {
		_ = n.log.Close() // it is empty
		return nil, err
	}
	return n, nil
}

func (l *hostLab) currentNodes() []*node {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.nodes
}

func (c hostCluster) Nodes() []lab.Node {
	nodes := make([]lab.Node, len(c.nodes))
	for i, n := range c.nodes {
		nodes[i] = n
	}
	return nodes
}

func (c hostCluster) Start(ctx context.Context) error {
	if i := slices.IndexFunc(c.nodes, (*node).Running); i >= 0 {
		return fmt.Errorf("start the cluster: node %d: %w", i, cluster.ErrRunning)
	}
	isNew := c.nodes[0].newest() == nil
	group, limited := errgroup.WithContext(ctx)
	for _, n := range c.nodes {
		group.Go(func() error { return n.Start(limited) })
	}
	err := group.Wait()
	for _, n := range c.nodes {
		if p, ok := n.server.(cluster.Provisioner); ok && isNew && err == nil {
			if err = p.Setup(ctx, n.config, n.provision); err != nil {
				err = fmt.Errorf("set up the cluster: %w", err)
			}
		}
	}
	if err == nil {
		return nil
	}
	return errors.Join(err, ignoreLoss(each(c.nodes, func(_ int, n *node) error { return n.Kill(context.WithoutCancel(ctx)) })))
}

func (c hostCluster) Close(ctx context.Context) error {
	return each(c.nodes, func(_ int, n *node) error { return n.close(ctx) })
}
