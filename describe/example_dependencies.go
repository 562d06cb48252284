package describe

import (
	"cmp"
	"fmt"
	"net"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"chaosctl/describe/internal/compose"
	"chaosctl/faults/fault"
	"chaosctl/internal/linux/userenv"
)

// knownServer is a value of the key system, and the signs of it in a project.
type knownServer struct {
	system, role   string
	port           int
	words          string // a pattern for the scheme of a URL, the name of a variable, or an image
	user, password string // of the only account that it has; PostgreSQL gets that of the project
}

func findServer(matches func(knownServer) bool) *knownServer {
	all := []knownServer{
		{postgresSystem, "db", 5432, `postg|^pg|timescale`, "", ""},
		{mySQLSystem, "db", 3306, `mysql|mariadb`, "root", ""},
		{mongoDBSystem, "db", 27017, `mongo`, "", ""},
		{redisSystem, "redis", 6379, `redis|valkey`, "", ""},
		{rabbitMQSystem, "broker", 5672, `amqp|rabbit`, "guest", "guest"},
		{natsSystem, "nats", 4222, `(^|_)nats`, "", ""},
		{smtpSystem, "mail", 1025, `smtp|^e?mail`, "", ""},
	}
	if i := slices.IndexFunc(all, matches); i >= 0 {
		return &all[i]
	}
	return nil
}

func serverNamed(text string) *knownServer {
	return findServer(func(s knownServer) bool { return regexp.MustCompile("(?i)" + s.words).MatchString(text) })
}

// serverOfImage returns nil for a tool such as pgadmin.
func serverOfImage(s compose.Service) *knownServer {
	if server := serverNamed(imageName(s)); server != nil && (!isTool(s) || server.system == smtpSystem) {
		return server
	}
	return nil
}

// dependency is a server that an application calls.
type dependency struct {
	server         *knownServer // nil if the user must supply it
	role, host     string
	port           int
	user, database string
	source         string // the variable or the service that names it
}

func isLocalhost(host string) bool {
	address := net.ParseIP(host)
	return host == "localhost" || address.IsLoopback() || address.IsUnspecified()
}

// text returns a line under roles. It has no password.
func (d dependency) text() string {
	keys := []string{"command: ./mock", fmt.Sprint("port: ", cmp.Or(d.port, defaultPort)), "external: true"}
	if d.server != nil {
		keys = []string{"system: " + d.server.system, fmt.Sprint("port: ", d.port)}
	}
	if steps := d.setup(); steps != nil {
		keys = append(keys, "setup: ["+strings.Join(steps, ", ")+"]")
	}
	note := "from " + d.source
	switch {
	case isLocalhost(d.host), d.host == d.role:
	case net.ParseIP(d.host) == nil && strings.Contains(d.host, "."):
		keys = append(keys, "public_names: ["+d.host+"]")
	default:
		note += "; no node has that host, so name localhost under env"
	}
	line := fmt.Sprintf("%s: {%s} # %s", d.role, strings.Join(keys, ", "), note)
	if d.server == nil {
		return "# " + line + "; give it a command or an image"
	}
	return line
}

// setup returns the steps that create the account and the database.
func (d dependency) setup() (steps []string) {
	isNew := func(name string) bool {
		return regexp.MustCompile(`^\w[\w-]*$`).MatchString(name) && name != "postgres"
	}
	switch {
	case d.server == nil:
	case d.server.system == postgresSystem:
		if isNew(d.user) {
			steps = append(steps, "createuser --superuser "+d.user)
		}
		if database := cmp.Or(d.database, d.user); isNew(database) {
			steps = append(steps, "createdb "+database)
		}
	case d.server.system == mySQLSystem && isNew(d.database):
		steps = append(steps, strconv.Quote("mysql -e 'CREATE DATABASE IF NOT EXISTS `"+d.database+"`'"))
	}
	return steps
}

// dependencyFinder guesses the servers of an application, and the variables that must differ for them.
type dependencyFinder struct {
	ownPorts  []int
	all       []dependency
	overrides map[string]string
}

// add gives a dependency a free name, unless another one has its address.
func (f *dependencyFinder) add(d dependency) {
	const mailboxPort = 8025
	if d.server != nil {
		d.port = cmp.Or(d.port, d.server.port)
	}
	isSame := func(other dependency) bool {
		isMailbox := d.server == nil && d.port == mailboxPort && other.server != nil && other.server.system == smtpSystem
		return isMailbox || other.port == d.port && (other.host == d.host || isLocalhost(d.host) && (isLocalhost(other.host) || other.host == other.role))
	}
	if slices.ContainsFunc(f.all, isSame) || d.server == nil && isLocalhost(d.host) && slices.Contains(f.ownPorts, d.port) {
		return
	}
	name := strings.ToLower(strings.Split(d.source, "_")[0])
	if d.server != nil {
		name = d.server.role
	}
	if !isLocalhost(d.host) && fault.CheckRoleName(d.host) == nil {
		name = d.host
	}
	d.role = name
	for n := 2; d.role == "web" || slices.ContainsFunc(f.all, func(other dependency) bool { return other.role == d.role }); n++ {
		d.role = fmt.Sprint(name, n)
	}
	f.all = append(f.all, d)
}

// addEnv takes the entries of an env file. Hosts come first, because a URL may lead to a further port of such a server.
func (f *dependencyFinder) addEnv(env userenv.Environment) {
	for _, entry := range env {
		name, value, _ := strings.Cut(entry, "=")
		prefix, isHost := strings.CutSuffix(strings.TrimSuffix(name, "NAME"), "HOST")
		switch isOwn := slices.Contains([]string{"", "APP_", "HTTP_", "SERVER_", "BIND_", "LISTEN_"}, prefix); {
		case isHost && isOwn && isLocalhost(value) && value != "0.0.0.0":
			f.overrides[name] = "0.0.0.0" // clients are on another address
		case isHost && !isOwn && regexp.MustCompile(`^[\w.-]+$|^::1$`).MatchString(value):
			f.addHost(env, prefix, name)
		}
	}
	for _, entry := range env {
		name, value, _ := strings.Cut(entry, "=")
		f.addURL(name, value)
	}
}

// addHost takes variables with one prefix, such as DB_HOST, DB_PORT and DB_USER.
func (f *dependencyFinder) addHost(env userenv.Environment, prefix, name string) {
	get := func(suffixes ...string) (name, value string) {
		for _, suffix := range suffixes {
			if value := env.Get(prefix + suffix); value != "" {
				return prefix + suffix, value
			}
		}
		return "", ""
	}
	d := dependency{host: env.Get(name), source: name}
	d.port, _ = strconv.Atoi(env.Get(prefix + "PORT"))
	_, driver := get("CONNECTION", "DRIVER", "ENGINE", "TYPE", "DIALECT", "CLIENT", "ADAPTER")
	_, d.database = get("DATABASE", "NAME", "DB")
	userVariable, user := get("USER", "USERNAME")
	d.user = user
	d.server = cmp.Or(serverNamed(prefix), serverNamed(driver), findServer(func(s knownServer) bool { return s.port == d.port }), serverNamed(d.host))
	f.add(d)
	if !d.server.hasFixedAccount() {
		return
	}
	if userVariable != "" {
		f.overrides[userVariable] = d.server.user
	}
	if passwordVariable, _ := get("PASSWORD", "PASS", "PWD"); passwordVariable != "" {
		f.overrides[passwordVariable] = d.server.password
	}
}

// hasFixedAccount reports whether the server would refuse the login of the project. It may be nil.
func (s *knownServer) hasFixedAccount() bool {
	return s != nil && !slices.Contains([]string{postgresSystem, smtpSystem, natsSystem}, s.system)
}

func (f *dependencyFinder) addURL(name, value string) {
	address, _ := strings.CutPrefix(value, "jdbc:")
	u, err := url.Parse(address)
	if err != nil || u.Hostname() == "" || u.Scheme == "" {
		return
	}
	d := dependency{server: serverNamed(u.Scheme), host: u.Hostname(), source: name, user: u.User.Username(), database: strings.Trim(u.Path, "/")}
	d.port, _ = strconv.Atoi(u.Port())
	isWebsite := d.server == nil && d.port == 0 // most such links are never called
	if isWebsite {
		return
	}
	f.add(d)
	if d.server != nil && d.server.system == mongoDBSystem {
		f.overrideMongoDBURL(name, u)
		return
	}
	if s := d.server; s.hasFixedAccount() && u.User != nil {
		own := url.URL{Scheme: u.Scheme, Host: u.Host, Path: u.Path}
		switch s.system {
		case rabbitMQSystem:
			own.User = url.UserPassword(s.user, s.password)
			own.Path = "" // it has only the default virtual host
		case mySQLSystem:
			own.User = url.User(s.user)
		}
		f.overrides[name] = strings.TrimSuffix(value, address) + own.String()
	}
}

// overrideMongoDBURL removes what the installed server lacks: an account, TLS, a record in DNS, and the name of another replica set.
func (f *dependencyFinder) overrideMongoDBURL(name string, u *url.URL) {
	query := u.Query()
	needsMore := query.Has("tls") || query.Has("ssl") || query.Has("replicaSet") && query.Get("replicaSet") != mongoDBSetName
	if u.User != nil || u.Scheme != mongoDBSystem || needsMore {
		f.overrides[name] = (&url.URL{Scheme: mongoDBSystem, Host: u.Host, Path: u.Path}).String()
	}
}

// addServices takes those of a Compose file, at the ports that it publishes.
func (f *dependencyFinder) addServices(services []compose.Service) {
	for _, s := range services {
		env := userenv.Environment(s.Container.Env)
		d := dependency{
			server: serverOfImage(s), host: "localhost", source: s.Name, user: env.Get("POSTGRES_USER"),
			database: cmp.Or(env.Get("POSTGRES_DB"), env.Get("MYSQL_DATABASE"), env.Get("MARIADB_DATABASE")),
		}
		for _, m := range s.Mappings {
			if d.port == 0 && (d.server == nil || m.Container == d.server.port) {
				d.port = m.Host
			}
		}
		if d.server != nil || d.port != 0 && s.Build == nil && !isTool(s) {
			f.add(d)
		}
	}
}
