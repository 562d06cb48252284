package cycle

import (
	"context"
	"fmt"
	"os/exec"

	"chaosctl/cluster"
	"chaosctl/cluster/sandbox"
	"chaosctl/faults"
	"chaosctl/internal/cluster/sandboxlab"
)

// Preparation sets up a cluster for faults before its nodes start.
type Preparation struct {
	network *sandbox.Network
	configs []cluster.NodeConfig
	runtime *sandboxlab.Runtime
	cleanup func(step func(context.Context) error)
	shared  faults.Shared
}

// NewPreparation starts the preparation of a cluster. The function cleanup adds a step that runs once all nodes have ended.
func NewPreparation(network *sandbox.Network, configs []cluster.NodeConfig, cleanup func(step func(context.Context) error)) *Preparation {
	return &Preparation{network: network, configs: configs, runtime: sandboxlab.NewRuntime(network, len(configs)), cleanup: cleanup}
}

// Runtime returns the runtime for the nodes.
func (p *Preparation) Runtime() cluster.Runtime { return p.runtime }

// Prepare sets up the cluster for a fault and returns the fault for this cluster.
func (p *Preparation) Prepare(ctx context.Context, f faults.Fault) (faults.Fault, error) {
	setup := faults.Setup{Network: sandboxlab.New(p.network).Network(), Cleanup: p.cleanup, Shared: &p.shared}
	for i, config := range p.configs {
		setup.Nodes = append(setup.Nodes, faults.NodeSetup{
			Dir:         config.Dir,
			WrapCommand: func(change func(*exec.Cmd) error) { p.runtime.WrapCommand(i, change) },
		})
	}
	prepared, err := f.Prepare(ctx, setup)
	if err != nil {
		return faults.Fault{}, fmt.Errorf("prepare %v: %w", f, err)
	}
	return prepared, nil
}

// NewTarget shows a cluster in a sandbox to a fault. The caller adds the requests, the clock and
// the random stream.
func NewTarget(nodes *cluster.Cluster, network *sandbox.Network) faults.Target {
	target := faults.Target{Network: sandboxlab.New(network).Network()}
	for _, n := range nodes.Nodes() {
		target.Nodes = append(target.Nodes, sandboxlab.Process{Process: n.Process()})
		target.Dirs = append(target.Dirs, n.Config().Dir)
		target.Quorum = n.Config().Quorum
	}
	return target
}
