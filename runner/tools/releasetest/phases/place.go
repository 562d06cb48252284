package phases

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/labs/hostlab"
	"chaosctl/cluster/labs/sandboxlab"
	"chaosctl/cluster/sandbox"
	"chaosctl/cluster/systems/aimemory"
	"chaosctl/runner/cycle"
)

// isOnHosts reports whether the phase runs its nodes on other hosts. A migration has no nodes.
func (t Task) isOnHosts() bool { return t.Hosts != nil && t.Phase != MigrationPhase }

// withCluster calls a function with a cluster whose nodes are not started. It returns an error if a host was lost meanwhile, because
// the findings then say nothing about the server.
func (t Task) withCluster(ctx context.Context, s cycle.Settings, use func(cluster.System, lab.Cluster)) (err error) {
	dir := workDir
	if t.isOnHosts() {
		if dir, err = os.MkdirTemp("", "chaosctl-phase"); err != nil {
			return err
		}
		defer os.RemoveAll(dir)
	}
	place, err := t.openLab(ctx, s.Nodes)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, place.Close()) }()
	system := aimemory.New(aimemory.Options{Binary: t.Binary})
	defer system.CloseIdle()
	nodes, err := place.NewCluster(system, cycle.NodeConfigs(place, s, dir), t.LogDir)
	if err != nil {
		return err
	}
	use(system, nodes)
	err = nodes.Close(context.WithoutCancel(ctx))
	if remote, ok := place.(lab.Remote); ok && remote.Err() != nil {
		return remote.Err()
	}
	return err
}

func (t Task) openLab(ctx context.Context, nodes int) (lab.Lab, error) {
	if !t.isOnHosts() {
		network, err := sandbox.Build(nodes)
		if err != nil {
			return nil, err
		}
		return sandboxlab.New(network), nil
	}
	o := *t.Hosts
	if t.Phase == FunctionalPhase { // node b runs on the second host, and so on
		i := max(0, slices.Index([]string{nodeLabel(0), nodeLabel(1), nodeLabel(2)}, t.Node)) % len(o.Hosts)
		o.Hosts = o.Hosts[i : i+1]
	}
	o.Port = aimemory.Kind().Port
	kind, err := hostlab.Kind(o)
	if err != nil {
		return nil, err
	}
	return kind.Open(ctx, nodes)
}

func start(ctx context.Context, nodes lab.Cluster) error {
	ctx, cancel := context.WithTimeoutCause(ctx, readyTimeout, fmt.Errorf("not ready within %v", readyTimeout))
	defer cancel()
	return nodes.Start(ctx)
}
