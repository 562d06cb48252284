package describe_test

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"chaosctl/cluster"
	"chaosctl/cluster/system"
	"chaosctl/describe"
)

const maintained = "node: {command: x}\nwrite: {request: PUT /}\nread_all: {request: GET /}\n"

func TestMistakesInMaintenance(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"actions: {Bad: POST /}":                "line 4, column 11: actions.Bad: invalid name",
		"actions: {kill: POST /}":               "line 4, column 11: actions.kill: a fault has this name",
		"actions: {a: }":                        "actions.a: it has no value",
		"actions: {a: 'x {{.Nope}}'}":           "unknown variable .Nope",
		"join: POST /":                          "line 4, column 1: join: leave is missing",
		"join: x\nleave: x {{.Member.Nam}}":     "did you mean .Name?",
		"delete: {request: GET /, version: .v}": "delete.version: only write",
		"read: {request: GET /, version: '.['}": "is no jq program",
	} {
		d, err := describe.Parse(maintained+text, ".")
		if err == nil {
			_, err = d.FaultKinds([]string{"kill"})
		}
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %s", text, err, want)
		}
	}
}

func TestRequestsOfMaintenance(t *testing.T) {
	t.Parallel()
	const text = maintained + "actions:\n  compact: POST /compact/{{.Name}}\nleave: DELETE /{{.Member.Name}}\njoin: PUT /{{.Member.Address}}"
	requests := make(chan string, 3)
	server, node := open(t, text, serve(t, func(_ http.ResponseWriter, r *http.Request) { requests <- r.Method + r.URL.Path }))
	d, _ := describe.Parse(text, ".")
	_, validate := openSchema(t)
	members, change := server.(cluster.Membership), cluster.MemberChange{Via: node, Member: cluster.NodeConfig{Index: 2, Addresses: node.Addresses}}
	err := d.Kind().Actions[0].Run(t.Context(), system.ActionTarget{Server: server, Node: node})
	if err := errors.Join(err, members.Leave(t.Context(), change), members.Join(t.Context(), change), validate(text)); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"POST/compact/node0", "DELETE/node2", "PUT/10.0.0.3:80"} {
		if got := <-requests; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestVersions(t *testing.T) {
	t.Parallel()
	const text = "node: {command: x}\nwrite: {request: PUT /, version: .v}\nread: {request: GET /, version: .v}\nread_all: {request: GET /, version: .v}"
	for version, want := range map[string]int64{`"7"`: 7, "9007199254740993": 9007199254740993, "null": 0, "1.5": 0, "-1": 0} {
		server, node := open(t, text, serve(t, func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, `{"key":"s.k","value":"x","v":%s}`, version)
		}))
		if r := server.Write(t.Context(), node, cluster.Write{}); r.Outcome != cluster.Acknowledged || r.Version != want {
			t.Errorf("write with %s: %+v", version, r)
		}
		if row, _, err := server.(cluster.RowReader).Read(t.Context(), node, "s.k"); (err != nil) != (want == 0) || row.Version != want {
			t.Errorf("read with %s: %+v, %v", version, row, err)
		}
		if all, err := server.ReadAll(t.Context(), node, "s"); (err != nil) != (want == 0) || err == nil && all.Rows[0].Version != want {
			t.Errorf("list with %s: %+v, %v", version, all, err)
		}
	}
}
