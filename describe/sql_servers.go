package describe

import (
	"cmp"
	"slices"

	"chaosctl/cluster"
	"chaosctl/cluster/sqlstate"
	"chaosctl/cluster/systems/database"
	"chaosctl/internal/linux/userenv"
)

var _ sqlstate.Provider = (*adapter)(nil)

// SQLServers implements sqlstate.Provider. It leaves out a role with replicas, whose nodes may differ at any moment.
func (p suiteProvider) SQLServers(nodes []cluster.NodeConfig) (servers []sqlstate.Server) {
	t := p.topology
	for i, n := range nodes {
		section, _ := t.node(i)
		if own := t.roles.Of(i); own.External || len(t.roles.Members(own.Name)) > 1 {
			continue
		}
		v := p.variables(n)
		env, _ := p.launcher.environment(v) // the start of the node reports a mistake
		engine := engineOf(section.system, softwareOf(p.launcher, section, v))
		server := administrator(engine, slices.Concat(section.container.Env, env))
		if server.Engine != "" {
			server.Node = i
			server.Role = t.roles.Of(i).Name
			server.Address = v.Address
			servers = append(servers, server)
		}
	}
	return servers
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

// administrator takes the account from the variables that the official images and the clients read.
func administrator(engine sqlstate.Engine, env userenv.Environment) sqlstate.Server {
	server := sqlstate.Server{Engine: engine}
	if engine == sqlstate.PostgreSQL {
		server.User = cmp.Or(env.Get("POSTGRES_USER"), env.Get("PGUSER"), database.Superuser)
		server.Password = cmp.Or(env.Get("POSTGRES_PASSWORD"), env.Get("PGPASSWORD"))
		return server
	}
	server.User = "root"
	server.Password = cmp.Or(env.Get("MARIADB_ROOT_PASSWORD"), env.Get("MYSQL_ROOT_PASSWORD"), env.Get("MYSQL_PWD"))
	if user := cmp.Or(env.Get("MARIADB_USER"), env.Get("MYSQL_USER")); user != "" && server.Password == "" {
		server.User = user // the password of root may be random
		server.Password = cmp.Or(env.Get("MARIADB_PASSWORD"), env.Get("MYSQL_PASSWORD"))
	}
	return server
}
