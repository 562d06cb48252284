package up

import (
	"context"
	"net"
	"net/netip"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/labs/sandboxlab"
	"chaosctl/runner/tools/up/api"
)

func loopback() netip.Addr { return netip.AddrFrom4([4]byte{127, 0, 0, 1}) }

// openLocalhost does nothing on the network of the host, whose ports belong to other programs. The guard leads to the nodes there.
func (h *host) openLocalhost(ctx context.Context, l lab.Lab, server cluster.Server, nodes []api.Node) error {
	opener, ok := l.(sandboxlab.LocalhostOpener)
	if !ok || h.Serves {
		return nil
	}
	return opener.OpenLocalhost(ctx, len(nodes), localPortsOf(server, nodes), func(client, opened *net.TCPConn) func() {
		return h.callers.Forward(opened, h.callers.Identify(client))
	})
}

// localPortsOf returns the ports that lead from the command's localhost to the nodes.
func localPortsOf(server cluster.Server, nodes []api.Node) []cluster.SuitePort {
	return cluster.UnambiguousPorts(portsOf(server, nodes))
}

func portsOf(server cluster.Server, nodes []api.Node) (all []cluster.SuitePort) {
	if provider, ok := server.(cluster.SuiteProvider); ok {
		all = provider.SuitePorts(len(nodes))
	}
	for _, n := range nodes {
		if n.Port != 0 {
			all = append(all, cluster.SuitePort{Local: n.Port, Node: n.Node, Target: n.Port})
		}
	}
	return all
}
