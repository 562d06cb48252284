package describe_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"chaosctl/cluster"
	"chaosctl/describe"
	"chaosctl/metrics/history"
)

const withRoles = `roles:
  web:
    count: 2
    holds_data: false
    command: echo {{.Role}} {{.RoleNode}} {{.Peers}} {{.Roles.db}} {{.Roles.db.Name}} {{.Roles.db.Ports.admin}}
  db:
    serves: false
    port: 6379
    ports: {admin: 9000}
    command: echo {{.Node}} {{.Address}} {{.Roles.web.Hosts}}
write: {request: "PUT /{{.Key}}"}
read: {request: "GET /{{.Key}}"}
`

func TestRolesHaveTheirOwnCommands(t *testing.T) {
	t.Parallel()
	d, err := describe.Parse(withRoles, ".")
	if err != nil {
		t.Fatal(err)
	}
	if got, want := d.Kind().Roles, (history.Roles{{Name: "web", Count: 2, Serves: true}, {Name: "db", Count: 1, HoldsData: true}}); !slices.Equal(got, want) {
		t.Errorf("roles %v, want %v", got, want)
	}
	for node, want := range []string{"echo web 0 b:8080 c:6379 node2 9000", "echo web 1 a:8080 c:6379 node2 9000", "echo 2 c:6379 a,b"} {
		cmd := adapterOf(d, time.Second).Command(cluster.NodeConfig{Index: node, Addresses: []string{"a", "b", "c"}, Dir: t.TempDir()})
		if got := strings.Join(cmd.Args, " "); cmd.Err != nil || got != want {
			t.Errorf("node %d runs %q, %v, want %q", node, got, cmd.Err, want)
		}
	}
	if _, validate := openSchema(t); validate(withRoles) != nil {
		t.Errorf("the schema refuses roles: %v", validate(withRoles))
	}
}

func TestMistakesInRoles(t *testing.T) {
	t.Parallel()
	for _, test := range []struct{ old, new, want string }{
		{"  web:", "  primary:", "line 2, column 3: roles.primary: primary already selects nodes"},
		{"count: 2", "cuont: 2", `line 3, column 5: unknown key "cuont": did you mean count?`},
		{"count: 2", "count: 0", "line 3, column 5: roles.web.count: 0 must be from 1 to 32"},
		{"count: 2", "count: 32", "line 6, column 3: roles.db: all roles together may have 32 nodes"},
		{"{{.Roles.db}}", "{{.Roles.dbs.Host}}", "line 5, column 5: roles.web.command: unknown variable .Roles.dbs.Host: did you mean db?"},
		{".Roles.web.Hosts", ".Roles.web.Hots", "line 10, column 5: roles.db.command: unknown variable .Roles.web.Hots: did you mean .Hosts?"},
		{"Ports.admin", "Ports.admn", "roles.db.ports: did you mean admin?"},
		{"port: 6379", "public_names: ['https://a.com']", `roles.db.public_names: "https://a.com" must be a host name`},
		{"port: 6379", "port: 443\n    public_names: [a.com]", "give the mock another port"},
		{"port: 6379", "port: 0", "line 8, column 5: roles.db.port: 0 must be"},
		{"holds_data: false", "serves: false", "line 1, column 1: roles: no role serves clients"},
		{"serves: false", "holds_data: false", "line 1, column 1: roles: no role holds data"},
		{"write:", "node: {command: x}\nwrite:", "line 11, column 1: node: the roles describe all nodes"},
		{"write:", "defaults: {nodes: 3}\nwrite:", "line 11, column 12: defaults.nodes: the roles decide"},
		{"write:", "guarantees: {copies: 2}\nwrite:", "line 11, column 14: guarantees.copies: 2 must be from 1 to 1"},
	} {
		if _, err := describe.Parse(strings.Replace(withRoles, test.old, test.new, 1), "."); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: %v, want %q", test.new, err, test.want)
		}
	}
}
