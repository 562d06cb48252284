package sandboxlab

import (
	"context"
	"errors"
	"net/netip"
	"os/exec"
	"path/filepath"
	"slices"

	"chaosctl/cluster"
	"chaosctl/cluster/hook/confine"
	"chaosctl/cluster/process/container"
	"chaosctl/cluster/sandbox"
	"chaosctl/internal/network/portguard"
)

// sharedTmp is the value of the key tmp that shares the /tmp of the host.
const sharedTmp = "host"

// Confine returns the confinement of a new cluster, and gives it to the server. The options need only the fields about the network.
func Confine(server cluster.Server, configs []cluster.NodeConfig, o confine.Options) (*confine.Cluster, error) {
	if len(configs) == 0 {
		return nil, errors.New("create a cluster: it needs at least one node")
	}
	facts := cluster.FactsOf(server)
	o.Allowed = facts.Allowed
	o.WatchesSQLite = facts.IsApplication
	if facts.Tmp == sharedTmp {
		o.Allowed = append(slices.Clip(o.Allowed), "/tmp")
	}
	var err error
	if o.Dir, err = filepath.Abs(filepath.Dir(configs[0].Dir)); err != nil {
		return nil, err
	}
	if facts.IsDescribed {
		if o.Folder, err = filepath.Abs(facts.Folder); err != nil {
			return nil, err
		}
	}
	c, err := confine.NewCluster(o)
	if err != nil {
		return nil, &portguard.ConflictError{Reason: err.Error()}
	}
	if confinable, ok := server.(cluster.Confinable); ok {
		confinable.ConfineTo(c)
	}
	return c, nil
}

// isOwnAddress recognizes the addresses of the sandbox, and the ports of the roles on localhost.
func isOwnAddress(server cluster.Server, nodes int) func(netip.AddrPort) bool {
	var ports []cluster.SuitePort
	if provider, ok := server.(cluster.SuiteProvider); ok {
		ports = provider.SuitePorts(nodes)
	}
	return func(to netip.AddrPort) bool {
		isLocalhost := to.Addr() == netip.IPv6Loopback() || to.Addr() == netip.AddrFrom4([4]byte{127, 0, 0, 1})
		isOfRole := isLocalhost && slices.ContainsFunc(ports, func(p cluster.SuitePort) bool { return p.Local == int(to.Port()) })
		return isOfRole || sandbox.IsInside(to.Addr())
	}
}

// confinedMachine starts processes within a confinement.
type confinedMachine struct {
	*sandbox.Network
	confinement *confine.Cluster
}

func (m confinedMachine) Start(ctx context.Context, node int, cmd *exec.Cmd) error {
	if container.IsTask(cmd) { // it builds its own mounts from those of the host
		return m.Network.Start(ctx, node, cmd)
	}
	return m.confinement.Run(ctx, cmd, func() error { return m.StartHere(node, cmd) })
}
