package up

import (
	"net"
	"slices"
	"strconv"
	"strings"

	"chaosctl/runner/tools/up/api"
	"chaosctl/runner/tools/up/live"
)

// describeServed returns the output of --serve. The variables are those that a command would get.
func (h *host) describeServed(session *live.Session, nodes api.Cluster, routes Routes, env []string) api.Served {
	served := api.Served{Env: map[string]string{}, Routes: map[string]string{}}
	for _, entry := range slices.Concat(defaultServerVariables(session, h.Dir), env) {
		name, value, _ := strings.Cut(entry, "=")
		served.Env[name] = value
	}
	// A client that names only localhost or the folder of a socket takes its port from PGPORT or MYSQL_TCP_PORT.
	for _, server := range session.SQLServers() {
		_, port, _ := net.SplitHostPort(server.Address) // a database has a port
		served.Routes[port] = server.Address
		served.Routes[postgresSocketPrefix+port] = server.Address
	}
	for port, route := range routes.Ports {
		served.Routes[strconv.Itoa(port)] = route.Address
	}
	for name, route := range routes.Sockets {
		served.Routes[name] = route.Address
	}
	served.Guard = api.Guard{IsOff: !isGuarded(h.Campaign), Allowed: h.Campaign.Allowed, Own: h.ownAddresses(session, nodes, routes)}
	return served
}
