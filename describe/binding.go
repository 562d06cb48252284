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
	return nil
}

func (b bindings) of(node int) (system.Binding, error) {
	n, path := b.topology.node(node)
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
		IsMySQL: n.system == mySQLSystem || n.system == mariaDBSystem, AdvertisesAddress: n.system == mongoDBSystem,
	}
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
