package custom

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"math/rand/v2"
	"net"
	"net/url"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"text/template"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/sys/container"
)

// variables are the names in templates. Key and Value exist only in operations on a key.
type variables struct {
	Node    int    // number of the node, from 0
	Name    string // of the node, such as node0
	Host    string // address of the node, without the port
	Port    int
	Address string // host and port
	Dir     string // the node's own data folder
	Peers   list   // addresses of the other nodes
	Nodes   list   // addresses of all nodes
	Key     string
	Value   string

	Expected string // in swap: the value that the key must have
	Prefix   string // in read_all and attach.cleanup: the beginning of the keys that matter

	Hosts      list // of all nodes, without ports
	PeerHosts  list // of the other nodes
	Names      list // host names of all nodes
	PeerNames  list // of the other nodes
	Ports      map[string]int
	Vars       map[string]string
	Folder     string // of the file
	FirstStart bool   // the node has never run; only for its start
	Replaced   bool   // it has joined as a new member; only for its start
	Member     member // in leave and join

	Role     string // of the node
	RoleNode int    // number of the node within its role, from 0
	Roles    map[string]roleNodes

	// In the operations of an application:
	Values map[string]string
	seed   uint64 // of random; 0 elsewhere

	// In the section queue, where Offset is that of the last consumed record:
	Queue, Group, Consumer string
	Partition, Partitions  int

	// In faults:
	Params map[string]string
	For    time.Duration
	PID    int // of the first process of the node

	// In read_all, for services that return pages:
	Next   string // what next found in the page before
	Offset int    // number of rows on earlier pages
	Page   int    // from 1

	disk     string // the folder of the node; with an image, Dir lies in it
	isRemote bool   // the node runs on another host

	unescaped map[string]string // by the escaped texts; see encodeBase64
	escape    func(string) string
}

// list prints as a list with commas. A template can also range over it.
type list []string

func (l list) String() string { return strings.Join(l, ",") }

func (d *Definition) variables(n cluster.NodeConfig) variables {
	v := variables{
		Node: n.Index, Port: d.portOf(n.Index), Dir: n.Dir, Ports: d.ports(n.Index), Vars: valuesOf(d.varsAsParams()), Folder: d.folder, FirstStart: !n.HasRun,
		Replaced: n.Replaced, isRemote: n.Remote, disk: n.Dir,
	}
	if d.hasImage(n.Index) {
		v.Dir = container.OwnDir(n.Dir)
	}
	for i := range n.Addresses {
		v.Nodes, v.Hosts = append(v.Nodes, d.address(n, i)), append(v.Hosts, hostOf(n.Addresses[i]))
		v.Names = append(v.Names, cmp.Or(d.attached(i), &attachedNode{Name: fmt.Sprintf("node%d", i)}).Name)
		if aliases := d.aliases(i); aliases != nil {
			v.Names[i] = aliases[0]
		}
	}
	others := func(all list) list { return slices.Delete(slices.Clone(all), n.Index, n.Index+1) }
	v.Peers, v.PeerHosts, v.PeerNames = others(v.Nodes), others(v.Hosts), others(v.Names)
	v.Address, v.Host, v.Name = v.Nodes[n.Index], v.Hosts[n.Index], v.Names[n.Index]
	if d.Queue != nil {
		v.Partitions = d.Queue.Partitions
	}
	d.addRoles(&v)
	d.addAttached(&v)
	return v
}

func (d *Definition) portOf(node int) int {
	if d.portOfNode != nil {
		return d.portOfNode(node)
	}
	if n := d.attached(node); n != nil {
		_, port, _ := net.SplitHostPort(n.Address)
		number, _ := strconv.Atoi(port) // completeAttach has checked it
		return number
	}
	n, _ := d.node(node)
	return n.Port
}

// address returns the host and port of a node.
func (d *Definition) address(n cluster.NodeConfig, node int) string {
	if _, _, err := net.SplitHostPort(n.Addresses[node]); err == nil {
		return n.Addresses[node]
	}
	return net.JoinHostPort(n.Addresses[node], strconv.Itoa(d.portOf(node)))
}

func expand(text string, v variables) (string, error) {
	t, err := parseTemplate(text)
	if err != nil {
		return "", err
	}
	return execute(t, v)
}

// templateError is a mistake in a template.
type templateError struct {
	line   int // of the text
	reason string
}

func (e *templateError) Error() string { return e.reason }

// newTemplateError returns an error without the parts that are about Go.
func newTemplateError(err error, v variables) error {
	m := regexp.MustCompile(`(?s)^template: :(\d+):(?:\d+: executing "" at <(.*?)>:)? ?(.*)$`).FindStringSubmatch(err.Error())
	if m == nil {
		return err
	}
	line, _ := strconv.Atoi(m[1])
	at, reason := m[2], m[3]
	switch {
	case strings.HasPrefix(reason, "can't evaluate field") && strings.HasSuffix(reason, "roleNodes"):
		reason = fmt.Sprintf("unknown variable %s: %s", at, suggest(fieldsOf[roleNodes](), at[max(0, strings.LastIndex(at, ".")):]))
	case strings.HasPrefix(reason, "can't evaluate field") && strings.HasSuffix(reason, ".member"):
		reason = fmt.Sprintf("unknown variable %s: %s", at, suggest(fieldsOf[member](), at[max(0, strings.LastIndex(at, ".")):]))
	case strings.HasPrefix(reason, "can't evaluate field"):
		field, _, _ := strings.Cut(strings.TrimPrefix(reason, "can't evaluate field "), " ")
		reason = fmt.Sprintf("unknown variable %s: %s", at, v.suggestVariable(field))
	case strings.HasPrefix(reason, "map has no entry for key"):
		reason = fmt.Sprintf("unknown variable %s: %s", at, v.suggestEntry(at))
	case strings.HasPrefix(reason, "function ") && strings.HasSuffix(reason, "not defined"):
		reason += `: write variables with a dot, as {{.Port}}; the functions are ` + functionNames
	case regexp.MustCompile(`illegal number syntax|"[*/%]" in|U\+002[ABDF]`).MatchString(reason):
		reason += `: write arithmetic as {{add .Node 1}}, and variables as {{.Port}}`
	case at != "":
		reason = fmt.Sprintf("{{%s}}: %s", at, reason)
	default:
		reason += `: write variables as {{.Port}}, and two braces that mean themselves as {{"{{"}}`
	}
	return &templateError{line, reason}
}

// suggestVariable says what to write instead of an unknown variable.
func (v variables) suggestVariable(unknown string) string {
	names := fieldsOf[variables]()
	for section, declared := range v.declared() {
		if slices.Contains(declared, strings.ToLower(unknown)) {
			return fmt.Sprintf("did you mean .%s.%s?", section, strings.ToLower(unknown))
		}
	}
	all := "the variables are " + strings.Join(names, " ")
	if nearest := suggest(names, "."+unknown); strings.HasSuffix(nearest, "?") {
		return all + "; " + nearest
	}
	return all
}

// fieldsOf returns the variables of a type, each with its dot.
func fieldsOf[T any]() (names []string) {
	for _, field := range reflect.VisibleFields(reflect.TypeFor[T]()) {
		if field.IsExported() {
			names = append(names, "."+field.Name)
		}
	}
	return names
}

// declared returns the names in the variables whose names the user chooses.
func (v variables) declared() map[string][]string {
	return map[string][]string{
		"Vars": slices.Sorted(maps.Keys(v.Vars)), "Ports": slices.Sorted(maps.Keys(v.Ports)), "Params": slices.Sorted(maps.Keys(v.Params)),
		"Roles": slices.Sorted(maps.Keys(v.Roles)), "Values": slices.Sorted(maps.Keys(v.Values)),
	}
}

// suggestEntry says what to write instead of a variable such as .Vars.x that is not declared.
func (v variables) suggestEntry(variable string) string {
	section, name, _ := strings.Cut(strings.TrimLeft(variable, "$."), ".")
	name, rest, _ := strings.Cut(name, ".")
	if port, isPort := strings.CutPrefix(rest, "Ports."); isPort && v.Roles[name].Nodes != nil {
		return "declare it under roles." + name + ".ports" + suggestName(slices.Collect(maps.Keys(v.Roles[name].Ports)), port)
	}
	if declared := v.declared()[section]; len(declared) > 0 {
		return suggest(declared, name)
	}
	return "declare it under " + cmp.Or(map[string]string{"Ports": "node.ports", "Roles": "roles", "Params": "the params of a fault", "Values": "values, or save of an earlier step"}[section], "vars")
}

func parseTemplate(text string) (*template.Template, error) {
	t, err := template.New("").Funcs(new(expansion).functions(variables{})).Option("missingkey=error").Parse(text)
	if err != nil {
		return nil, newTemplateError(err, variables{})
	}
	for _, defined := range t.Templates() {
		markSteps(defined.Root)
	}
	return t, nil
}

func execute(t *template.Template, v variables) (string, error) {
	out := &expansion{}
	if v.seed != 0 { // the same template draws the same numbers in a retry
		out.random = rand.New(rand.NewPCG(v.seed, uint64(crc32.ChecksumIEEE([]byte(t.Root.String())))))
	}
	err := t.Funcs(out.functions(v)).Execute(out, v)
	if tooLarge, ok := errors.AsType[*cluster.LimitError](err); ok {
		return "", tooLarge
	} else if err != nil {
		return "", newTemplateError(err, v)
	}
	return out.text.String(), nil
}

// inURL escapes what users and services choose, for a path or a query. Vars and parameters may be several parts of a path.
func (v variables) inURL() variables {
	escape := func(text string) string { return strings.ReplaceAll(url.QueryEscape(text), "+", "%20") }
	return v.escaped(escape, func(text string) string { return strings.ReplaceAll(escape(text), "%2F", "/") })
}

// inJSON escapes the same for a JSON string.
func (v variables) inJSON() variables {
	escape := func(text string) string {
		quoted, _ := json.Marshal(text) // a string is always valid
		return string(quoted[1 : len(quoted)-1])
	}
	return v.escaped(escape, escape)
}

func (v variables) escaped(escape, escapeSetting func(string) string) variables {
	v.unescaped, v.escape = map[string]string{}, escape
	for _, text := range []*string{&v.Key, &v.Value, &v.Expected, &v.Next, &v.Prefix, &v.Queue, &v.Group} {
		v.unescaped[escape(*text)], *text = *text, escape(*text)
	}
	v.Vars, v.Params, v.Values = maps.Clone(v.Vars), maps.Clone(v.Params), maps.Clone(v.Values)
	for _, values := range []map[string]string{v.Vars, v.Params, v.Values} {
		for name, value := range values {
			v.unescaped[escapeSetting(value)], values[name] = value, escapeSetting(value)
		}
	}
	return v
}
