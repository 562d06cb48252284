package describe

import (
	"cmp"
	"iter"
	"os"
	"slices"
	"strings"

	"chaosctl/cluster"
	"chaosctl/cluster/sqlstate"
	"chaosctl/cluster/systems/database"
	"chaosctl/describe/internal/expand"
	"chaosctl/internal/linux/userenv"
)

var _ sqlstate.Provider = (*adapter)(nil)

// SQLServers implements sqlstate.Provider. It leaves out a role with replicas, whose nodes may differ at any moment.
func (p suiteProvider) SQLServers(nodes []cluster.NodeConfig) []sqlstate.Server {
	hasReplicas := func(s sqlstate.Server) bool { return len(p.topology.roles.Members(s.Role)) > 1 }
	return slices.DeleteFunc(p.AllSQLServers(nodes), hasReplicas)
}

// AllSQLServers includes the nodes of roles with replicas.
func (p suiteProvider) AllSQLServers(nodes []cluster.NodeConfig) (servers []sqlstate.Server) {
	for i, n := range p.ownNodes(nodes) {
		section, v := n.section, n.variables
		engine := engineOf(section.system, softwareOf(p.launcher, section, v))
		server := administrator(engine, p.launcher.imageVariables(section, v))
		if server.Engine != "" {
			server.Node = i
			server.Role = n.role
			server.Address = v.Address
			servers = append(servers, server)
		}
	}
	return servers
}

// ownNode is a node that may be a store of the application, since its role is not external.
type ownNode struct {
	role      string
	section   *Node
	variables expand.Variables
}

func (p suiteProvider) ownNodes(nodes []cluster.NodeConfig) iter.Seq2[int, ownNode] {
	return func(yield func(int, ownNode) bool) {
		for i, n := range nodes {
			section, _ := p.topology.node(i)
			role := p.topology.roles.Of(i)
			if !role.External && !yield(i, ownNode{role.Name, section, p.variables(n)}) {
				return
			}
		}
	}
}

func engineOf(system string, s software) sqlstate.Engine {
	switch {
	case system == postgresSystem, s.is(postgresNames, postgresNames), s.storesIn(`/var/lib/postgresql`):
		return sqlstate.PostgreSQL
	case system == mariaDBSystem, system == mySQLSystem, s.is(mysqlNames, mysqlImages), s.storesIn(`/var/lib/mysql`):
		return sqlstate.MySQL
	}
	return ""
}

// imageVariables returns a lookup of a node's variables. As in the official images, NAME_FILE may name a file with the value of NAME.
func (l *launcher) imageVariables(n *Node, v expand.Variables) func(name string) string {
	own, _ := l.environment(v) // the start of the node reports a mistake
	env := userenv.Environment(slices.Concat(n.container.Env, own))
	return func(name string) string {
		path := env.Get(name + "_FILE")
		if env.Get(name) != "" || path == "" {
			return env.Get(name)
		}
		value, _ := l.readFile(n, v, path) // without it, the login fails
		return strings.TrimRight(string(value), "\n")
	}
}

// readFile takes a path as a node sees it.
func (l *launcher) readFile(n *Node, v expand.Variables, path string) ([]byte, error) {
	if !l.topology.hasImage(v.Node) {
		return os.ReadFile(within(v.Dir, path))
	}
	task, err := l.containerTask(n, v)
	if err != nil {
		return nil, err
	}
	return task.ReadFile(path)
}

// administrator takes the account from the variables that the official images and the clients read.
func administrator(engine sqlstate.Engine, get func(name string) string) sqlstate.Server {
	server := sqlstate.Server{Engine: engine}
	if engine == sqlstate.PostgreSQL {
		server.User = cmp.Or(get("POSTGRES_USER"), get("PGUSER"), database.Superuser)
		server.Password = cmp.Or(get("POSTGRES_PASSWORD"), get("PGPASSWORD"))
		return server
	}
	server.User = "root"
	server.Password = cmp.Or(get("MARIADB_ROOT_PASSWORD"), get("MYSQL_ROOT_PASSWORD"), get("MYSQL_PWD"))
	if user := cmp.Or(get("MARIADB_USER"), get("MYSQL_USER")); user != "" && server.Password == "" {
		server.User = user // the password of root may be random
		server.Password = cmp.Or(get("MARIADB_PASSWORD"), get("MYSQL_PASSWORD"))
	}
	return server
}
