// Package onecore is a lab in which servers written in Go use one processor each.
package onecore

import (
	"context"
	"os/exec"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
)

// Kind changes a lab that starts its nodes on this host.
func Kind(base lab.Kind) lab.Kind {
	k := base
	k.Name, k.Open = "one-core", func(ctx context.Context, nodes int) (lab.Lab, error) {
		opened, err := base.Open(ctx, nodes)
		return oneCore{opened}, err
	}
	return k
}

type oneCore struct{ lab.Lab }

func (l oneCore) NewCluster(server cluster.Server, configs []cluster.NodeConfig, logDir string) (lab.Cluster, error) {
	c, err := l.Lab.NewCluster(server, configs, logDir)
	if err != nil {
		return nil, err
	}
	for _, n := range c.Nodes() {
		n.WrapCommand(func(cmd *exec.Cmd) error {
			cmd.Env = append(cmd.Environ(), "GOMAXPROCS=1")
			return nil
		})
	}
	return c, nil
}
