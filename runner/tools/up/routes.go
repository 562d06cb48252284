package up

import (
	"cmp"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strconv"

	"chaosctl/cluster"
	"chaosctl/cluster/hook/confine"
	"chaosctl/cluster/sqlstate"
	"chaosctl/runner/tools/up/api"
	"chaosctl/runner/tools/up/live"
)

// Routes lead to the nodes from the addresses at which programs expect such servers on their own host.
type Routes struct {
	Ports   map[int]Route    // of localhost
	Sockets map[string]Route // by the name of their file, in any folder
}

// Route is a TCP port of a node. It has no address if several nodes have that port, or if the command cannot reach it.
type Route struct {
	Node    int
	Address string
}

// Find returns false for a destination that stands for no node.
func (r Routes) Find(to confine.Destination) (route Route, isKnown bool) {
	if to.Path != "" {
		route, isKnown = r.Sockets[filepath.Base(to.Path)]
	} else if to.IsLocal {
		route, isKnown = r.Ports[int(to.Address.Port())]
	}
	return route, isKnown
}

// The default ports of databases.
const (
	postgresPort = 5432
	mysqlPort    = 3306
	redisPort    = 6379
)

// postgresSocketPrefix precedes the port in the name of a socket.
const postgresSocketPrefix = ".s.PGSQL."

// socketNames returns those that clients use in place of a port.
func socketNames(port int) []string {
	others := map[int][]string{
		mysqlPort: {"mysql.sock", "mysqld.sock", "mariadb.sock", "mariadbd.sock"},
		redisPort: {"redis.sock", "redis-server.sock", "valkey.sock", "valkey-server.sock"},
	}
	return append(others[port], fmt.Sprint(postgresSocketPrefix, port))
}

// routesOf leads only to the main ports for a command outside the sandbox.
func routesOf(session *live.Session, c api.Cluster, isOutside bool) Routes {
	described := slices.Clone(c.Nodes)
	for i := range described {
		described[i].Port = session.UsualPort(i)
	}
	toMainPort := func(node int) Route { return Route{node, c.Nodes[node].Address} }
	r := Routes{Ports: map[int]Route{}, Sockets: map[string]Route{}}
	all := slices.DeleteFunc(portsOf(session.Server(), described), func(p cluster.SuitePort) bool { return p.IsUDP })
	for _, p := range all {
		r.Ports[p.Local] = Route{}
	}
	for _, p := range cluster.UnambiguousPorts(all) {
		if p.Target == described[p.Node].Port {
			r.Ports[p.Local] = toMainPort(p.Node)
		} else if !isOutside {
			r.Ports[p.Local] = Route{p.Node, net.JoinHostPort(c.Nodes[p.Node].Host, strconv.Itoa(p.Target))}
		}
	}
	for port, nodes := range databasesOf(session, len(c.Nodes)) {
		if _, isTaken := r.Ports[port]; !isTaken && len(nodes) == 1 { // the description has chosen another port
			r.Ports[port] = toMainPort(nodes[0])
		}
	}
	primary := *cmp.Or(c.Primary, new(0))
	for port, route := range r.Ports {
		if route.Address == "" && described[primary].Port == port {
			route = toMainPort(primary)
		}
		for _, name := range socketNames(port) {
			r.Sockets[name] = route
		}
	}
	return r
}

// databasesOf returns nodes by the default port of their server.
func databasesOf(session *live.Session, count int) map[int][]int {
	nodes := map[int][]int{}
	for _, server := range session.SQLServers() {
		port := map[sqlstate.Engine]int{sqlstate.PostgreSQL: postgresPort, sqlstate.MySQL: mysqlPort}[server.Engine]
		nodes[port] = append(nodes[port], server.Node)
	}
	if provider, ok := session.Server().(cluster.SuiteProvider); ok {
		nodes[redisPort] = provider.RedisNodes(count)
	}
	return nodes
}
