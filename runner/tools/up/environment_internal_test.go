package up

import (
	"slices"
	"testing"

	"go.uber.org/goleak"

	"chaosctl/cluster"
	"chaosctl/internal/linux/userenv"
	"chaosctl/runner/tools/up/api"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestEnvironment(t *testing.T) {
	nodes := api.Cluster{Primary: new(1), Nodes: []api.Node{
		{Role: "db", Host: "a", Port: 1, Address: "a:1"},
		{Role: "db", Host: "b", Port: 1, Address: "b:1"},
		{Role: "mail-worker", Host: "c"},
	}}
	user := []string{"PYTHONPATH=src", "HTTP_PROXY=proxy", "NO_PROXY=mine", "CHAOS_URL=outer"}
	user = append(user, "DATABASE_URL=production")
	ofCluster := clusterVariables(nodes, "inner", []string{"DATABASE_URL=described"})
	env := userenv.Environment(slices.Concat(user, ofCluster, proxyExceptions(user, nodes, cluster.Facts{}), clientVariables(user, "/dir")))
	for name, want := range map[string]string{
		"CHAOS_URL":              "inner",
		"CHAOS_ADDRESS":          "b:1",
		"CHAOS_NODES":            "a:1,b:1",
		"CHAOS_DB_ADDRESS":       "a:1",
		"CHAOS_MAIL_WORKER_HOST": "c",
		"CHAOS_MAIL_WORKER_PORT": "",
		"PYTHONPATH":             "src:/dir/python",
		"PYTEST_PLUGINS":         pluginLoader,
		"DATABASE_URL":           "described",
		"no_proxy":               "mine,127.0.0.1,localhost,a,db,b,c,mail-worker",
	} {
		if got := env.Get(name); got != want {
			t.Errorf("%s=%q, want %q", name, got, want)
		}
	}
}
