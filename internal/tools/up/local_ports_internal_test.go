package up

import (
	"slices"
	"testing"

	"chaosctl/cluster"
	"chaosctl/internal/sys/suite"
	"chaosctl/internal/tools/up/api"
)

type described struct {
	cluster.Server
	suite.Provider[cluster.NodeConfig]
	ports []suite.Port
}

func (d described) SuitePorts(int) []suite.Port { return d.ports }

func TestLocalPorts(t *testing.T) {
	own := func(node, port int) suite.Port { return suite.Port{Local: port, Node: node, Target: port} }
	published := func(node, local, target int) suite.Port {
		return suite.Port{Local: local, Node: node, Target: target, IsPublished: true}
	}
	application := []api.Node{
		{Node: 0, Role: "db", Port: 5432}, {Node: 1, Role: "web", Port: 8080}, {Node: 2, Role: "mock", Port: 8080}, {Node: 3, Role: "worker"},
	}
	replicas := []api.Node{{Node: 0, Role: "server", Port: 2379}, {Node: 1, Role: "server", Port: 2379}}
	for name, c := range map[string]struct {
		nodes  []api.Node
		server cluster.Server
		want   []suite.Port
	}{
		"two roles share a port": {application, nil, []suite.Port{own(0, 5432)}},
		"replicas":               {replicas, described{ports: []suite.Port{own(0, 2380), own(1, 2380)}}, nil},
		"one node":               {replicas[:1], described{ports: []suite.Port{own(0, 2380)}}, []suite.Port{own(0, 2380), own(0, 2379)}},
		"published ports win": {
			application,
			described{ports: []suite.Port{own(0, 5432), published(1, 5432, 8080), published(2, 8080, 8080)}},
			[]suite.Port{published(1, 5432, 8080), published(2, 8080, 8080)},
		},
	} {
		if got := localPortsOf(c.server, c.nodes); !slices.Equal(got, c.want) {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}
