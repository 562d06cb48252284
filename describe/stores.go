package describe

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"chaosctl/cluster"
	"chaosctl/cluster/feed"
	"chaosctl/describe/internal/expand"
)

// The names of programs and images.
const (
	redisNames    = `(redis|redis-stack|valkey)-server`
	redisImages   = redisNames + `|redis(-stack)?|valkey`
	mongoDBNames  = `mongod`
	mongoDBImages = `mongo(db)?|mongodb-(community|enterprise)-server|percona-server-mongodb`
)

// Stores returns the nodes that run Redis, Valkey or MongoDB, also those of roles with replicas. It leaves Dial to the caller.
func (p suiteProvider) Stores(nodes []cluster.NodeConfig) (servers []feed.Server) {
	for i, n := range p.ownNodes(nodes) {
		section, v := n.section, n.variables
		server := feed.Server{Node: i, Role: n.role, Address: v.Address}
		server.Engine = storeEngineOf(section.system, softwareOf(p.launcher, section, v))
		get := p.launcher.imageVariables(section, v)
		switch server.Engine {
		case feed.Redis:
			server.Password = p.launcher.redisPassword(section, v, get)
		case feed.MongoDB:
			server.User, server.Password = mongoDBAccount(get)
		default:
			continue
		}
		servers = append(servers, server)
	}
	return servers
}

func storeEngineOf(system string, s software) feed.Engine {
	switch {
	case system == redisSystem, s.is(redisNames, redisImages), s.storesIn(`/var/lib/(redis|valkey)`):
		return feed.Redis
	case system == mongoDBSystem, s.is(mongoDBNames, mongoDBImages), s.storesIn(`/var/lib/mongodb|/data/db`):
		return feed.MongoDB
	}
	return ""
}

// redisPassword looks at the command, at its configuration file, and at the variables of the common images.
func (l *launcher) redisPassword(n *Node, v expand.Variables, get func(name string) string) string {
	words, _ := expand.Words(n.Command, v) // checkTemplates reports mistakes
	if n.Command == "" {
		words = slices.Concat(n.container.Entrypoint, n.container.Cmd)
	}
	if i := slices.Index(words, "--requirepass"); i >= 0 && i+1 < len(words) {
		return words[i+1]
	}
	texts := slices.Concat(words, []string{get("REDIS_ARGS"), get("VALKEY_EXTRA_FLAGS")}) // A word may be the script of a shell.
	for _, word := range words {
		if strings.HasSuffix(word, ".conf") {
			config, _ := l.readFile(n, v, word) // without it, the login fails
			texts = append(texts, string(config))
		}
	}
	setting := regexp.MustCompile(`(?m)(?:^[ \t]*|--)requirepass[ \t]+(?:"([^"]*)"|'([^']*)'|([^\s;]+))`)
	match := setting.FindStringSubmatch(strings.Join(texts, "\n"))
	if match == nil {
		return cmp.Or(get("REDIS_PASSWORD"), get("VALKEY_PASSWORD"))
	}
	password := cmp.Or(match[1:]...)
	if name, isVariable := strings.CutPrefix(password, "$"); isVariable {
		return cmp.Or(get(strings.Trim(name, "{}")), password)
	}
	return password
}

// mongoDBAccount takes the account from the variables of the common images.
func mongoDBAccount(get func(name string) string) (user, password string) {
	user = cmp.Or(get("MONGO_INITDB_ROOT_USERNAME"), get("MONGODB_INITDB_ROOT_USERNAME"), get("MONGODB_ROOT_USER"), "root")
	password = cmp.Or(get("MONGO_INITDB_ROOT_PASSWORD"), get("MONGODB_INITDB_ROOT_PASSWORD"), get("MONGODB_ROOT_PASSWORD"))
	if password == "" {
		return "", ""
	}
	return user, password
}
