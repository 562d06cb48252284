package sandboxlab

import (
	"context"
	"net"
	"slices"

	"chaosctl/cluster"
	"chaosctl/cluster/sandbox"
	"chaosctl/internal/stdlib/each"
)

// LocalhostOpener is a CallerHost in which the caller has its own localhost.
type LocalhostOpener interface {
	// OpenLocalhost leads some of its ports to the nodes, for as long as the lab is open.
	OpenLocalhost(ctx context.Context, caller int, ports []cluster.SuitePort, trace sandbox.Trace) error
}

// OpenLocalhost implements LocalhostOpener.
func (l sandboxLab) OpenLocalhost(ctx context.Context, at int, ports []cluster.SuitePort, trace sandbox.Trace) error {
	return l.network.OpenLocalhost(ctx, at, each.Map(ports, func(p cluster.SuitePort) sandbox.LocalPort {
		return sandbox.LocalPort{Local: p.Local, Node: p.Node, Target: p.Target, IsUDP: p.IsUDP}
	}), trace)
}

// openLocalhosts lets the clients and the nodes of a described service find its ports on localhost, as on a developer's machine.
func (l sandboxLab) openLocalhosts(server cluster.Server, nodes int) error {
	var ports []cluster.SuitePort
	if provider, ok := server.(cluster.SuiteProvider); ok {
		ports = cluster.UnambiguousPorts(provider.SuitePorts(nodes))
	}
	if err := l.OpenLocalhost(context.Background(), sandbox.Clients, ports, l.keyring.Forward); err != nil {
		return err
	}
	if cluster.FactsOf(server).IsCompose { // in Docker, localhost is the container
		ports = nil
	}
	for node := range nodes {
		ofOthers := slices.DeleteFunc(slices.Clone(ports), func(p cluster.SuitePort) bool { return p.Node == node })
		if err := l.OpenLocalhost(context.Background(), node, ofOthers, l.keyring.Forward); err != nil {
			return err
		}
	}
	return nil
}

// InterceptClients implements suite.Interceptor.
func (l sandboxLab) InterceptClients(
	ctx context.Context, nodes []int, handle func(*net.TCPConn, func(context.Context) (*net.TCPConn, error)),
) (stop func(context.Context) error, _ error) {
	return l.network.InterceptClients(ctx, nodes, handle)
}
