package up

import (
	"cmp"
	"embed"
	"errors"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"chaosctl/cluster"
	"chaosctl/cluster/sqlstate"
	"chaosctl/internal/linux/userenv"
	"chaosctl/internal/stdlib/each"
	"chaosctl/runner/tools/up/api"
	"chaosctl/runner/tools/up/live"
)

//go:embed python/*.py
var clients embed.FS

// pluginLoader is the module in PYTEST_PLUGINS. pytest runs no test if it cannot import that, and a script may replace PYTHONPATH. So it has
// the name of a module of the standard library, which does nothing in its place.
const pluginLoader = "tabnanny"

// writeClients fills a new folder with the modules for Python, and with a link to this program.
func writeClients(dir, executable string) error {
	bin := filepath.Join(dir, "bin")
	return errors.Join(os.MkdirAll(bin, 0o755), os.Symlink(executable, filepath.Join(bin, filepath.Base(executable))), os.CopyFS(dir, clients))
}

// clusterVariables describes the cluster. Those of the description come last, and so win.
func clusterVariables(c api.Cluster, url string, described []string) []string {
	endpoints := each.Map(c.Nodes, func(n api.Node) cluster.Endpoint {
		return cluster.Endpoint{Role: n.Role, Host: n.Host, Address: n.Address, Port: n.Port}
	})
	return slices.Concat([]string{api.URLVariable + "=" + url}, cluster.EndpointVariables(endpoints, *cmp.Or(c.Primary, new(0))), described)
}

// defaultServerVariables lead the clients of a database to the cluster unless they name a server. Only pytest guards the tests of --serve.
func defaultServerVariables(session *live.Session, dir string) (env []string) {
	for _, server := range slices.Backward(session.SQLServers()) { // the first one wins
		host, port, _ := net.SplitHostPort(server.Address) // a database has a port
		if server.Engine == sqlstate.PostgreSQL {
			env = append(env, "PGHOST="+host, "PGPORT="+port)
		} else {
			env = append(env, "MYSQL_HOST="+host, "MYSQL_TCP_PORT="+port, "MYSQL_UNIX_PORT="+filepath.Join(dir, "mysql.sock"))
		}
	}
	return env
}

// proxyExceptions keeps the connections to the nodes from the user's HTTP proxy.
func proxyExceptions(user userenv.Environment, c api.Cluster, facts cluster.Facts) []string {
	excepted := cmp.Or(user.Get("no_proxy"), user.Get("NO_PROXY"))
	if excepted == "*" || !slices.ContainsFunc(user, regexp.MustCompile(`^(?i)(https?|all)_proxy=.`).MatchString) {
		return nil
	}
	direct := []string{excepted, "127.0.0.1", "localhost"}
	for i, n := range c.Nodes {
		direct = append(direct, n.Host)
		if i == 0 || c.Nodes[i-1].Role != n.Role {
			direct = append(direct, n.Role)
			for _, name := range facts.StandIns[i].Names {
				direct = append(direct, strings.TrimPrefix(name, "*"))
			}
		}
	}
	return []string{list("no_proxy", ",", direct...), list("NO_PROXY", ",", direct...)}
}

// clientVariables lets the command find chaosctl and the fixture. The folder is that of writeClients.
func clientVariables(user userenv.Environment, dir string) []string {
	return []string{
		list("PATH", ":", filepath.Join(dir, "bin"), user.Get("PATH")),
		list("PYTHONPATH", ":", user.Get("PYTHONPATH"), filepath.Join(dir, "python")),
		list("PYTEST_PLUGINS", ",", user.Get("PYTEST_PLUGINS"), pluginLoader),
	}
}

// list returns a variable whose value is the elements that are not empty.
func list(name, separator string, elements ...string) string {
	present := slices.DeleteFunc(slices.Clone(elements), func(e string) bool { return e == "" })
	return name + "=" + strings.Join(present, separator)
}
