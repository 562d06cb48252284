package live

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/cluster/process/lifecycle"
	"chaosctl/cluster/sqlstate"
	"chaosctl/faults/fault"
	"chaosctl/internal/files/filetree"
	"chaosctl/internal/stdlib/joined"
	"chaosctl/metrics/history"
	"chaosctl/runner/leases"
)

// saveGrace is how long a node may take for a clean stop. One that is killed instead must recover after each restore.
const saveGrace = 20 * time.Second

// Save keeps a copy of the files of all nodes for Restore. It stops them for that, and starts them again. No fault may be active.
func (s *Session) Save(ctx context.Context) error {
	d, err := s.deployment()
	if err != nil {
		return err
	}
	return d.whileDown(ctx, syscall.SIGTERM, func(dir, saved string) error {
		return errors.Join(os.MkdirAll(saved, 0o700), filetree.Copy(ctx, dir, saved))
	})
}

// Restore restarts all nodes on the files that Save has kept.
func (s *Session) Restore(ctx context.Context) error {
	d, err := s.deployment()
	if err != nil {
		return err
	}
	return d.whileDown(ctx, syscall.SIGKILL, func(dir, saved string) error { return filetree.Revert(ctx, saved, dir) })
}

// whileDown ends all nodes with a signal, and calls a function with the folder of each and that of its copy.
func (d *deployment) whileDown(ctx context.Context, signal syscall.Signal, handle func(dir, saved string) error) error {
	k := d.keeper
	k.mu.Lock()
	defer k.mu.Unlock()
	nodes := d.harness.Cluster.Nodes()
	var all []int
	for i := range nodes {
		all = append(all, i)
	}
	for _, group := range slices.Backward(leases.StartOrder(k.server, nodes, all)) { // a database waits for its clients
		if err := joined.Each(group, func(_, node int) error { return end(ctx, nodes[node], signal) }); err != nil {
			return err
		}
	}
	err := joined.Each(all, func(_, node int) error {
		return handle(d.configs[node].Dir, filepath.Join(d.dir, "saved", history.NodeName(node)))
	})
	if err != nil {
		return err
	}
	return k.start(ctx, all)
}

func end(ctx context.Context, n lab.Node, signal syscall.Signal) error {
	if supervisor := lifecycle.ControlsOf(n).Supervisor; supervisor != nil {
		supervisor.Disable()
	}
	if signal != syscall.SIGKILL && n.Running() {
		_, _ = fault.Node{Process: n.Process()}.Shutdown(ctx, signal, saveGrace) // the kill makes up for a failure
	}
	return n.Kill(ctx)
}

// SQLServers returns the databases of the running cluster, with their addresses for the tests.
func (s *Session) SQLServers() []sqlstate.Server {
	provider, ok := s.Server().(sqlstate.Provider)
	if !ok {
		return nil
	}
	d := s.newest.Load()
	servers := provider.SQLServers(d.configs)
	for i, server := range servers {
		servers[i].Address = d.describeNode(server.Node).Address
	}
	return servers
}

// UsualPort returns the port that the description gives to a node, even if the lab has chosen another one. It is 0 without any.
func (s *Session) UsualPort(node int) int {
	_, port := s.newest.Load().endpoint(node, "")
	return port
}
