package custom

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"chaosctl/cluster/custom/internal/compose"
	"chaosctl/cluster/custom/internal/expand"
	"chaosctl/cluster/custom/internal/script"
	"chaosctl/internal/sys/container"
)

// The names of programs and images.
const (
	databaseNames = `postgres(ql)?|postmaster|pg_ctl(cluster)?|postgis|pgvector|timescaledb(-ha)?|` +
		`(mysql|mariadb)d([-_]safe)?|(mysql|percona)-server|(redis|redis-stack|valkey)-(server|sentinel)`
	databaseImages = databaseNames + `|mysql|mariadb|percona|redis(-stack)?|valkey`
	// These programs belong to the deployment of a database, and are no application.
	companionNames = `haproxy|envoy|pgbouncer|pgpool|pgcat|odyssey|proxysql|mysqlrouter|maxscale|nutcracker|twemproxy|patroni|etcd`
)

// completeTrust trusts the databases behind an application, unless their roles say otherwise. If clients use a database themselves,
// or through a mere proxy, it is under test.
func completeTrust(d *Definition) {
	t := newTopology(d)
	l := newLauncher(d, t)
	isDatabase := map[string]bool{}
	hasApplication := false
	isUnderTest := false
	for _, role := range d.roles {
		r := d.Roles[role.Name]
		node := t.exampleNode()
		node.Index = d.roles.Members(role.Name)[0]
		if role.External || node.Index >= len(node.Addresses) {
			continue
		}
		runs := softwareOf(l, r, t.variables(node))
		isDatabase[role.Name] = r.System != "" || runs.isDatabase()
		isUnderTest = isUnderTest || isDatabase[role.Name] && role.Serves
		hasApplication = hasApplication || !isDatabase[role.Name] && !runs.is(companionNames, companionNames)
	}
	for i, role := range d.roles {
		r := d.Roles[role.Name]
		byDefault := isDatabase[role.Name] && hasApplication && !isUnderTest || r.System != "" && !role.Serves && !role.External
		d.roles[i].Trusted = *cmp.Or(r.Trusted, &byDefault)
	}
}

// software holds the facts about the programs of a role that its description shows.
type software struct {
	programs  []string // none if the image chooses them
	image     string   // without its folder and tag
	container container.Spec
}

func softwareOf(l *launcher, r *role, v expand.Variables) software {
	image, _ := l.imageName(&r.Node)       // checkTemplates reports mistakes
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

// is reports whether all programs match a pattern, or else the image that chooses them.
func (s software) is(programs, images string) bool {
	matches := func(pattern, name string) bool { return regexp.MustCompile(`^(` + pattern + `)$`).MatchString(name) }
	if len(s.programs) == 0 {
		return matches(images, s.image)
	}
	return !slices.ContainsFunc(s.programs, func(name string) bool { return !matches(programs, name) })
}

// isDatabase also recognizes a derived image with another name, by the volume for its data.
func (s software) isDatabase() bool {
	dataFolder := regexp.MustCompile(`^/var/lib/(postgresql|mysql|redis|valkey)(/|$)`)
	hasVolume := slices.ContainsFunc(s.container.Mounts, func(m container.Mount) bool { return !m.ReadOnly && dataFolder.MatchString(m.Target) })
	return s.is(databaseNames, databaseImages) || hasVolume && len(s.programs) == 0
}
