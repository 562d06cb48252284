package sandboxlab

import (
	"context"
	"os/exec"

	"chaosctl/cluster"
	"chaosctl/cluster/process/container"
	"chaosctl/internal/network/keyring"
)

// WithKeyring returns the machine for a new cluster. Its commands trust the keyring if there are different roles, or a caller.
// Nodes that can replace each other keep their TLS, because they often identify each other by their certificates.
func WithKeyring(m Machine, k *keyring.Keyring, server cluster.Server, configs []cluster.NodeConfig, hasCaller bool) Machine {
	if k == nil {
		return m
	}
	facts := cluster.FactsOf(server)
	if len(configs) == 0 || !hasCaller && !configs[0].Roles.AreDifferent() && len(facts.StandIns) == 0 {
		k.Begin(func(int, int) keyring.Mode { return keyring.Never }, nil)
		return m
	}
	roles := configs[0].Roles
	folders := map[int][]string{}
	for _, n := range configs {
		folders[n.Index] = []string{n.Dir}
	}
	k.Begin(func(from, to int) keyring.Mode {
		decrypts, isStated := facts.Decrypts[to]
		areNodes := from < len(configs) && to < len(configs)
		switch {
		case isStated && !decrypts, areNodes && roles.Of(from).CanReplace(roles.Of(to)):
			return keyring.Never
		case isStated:
			return keyring.Always
		}
		return keyring.IfSafe
	}, folders)
	return trustingMachine{m, k}
}

type trustingMachine struct {
	Machine
	keyring *keyring.Keyring
}

func (m trustingMachine) Start(ctx context.Context, node int, cmd *exec.Cmd) error {
	if !container.Trust(cmd, m.keyring.Authority()) { // a container has its own files and variables
		if err := m.keyring.Prepare(node, cmd); err != nil {
			return err
		}
	}
	return m.Machine.Start(ctx, node, cmd)
}

// Keyring implements keyring.Provider.
func (n network) Keyring() *keyring.Keyring { return n.keyring }
