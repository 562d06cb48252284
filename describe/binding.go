package describe

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"chaosctl/cluster/system"
	"chaosctl/describe/internal/request"
)

// bindings derives from the templates of a description how its nodes can share the network of one host. The lab checks the sockets
// that they really open.
type bindings struct {
	*service
	text          string // see effectiveText
	resolvesNames bool
}

// bindingOf implements system.Kind.Binding.
func bindingOf(d *Definition, s *service, node int) (system.Binding, error) {
	b := bindings{
		service:       s,
		text:          effectiveText(d, s.topology),
		resolvesNames: d.Traffic.Names != nil && *d.Traffic.Names,
	}
	if err := b.checkService(); err != nil {
		return system.Binding{}, d.redact(err)
	}
	for _, n := range s.topology.sections { // their ports count like those of the description
		b.text += "\n" + strings.Join(n.fileEnv, "\n")
	}
	return b.of(node)
}

// effectiveText returns the description without its comments, and with the values of its vars.
func effectiveText(d *Definition, t *topology) string {
	return withVars(regexp.MustCompile(`(?m)(^|\s)#.*$`).ReplaceAllString(d.text, ""), t.common.Vars)
}

// withVars replaces each {{.Vars.NAME}} by its value. It appends the values too, because a template may pass them to functions.
func withVars(text string, vars map[string]string) string {
	for _, name := range slices.Sorted(maps.Keys(vars)) {
		action := regexp.MustCompile(`\{\{[- ]*\$?\.Vars\.` + regexp.QuoteMeta(name) + `[- ]*\}\}`)
		text = action.ReplaceAllLiteralString(text, vars[name]) + "\n" + vars[name]
	}
	return text
}

// usesVariable reports whether a template has one of some variables, such as Host|Address, and not just a field of that name.
func usesVariable(template, names string) bool {
	return regexp.MustCompile(`\{\{([^}]*[^\w}])?\.(` + names + `)\b`).MatchString(template)
}

func (b bindings) checkService() error {
	if len(b.launcher.images()) > 0 {
		return errors.New("images and Compose files need namespaces")
	}
	if len(b.topology.standIns) > 0 {
		return errors.New("public_names resolve only in a sandbox")
	}
	const nameAsHost = `Name *\}\}:(\d|\{\{[^}]*Port)|://\{\{[^}]*Name *\}\}|Names *\| *withPort|withPort [^|}]*Names`
	if b.resolvesNames || regexp.MustCompile(nameAsHost).MatchString(b.text) {
		return errors.New("the host names of its nodes do not resolve on the network of this host: use {{.Address}} and {{.Peers}}")
	}
	if address := regexp.MustCompile(`(localhost|\b127(\.\d+){3}|\[::1\]):[1-9]\d*`).FindString(b.text); address != "" {
		return fmt.Errorf("on the network of this host, %s may be another program: use {{.Host}} in the description", address)
	}
	return nil
}

func (b bindings) of(node int) (system.Binding, error) {
	n, path := b.topology.node(node)
	if err := checkFileEnvOnHost(n, path); err != nil {
		return system.Binding{}, err
	}
	if n.User != "" && !n.hasSystemUser {
		if _, ids, err := findUser(n.User); err != nil || int(ids.Uid) != os.Geteuid() {
			return system.Binding{}, fmt.Errorf("%s.user: the nodes can only run as the user of chaosctl: remove the key, or run chaosctl as %s", path, n.User)
		}
	}
	if setting := n.privacy.conflict; setting != "" {
		return system.Binding{}, fmt.Errorf("%s.settings.%s: chaosctl needs the server's TLS to keep other users of this host out: remove it", path, setting)
	}
	binding := system.Binding{
		Port: n.Port, OtherPorts: slices.Sorted(maps.Values(n.Ports)), HasNoPort: n.hasNoPort,
		Socket: n.privacy.socket, OtherSockets: n.privacy.otherSockets, TLS: n.privacy.tls, KeyedOffsets: n.privacy.keyedOffsets,
		IsMySQL: n.system == mySQLSystem || n.system == mariaDBSystem,
	}
	if slices.ContainsFunc(b.requests.all, b.mayUseLocalhost) {
		binding.LocalhostPorts = append([]int{n.Port}, binding.OtherPorts...) // tools such as redis-cli connect there by default
	}
	binding.LocalhostPorts = append(binding.LocalhostPorts, b.foreignPorts()...)
	if n.hasNoPort {
		return binding, nil
	}
	start := startTemplates(n)
	binding.IgnoresHost = !usesVariable(start, "Host|Address|Hosts|Nodes")
	whyFixed := b.whyPortIsFixed(node)
	if !usesVariable(start, "Port|Address|Nodes") {
		whyFixed = "the command gets no {{.Port}}"
	}
	binding.TakesPort = whyFixed == ""
	if n.system == rabbitMQSystem && !binding.TakesPort {
		return binding, fmt.Errorf("%s: RabbitMQ needs free ports on the network of this host, but %s: use {{.Roles.%s.Address}}",
			path, whyFixed, b.topology.roles.Of(node).Name)
	}
	if len(n.Ports) > 0 {
		whyFixed = path + ".ports has fixed numbers"
	}
	if binding.IgnoresHost && whyFixed != "" {
		return binding, fmt.Errorf("%s: the nodes cannot share the network of this host, because %s: let each node listen on {{.Host}}", path, whyFixed)
	}
	return binding, nil
}

// mayUseLocalhost reports whether a request runs a program that may have a default address. The probe of an installed server names
// its address. The tools of PostgreSQL, MySQL and RabbitMQ find it in the environment of the server's steps.
func (b bindings) mayUseLocalhost(r *request.Request) bool {
	for path, n := range b.topology.sections {
		start := b.requests.starts[path]
		if n.system != "" && r == start.ready {
			return false
		}
		hasOwnEnvironment := n.system != "" && n.system != redisSystem && n.system != natsSystem
		if hasOwnEnvironment && slices.Contains(start.all(), r) {
			return false
		}
	}
	return r.Spec().Request == ""
}

// foreignPorts returns the ports that the description names without an address, as in "-p 6379" or "DB_PORT: 5432", and that no node has.
// A mistaken match is harmless unless a program listens there.
func (b bindings) foreignPorts() (ports []int) {
	var own []int
	for node := range max(1, b.topology.roles.Size()) {
		own = append(own, b.topology.portOf(node))
		own = slices.AppendSeq(own, maps.Values(b.topology.ports(node)))
	}
	const numberAsPort = `(?i)(?:port|\s-p|localhost|127\.0\.0\.1\b)["' =:,]*([1-9]\d{1,4})\b`
	for _, match := range regexp.MustCompile(numberAsPort).FindAllStringSubmatch(b.text, -1) {
		port, err := strconv.ParseUint(match[1], 10, 16)
		if err == nil && !slices.Contains(own, int(port)) {
			ports = append(ports, int(port))
		}
	}
	return ports
}

// startTemplates returns all that can tell a node where to listen.
func startTemplates(n *Node) string {
	all := slices.Concat([]string{n.Command}, slices.Collect(maps.Values(n.Env)), slices.Collect(maps.Values(n.Files)))
	for _, step := range n.Init {
		all = append(all, step.Command)
	}
	return strings.Join(all, "\n")
}

// whyPortIsFixed names a part of the description that would not find a node on another port, or returns "".
func (b bindings) whyPortIsFixed(node int) string {
	port := strconv.Itoa(b.topology.portOf(node))
	role := regexp.QuoteMeta("Roles." + b.topology.roles.Of(node).Name + ".")
	withoutKeys := regexp.MustCompile(`(?m)(^|[{,]) *port: *\d+`).ReplaceAllString(b.text, "")
	switch {
	case regexp.MustCompile(`\b` + port + `\b`).MatchString(withoutKeys):
		return "the description repeats the port " + port
	case usesVariable(b.text, "Hosts|PeerHosts|"+role+"Hosts"),
		usesVariable(b.text, role+"Host") && !usesVariable(b.text, role+"Port"),
		regexp.MustCompile(`withPort [^|}]*\.Port\b`).MatchString(b.text):
		return "they expect each other on the same port"
	}
	for _, r := range b.requests.all {
		command := r.Spec().Command
		if r.Spec().Port == port || usesVariable(command, "Host") && !usesVariable(command, "Port|Ports") {
			return r.Path() + " expects them on port " + port
		}
	}
	return ""
}
