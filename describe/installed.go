package describe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"chaosctl/cluster/lab"
	"chaosctl/cluster/system"
	"chaosctl/cluster/systems/database"
	"chaosctl/cluster/systems/postgres"
	"chaosctl/internal/stdlib/each"
)

// The values of the key system.
const (
	postgresSystem = "postgres"
	redisSystem    = "redis"
	mariaDBSystem  = "mariadb"
	mySQLSystem    = "mysql"
	mongoDBSystem  = "mongodb"
	rabbitMQSystem = "rabbitmq"
	natsSystem     = "nats"
	smtpSystem     = "smtp"
)

// unprivilegedID runs the servers that refuse to run as root.
const unprivilegedID = "65534"

// privacy says how an installed server keeps other users out if it shares the host. See system.Binding.
type privacy struct {
	socket       string
	otherSockets map[int]string
	tls          system.TLSMode
	keyedOffsets []int
	conflict     string // a setting that rules this out
}

// completeSystem fills in the keys of a role that runs an installed server. From then on, it is a role like any other.
func (r *role) completeSystem(d *Definition, m *mistakes, path string) {
	if r.System == "" {
		m.forbid(path+".settings", "they are for the server that system starts: add system, or pass them in command")
		return
	}
	r.checkSystem(d, m, path)
	var preset Node
	switch r.System {
	case postgresSystem:
		preset, r.missing = postgresNode(r.Settings)
	case redisSystem:
		preset, r.missing = redisNode(r.Settings)
	case mariaDBSystem:
		preset, r.missing = mysqlNode(r.Settings, "mariadbd", "mysqld")
	case mySQLSystem:
		preset, r.missing = mysqlNode(r.Settings, "mysqld", "mariadbd")
	case mongoDBSystem:
		preset, r.missing = mongoDBNode(r.Settings)
	case rabbitMQSystem:
		preset, r.missing = rabbitMQNode(r.Settings)
	case natsSystem:
		preset, r.missing = natsNode(r.Settings)
	case smtpSystem:
		preset, r.missing = mailNode(r.Settings, r.Ports)
	default:
		m.add(path+".system", "%q must be postgres, mariadb, mysql, mongodb, redis, rabbitmq, nats or smtp: "+
			"start any other server with command or image", r.System)
		preset = Node{Command: "false", Port: defaultPort} // without further mistakes
	}
	if !m.has(path + ".port") {
		r.Port = preset.Port
	}
	r.system = r.System
	r.Serves = cmp.Or(r.Serves, new(false))
	r.Command = preset.Command
	r.Init = preset.Init
	r.Setup = slices.Concat(r.Setup, preset.Setup)
	r.privacy = preset.privacy
	r.hasSystemUser = r.User == "" && preset.User != ""
	r.User = cmp.Or(r.User, preset.User)
	r.Ready = cmp.Or(r.Ready, preset.Ready)
	r.Env = overlay(preset.Env, r.Env)
	r.Files = overlay(preset.Files, r.Files)
}

func (r *role) checkSystem(d *Definition, m *mistakes, path string) {
	for _, key := range []string{"command", "image", "init"} {
		m.forbid(path+"."+key, "system creates and starts the server: remove one of the two keys; settings and setup adjust the server")
	}
	switch {
	case d.Attach != nil || d.Compose != nil:
		m.add(path+".system", "it starts a new server, but the nodes come from attach or compose: write trusted: true instead")
	case r.Count != nil && *r.Count > 1:
		m.add(path+".count", "system starts one server, without replication: remove count, or start the replicas with command")
	case r.hasNoPort:
		m.add(path+".port", "the server needs a port: give a number, or remove the key")
	}
	reserved := []string{
		"port", "bind", "listen_addresses", "dir", "data_directory", "daemonize",
		"datadir", "bind_address", "bind-address", "listeners.tcp.default", "listen", "host", "store_dir",
		"dbpath", "bind_ip", "bind_ip_all", "fork",
	}
	for name := range r.Settings {
		if !regexp.MustCompile(`^\w[\w.-]*$`).MatchString(name) {
			m.add(path+".settings."+name, "it must be the name of a setting, such as max_connections or maxmemory")
		}
		if slices.Contains(reserved, name) {
			m.add(path+".settings."+name, "chaosctl decides where the server runs: remove it; the key port of the role changes the port")
		}
	}
}

func overlay(defaults, given map[string]string) map[string]string {
	all := map[string]string{}
	maps.Copy(all, defaults)
	maps.Copy(all, given)
	return all
}

// postgresNode also returns a section if the server is missing, because a stored description must open on any host.
func postgresNode(settings map[string]string) (n Node, missing error) {
	const port = 5432
	server, err := postgres.Find("postgres")
	if err == nil {
		server, err = filepath.EvalSymlinks(server)
	}
	if err != nil {
		missing = errors.New("PostgreSQL is not installed: install the package postgresql, or add the folder of the program postgres to PATH")
	}
	program := func(name string) string { return literal(filepath.Join(filepath.Dir(server), name)) }
	all := append(database.PostgresMemory(),
		"port={{.Port}}", "listen_addresses={{if .IsOnOtherHost}}{{.Host}}{{else}}*{{end}}", "unix_socket_directories=", "hba_file={{.Dir}}/hba.conf",
		"max_connections=300", "shared_buffers=16MB", "jit=off",
	)
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		all = append(all, name+"="+settings[name])
	}
	flags := each.Map(all, func(setting string) string { return "--" + setting })
	// The server has no password. On the network of the host, it has only a socket that other users cannot open.
	const socket = ".s.PGSQL.5432"
	const onlySocket = " {{if .SharesHost}}--port=5432 --listen_addresses= --unix_socket_directories=. --unix_socket_permissions=0700{{end}}"
	n = Node{
		Port: port, User: unprivilegedID, privacy: privacy{socket: "data/" + socket},
		Files: map[string]string{
			"hba.conf": "host all all all trust\nhost replication all all trust\nlocal all all trust\nlocal replication all trust\n",
			"psqlrc":   "\\set ON_ERROR_STOP on\n", // otherwise a setup with a broken schema succeeds
		},
		Env: map[string]string{
			"PGHOST": "{{.Host}}", "PGPORT": "{{.Port}}", "PGUSER": database.Superuser, "PGCLIENTENCODING": "UTF8", "PSQLRC": "{{.Dir}}/psqlrc",
		},
		Init: []Operation{{Command: program("initdb") + " " + quoted(append(database.InitdbArgs("data"), database.SmallSegments))}},
		// The lock files of a killed server may name a process that exists again.
		Command: `sh -c 'rm -f data/postmaster.pid{{if .SharesHost}} data/` + socket + `.lock{{end}}; exec "$0" "$@"' ` +
			program("postgres") + " -Ddata " + quoted(flags) + onlySocket,
		// The port opens before the recovery has ended.
		Ready: &Operation{Command: program("pg_isready") + " --dbname=postgres://postgres@{{.Address}}/postgres?sslmode=disable"},
	}
	if _, _, err := findUser(database.Superuser); err == nil {
		n.User = database.Superuser
	}
	return n, missing
}

// redisNode is postgresNode for Redis. Some distributions have only its fork Valkey.
func redisNode(settings map[string]string) (n Node, missing error) {
	const port = 6379
	isInstalled := func(name string) bool {
		_, noServer := exec.LookPath(name + "-server")
		_, noClient := exec.LookPath(name + "-cli")
		return noServer == nil && noClient == nil
	}
	name := redisSystem
	switch {
	case isInstalled(name):
	case isInstalled("valkey"):
		name = "valkey"
	default:
		missing = errors.New("redis-server or redis-cli is not installed: install the package redis-server, or add their folder to PATH")
	}
	args := database.RedisArgs("{{.Host}}", "{{.Port}}", "{{.Dir}}", "always")
	for _, setting := range slices.Sorted(maps.Keys(settings)) {
		args = append(args, "--"+setting, settings[setting])
	}
	ping := []string{"-e", "-h", "{{.Host}}", "-p", "{{.Port}}"}
	if password := settings["requirepass"]; password != "" {
		ping = append(ping, "-a", password)
	}
	return Node{
		Port: port, privacy: privacy{socket: database.RedisSocket},
		Command: name + "-server " + quoted(args) + " {{if .SharesHost}}" + strings.Join(database.RedisSocketArgs(), " ") + "{{end}}",
		// The port opens before the data is loaded. Until then, PING gets an error.
		Ready: &Operation{Command: name + "-cli " + quoted(ping) + " PING"},
	}, missing
}

// openPorts implements system.Kind.OpenPorts.
func (t *topology) openPorts(node int) []int {
	if node >= t.roles.Size() {
		return nil
	}
	n, _ := t.node(node)
	if n.system == "" {
		return nil
	}
	return slices.AppendSeq([]int{n.Port}, maps.Values(n.Ports))
}

// findProgram returns the path, without links, of the first installed program, or else the first name. It also looks where
// distributions put servers, because the PATH of an ordinary user lacks those folders.
func findProgram(names ...string) (path string, isInstalled bool) {
	for _, name := range names {
		for _, folder := range []string{"", "/usr/local/sbin", "/usr/sbin", "/usr/libexec"} {
			if found, err := exec.LookPath(filepath.Join(folder, name)); err == nil {
				resolved, _ := filepath.EvalSymlinks(found) // LookPath has just followed the links
				return cmp.Or(resolved, found), true
			}
		}
	}
	return names[0], false
}

// literal returns a template that prints a text as one word.
func literal(text string) string { return "{{" + strconv.Quote(text) + "}}" }

// quoted joins templates to a command in which each is one word.
func quoted(words []string) string {
	return strings.Join(each.Map(words, func(word string) string { return "'" + strings.ReplaceAll(word, "'", `'"'"'`) + "'" }), " ")
}

// requireServers makes a campaign end before its first cycle if a server is not installed.
func requireServers(d *Definition, k *system.Kind) {
	var missing error
	for _, r := range d.roles {
		if err := d.Roles[r.Name].missing; err != nil {
			missing = errors.Join(missing, fmt.Errorf("roles.%s.system: %w", r.Name, err))
		}
	}
	for _, n := range sectionsOf(d) {
		missing = errors.Join(missing, n.fileEnvErr)
	}
	if missing != nil {
		k.Preflight = func(context.Context, lab.Host) error { return missing }
	}
}
