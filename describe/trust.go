package describe

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"chaosctl/cluster/process/container"
	"chaosctl/describe/internal/compose"
	"chaosctl/describe/internal/expand"
	"chaosctl/describe/internal/script"
)

// The names of programs and images.
const (
	postgresNames = `postgres(ql)?|postmaster|pg_ctl(cluster)?|postgis|pgvector|timescaledb(-ha)?`
	mysqlNames    = `(mysql|mariadb)d([-_]safe)?|(mysql|percona)-server`
	mysqlImages   = mysqlNames + `|mysql|mariadb|percona`
	// After a disk error, these servers work again or exit.
	recoveringNames  = postgresNames + `|(redis|redis-stack|valkey)-(server|sentinel)`
	recoveringImages = recoveringNames + `|redis(-stack)?|valkey`
	// Brokers count as databases.
	databaseNames = recoveringNames + `|` + mysqlNames + `|mongo[ds]|` +
		`nats-server|mosquitto|kafka\.Kafka|` + startScripts
	startScripts   = `rabbitmq-server|kafka-server-start(\.sh)?|redpanda`
	databaseImages = databaseNames + `|` + recoveringImages + `|` + mysqlImages + `|` +
		mongoDBImages + `|rabbitmq|nats|eclipse-mosquitto|(cp-)?kafka(-native)?`
	// These programs belong to the deployment of a database, and are no application.
	companionNames = `haproxy|envoy|pgbouncer|pgpool|pgcat|odyssey|proxysql|mysqlrouter|maxscale|nutcracker|twemproxy|patroni|etcd`
)

// completeTrust trusts the databases behind an application, unless their roles say otherwise. If clients use a database themselves,
// or through a mere proxy, it is under test.
func completeTrust(d *Definition) {
	t := newTopology(d)
	l := newLauncher(d, t)
	isDatabase := map[string]bool{}
	recovers := map[string]bool{}
	hasApplication := false
	isUnderTest := false
	for _, role := range d.roles {
		r := d.Roles[role.Name]
		node := t.exampleNode()
		node.Index = d.roles.Members(role.Name)[0]
		if role.External || node.Index >= len(node.Addresses) {
			continue
		}
		runs := softwareOf(l, &r.Node, t.variables(node))
		isDatabase[role.Name] = r.System != "" || runs.isDatabase()
		recovers[role.Name] = r.System == postgresSystem || r.System == redisSystem || runs.recoversFromDiskErrors()
		isUnderTest = isUnderTest || isDatabase[role.Name] && role.Serves
		hasApplication = hasApplication || !isDatabase[role.Name] && !runs.is(companionNames, companionNames)
	}
	for i, role := range d.roles {
		r := d.Roles[role.Name]
		byDefault := isDatabase[role.Name] && hasApplication && !isUnderTest || r.System != "" && !role.Serves && !role.External
		d.roles[i].Trusted = *cmp.Or(r.Trusted, &byDefault)
		// A needless restart would replace the connections of the callers, and so hide one that the error has spoiled.
		d.roles[i].RestartAfterDiskError = d.roles[i].Trusted && !recovers[role.Name]
	}
}

// software holds the facts about the programs of a role that its description shows.
type software struct {
	programs  []string // none if the image chooses them
	image     string   // without its folder and tag
	container container.Spec
}

func softwareOf(l *launcher, r *Node, v expand.Variables) software {
	image, _ := l.imageName(r)             // checkTemplates reports mistakes
	words, _ := expand.Words(r.Command, v) // likewise
	if r.Command == "" {
		words = slices.Concat(r.container.Entrypoint, r.container.Cmd)
	}
	if len(words) > 0 && strings.HasPrefix(words[0], "-") { // flags for the program of the image
		words = nil
	}
	programs := script.Programs(words, func(name string) string {
		if text, isOwn := r.Files[filepath.Clean(strings.TrimPrefix(name, v.Dir+"/"))]; isOwn {
			expanded, _ := expand.Text(text, v)
			return expanded
		}
		if program := filepath.Base(name); matchesName(startScripts, program) { // its own text would only lead to a runtime
			return "exec " + program
		}
		return readScript(within(l.folder, name))
	})
	return software{programs: programs, image: imageName(compose.Service{Image: image}), container: r.container}
}

// readScript returns "" unless a path is a small regular file.
func readScript(path string) string {
	const maxSize = 16 << 10
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || info.Size() == 0 || info.Size() > maxSize {
		return ""
	}
	text, _ := os.ReadFile(path) // the start of the node reports an error
	return string(text)
}

func matchesName(pattern, name string) bool {
	return regexp.MustCompile(`^(` + pattern + `)$`).MatchString(name)
}

// is reports whether all programs match a pattern, or else the image that chooses them.
func (s software) is(programs, images string) bool {
	if len(s.programs) == 0 {
		return matchesName(images, s.image)
	}
	return !slices.ContainsFunc(s.programs, func(name string) bool { return !matchesName(programs, name) })
}

func (s software) isDatabase() bool {
	return s.is(databaseNames, databaseImages) || s.storesIn(`/var/lib/(postgresql|mysql|redis|valkey|mongodb|rabbitmq|kafka)|/mosquitto/data`)
}

func (s software) recoversFromDiskErrors() bool {
	return s.is(recoveringNames, recoveringImages) || s.storesIn(`/var/lib/(postgresql|redis|valkey)`)
}

// storesIn recognizes a derived image with another name, by the volume for its data.
func (s software) storesIn(folders string) bool {
	isData := func(m container.Mount) bool { return !m.ReadOnly && matchesName(`(`+folders+`)(/.*)?`, m.Target) }
	return len(s.programs) == 0 && slices.ContainsFunc(s.container.Mounts, isData)
}
