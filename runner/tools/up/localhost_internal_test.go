package up

import (
	"slices"
	"testing"

	"chaosctl/cluster"
	"chaosctl/runner/tools/up/api"
)

type described struct {
	cluster.Server
	cluster.SuiteProvider
	ports []cluster.SuitePort
}

func (d described) SuitePorts(int) []cluster.SuitePort { return d.ports }

func TestLocalPorts(t *testing.T) {
	own := func(node, port int) cluster.SuitePort {
		return cluster.SuitePort{Local: port, Node: node, Target: port}
	}
	published := func(node, local, target int) cluster.SuitePort {
		return cluster.SuitePort{Local: local, Node: node, Target: target, IsPublished: true}
	}
	application := []api.Node{
		{Node: 0, Role: "db", Port: 5432}, {Node: 1, Role: "web", Port: 8080}, {Node: 2, Role: "mock", Port: 8080}, {Node: 3, Role: "worker"},
	}
	replicas := []api.Node{{Node: 0, Role: "server", Port: 2379}, {Node: 1, Role: "server", Port: 2379}}
	for name, c := range map[string]struct {
		nodes  []api.Node
		server cluster.Server
		want   []cluster.SuitePort
	}{
		"two roles share a port": {application, nil, []cluster.SuitePort{own(0, 5432)}},
		"replicas":               {replicas, described{ports: []cluster.SuitePort{own(0, 2380), own(1, 2380)}}, nil},
		"one node":               {replicas[:1], described{ports: []cluster.SuitePort{own(0, 2380)}}, []cluster.SuitePort{own(0, 2380), own(0, 2379)}},
		"published ports win": {
			application,
			described{ports: []cluster.SuitePort{own(0, 5432), published(1, 5432, 8080), published(2, 8080, 8080)}},
			[]cluster.SuitePort{published(1, 5432, 8080), published(2, 8080, 8080)},
		},
	} {
		if got := localPortsOf(c.server, c.nodes); !slices.Equal(got, c.want) {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}
