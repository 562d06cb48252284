package cycle

import (
	"context"
	"net"
	"slices"

	"chaosctl/cluster"
	"chaosctl/cluster/feed"
	"chaosctl/cluster/sqlstate"
	"chaosctl/internal/network/portguard"
	"chaosctl/runner/load/application"
)

// describedApplication is an adapter whose operations may change a store.
type describedApplication interface {
	application.Server
	sqlstate.Provider
	AllSQLServers(nodes []cluster.NodeConfig) []sqlstate.Server
	Stores(nodes []cluster.NodeConfig) []feed.Server
	AllOrNothing() (isCompared, isGuaranteed bool, except []string)
}

// dialed lets chaosctl reach some servers in its lab.
func (s scope) dialed(servers []sqlstate.Server) []sqlstate.Server {
	for i := range servers {
		servers[i].Dial = s.dial
	}
	return servers
}

func (s scope) dial(ctx context.Context, _, address string) (net.Conn, error) {
	return portguard.Dial(portguard.With(ctx, s.plan.Lab), &net.Dialer{}, address)
}

// workerNodes returns the nodes that may do work after a response.
func (s scope) workerNodes(databases []sqlstate.Server) (nodes []int) {
	for node := range s.plan.Settings.Nodes {
		role := s.plan.System.Roles.Of(node)
		if !role.Serves && role.IsTested() && !isDatabase(databases, node) {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

func isDatabase(databases []sqlstate.Server, node int) bool {
	return slices.ContainsFunc(databases, func(s sqlstate.Server) bool { return s.Node == node })
}
