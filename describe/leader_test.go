package describe_test

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"chaosctl/cluster"
)

func TestNamesOfTheLeader(t *testing.T) {
	t.Parallel()
	for answer, want := range map[string]string{
		"true":                 "0 <nil>",
		"node2\n":              "2 <nil>",
		`"node1"`:              "1 <nil>",
		"http://leader.test:1": `node 0 answers "http://leader.test:1"`,
		`"127.0.0.2:8300"`:     "1 <nil>",
		"node2:8300":           "2 <nil>",
		"127.0.0.1:8300":       `node 0 answers "127.0.0.1:8300"`, // two nodes have that host
		"":                     `node 0 answers ""`,
	} {
		address := serve(t, func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, answer) })
		service, _ := open(t, "node: {command: x}\nwrite: {request: PUT /}\nread_all: {request: GET /}\nleader: {request: GET /}", address)
		addresses := []string{address, "127.0.0.2:1", "127.0.0.1:1"}
		nodes := make([]cluster.NodeConfig, len(addresses))
		for i := range nodes {
			nodes[i] = cluster.NodeConfig{Index: i, Addresses: addresses}
		}
		if leader, err := service.Leader(t.Context(), nodes); !strings.Contains(fmt.Sprint(leader, " ", err), want) {
			t.Errorf("%q: node %d, error %v; want %s", answer, leader, err, want)
		}
	}
}
