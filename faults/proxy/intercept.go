package proxy

import (
	"context"
	"net"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/internal/network/keyring"
)

// transparentNetwork can intercept connections without accepting those that their server would not accept.
type transparentNetwork interface{ Transparent() lab.Network }

type key struct{ ports string }

// Of returns the proxy of a cluster for some ports. The first call must precede the start of the nodes.
func Of(ctx context.Context, s fault.Setup, ports fault.PortSet) (*Proxy, error) {
	return fault.Once(s, key{ports.String()}, func() (*Proxy, error) { return intercept(ctx, s, ports) })
}

func intercept(ctx context.Context, s fault.Setup, ports fault.PortSet) (*Proxy, error) {
	network, err := ports.Filter(s.Network)
	if err != nil {
		return nil, err
	}
	if n, ok := network.(transparentNetwork); ok {
		network = n.Transparent()
	}
	p := &Proxy{}
	if provider, ok := s.Network.(keyring.Provider); ok {
		p.Keyring = provider.Keyring()
	}
	p.bypassed, _ = network.(Bypassed)
	s.Cleanup(func(context.Context) error {
		p.Close()
		return nil
	})
	for node := range s.Nodes {
		stop, err := network.Intercept(ctx, node, func(conn *net.TCPConn, to int, dial func(context.Context) (*net.TCPConn, error)) {
			p.Relay(conn, Link{From: node, To: to}, dial)
		})
		if err != nil {
			return nil, err
		}
		s.Cleanup(stop)
	}
	return p, nil
}
