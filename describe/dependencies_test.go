package describe_test

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"chaosctl/cluster"
	"chaosctl/describe"
)

const withDependencies = `roles:
  web:
    depends_on: [worker]
    command: sleep 600
    ready: {command: "true"}
    init: sh -c 'echo web >>../order'
  worker:
    depends_on: [db]
    port: none
    serves: false
    command: sleep 600
    init: sh -c 'echo worker >>../order'
    count: 2
  db:
    holds_data: false
    command: sleep 600
    ready: {command: "true"}
    setup: sh -c 'echo schema >>../order'
write: {request: "PUT /{{.Key}}"}
read: {request: "GET /{{.Key}}"}
`

type plainRuntime struct{}

func (plainRuntime) Start(_ context.Context, _ int, cmd *exec.Cmd) error { return cmd.Start() }
func (plainRuntime) Address(int) string                                  { return "127.0.0.1" }

func TestRolesStartAfterTheirDependencies(t *testing.T) {
	t.Parallel()
	if _, validate := openSchema(t); validate(withDependencies) != nil {
		t.Errorf("the schema refuses it: %v", validate(withDependencies))
	}
	for _, test := range []struct{ text, order, problem string }{
		{withDependencies, "schema\nworker\nworker\nweb\n", ""},
		{strings.Replace(withDependencies, "echo schema", "sleep 1 & echo schema", 1), "schema\nworker\nworker\nweb\n", ""},
		{strings.Replace(withDependencies, "echo worker", "false", 1), "schema\n", "roles.worker.init"},
	} {
		d, err := describe.Parse(test.text, ".")
		if err != nil {
			t.Fatal(err)
		}
		if slices.Contains(d.Kind().Unstated, "needs_peers") {
			t.Error("a node that exits while its dependency is down would fail the cycle")
		}
		dir, addresses := t.TempDir(), strings.Fields(strings.Repeat("127.0.0.1 ", 4))
		var configs []cluster.NodeConfig
		for i, name := range []string{"node0", "node1", "node2", "node3"} {
			configs = append(configs, cluster.NodeConfig{Index: i, Addresses: addresses, Dir: filepath.Join(dir, name)})
		}
		c, err := cluster.New(adapterOf(d, time.Minute), plainRuntime{}, configs, cluster.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if err := c.Start(t.Context()); (err == nil) != (test.problem == "") || err != nil && !strings.Contains(err.Error(), test.problem) {
			t.Errorf("start: %v, want %q", err, test.problem)
		}
		c.Close(t.Context())
		if order, _ := os.ReadFile(filepath.Join(dir, "order")); string(order) != test.order {
			t.Errorf("order %q, want %q", order, test.order)
		}
	}
}

func TestMistakesInDependenciesAndPorts(t *testing.T) {
	t.Parallel()
	for _, test := range []struct{ old, new, want string }{
		{"[worker]", "[wroker]", `line 3, column 5: roles.web.depends_on: unknown role "wroker": did you mean worker?`},
		{"[worker]", "worker", "line 3, column 5: roles.web.depends_on: it must be a list, such as [one, another]"},
		{"[db]", "[worker]", "line 8, column 5: roles.worker.depends_on: worker -> worker is a cycle: remove"},
		{"holds_data: false", "depends_on: [web]", "line 3, column 5: roles.web.depends_on: web -> worker -> db -> web is a cycle"},
		{"port: none", "port: nnoe", `line 9, column 5: roles.worker.port: "nnoe" must be a whole number without quotes, or none`},
		{"serves: false", "serves: true", "line 9, column 5: roles.worker.port: none is for a role with serves: false"},
		{"count: 2", "ready: {request: GET /}", "line 13, column 5: roles.worker.ready: the role has no port"},
	} {
		if _, err := describe.Parse(strings.Replace(withDependencies, test.old, test.new, 1), "."); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: %v, want %q", test.new, err, test.want)
		}
	}
}
