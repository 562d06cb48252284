package live

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"path/filepath"
	"strconv"

	"chaosctl/cluster"
	"chaosctl/cluster/labs/sandboxlab"
	"chaosctl/metrics/history"
	"chaosctl/runner/tools/up/api"
)

func (d *deployment) describe(ctx context.Context) api.Cluster {
	var c api.Cluster
	for i := range d.configs {
		c.Nodes = append(c.Nodes, d.describeNode(i))
	}
	if primary, err := d.askPrimary(ctx); err == nil {
		c.Primary = &primary
	}
	return c
}

func (d *deployment) describeNode(i int) api.Node {
	node := api.Node{
		Node: i, Role: d.Catalog.roles.Of(i).Name, Running: d.keeper.node(i).Running(), Log: filepath.Join(d.dir, history.NodeName(i)+".log"),
	}
	node.Host, node.Port = d.endpoint(i, d.addressForTests(i))
	if node.Port != 0 {
		node.Address = net.JoinHostPort(node.Host, strconv.Itoa(node.Port))
		node.Loopback = node.Address
	}
	if node.Port != 0 && d.Loopback != nil {
		node.Loopback = d.Loopback[i]
	}
	return node
}

// addressForTests returns where the tests reach a node, in the form of cluster.NodeConfig.Addresses.
func (d *deployment) addressForTests(node int) string {
	own := d.configs[node].Address()
	if _, port := d.endpoint(node, own); d.IsOutside && port != 0 {
		return d.Loopback[node]
	}
	if host, ok := d.Blueprint.Lab.(sandboxlab.CallerHost); ok {
		return host.AddressForCaller(node)
	}
	return own
}

// endpoint splits an address of a node. It adds the node's usual port unless the lab has chosen one.
func (d *deployment) endpoint(node int, address string) (host string, port int) {
	if chosen, err := netip.ParseAddrPort(address); err == nil {
		return chosen.Addr().String(), int(chosen.Port())
	}
	switch service := d.Catalog.Service; {
	case service.Port != nil:
		port = service.Port(node)
	case service.Binding != nil:
		binding, _ := service.Binding(node) // an error concerns only the plain lab
		port = binding.Port
	}
	return address, port
}

// Addresses returns the host and the main port of each node of the running cluster, in the network of the lab.
func (s *Session) Addresses() (all []string) {
	d := s.newest.Load()
	for i, n := range d.configs {
		host, port := d.endpoint(i, n.Address())
		all = append(all, net.JoinHostPort(host, strconv.Itoa(port)))
	}
	return all
}

// Variables returns those that the description of the running cluster has for the tests.
func (s *Session) Variables(nodes api.Cluster) ([]string, error) {
	provider, ok := s.Server().(cluster.SuiteProvider)
	if !ok {
		return nil, nil
	}
	d := s.newest.Load()
	primary := d.configs[*cmp.Or(nodes.Primary, new(0))]
	primary.Addresses = nil
	for node := range d.configs {
		primary.Addresses = append(primary.Addresses, d.addressForTests(node))
	}
	return provider.SuiteVariables(primary)
}
