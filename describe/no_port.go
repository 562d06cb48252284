package describe

import (
	"strconv"
	"strings"

	"github.com/goccy/go-yaml/ast"
)

// nodeSection is a Node or a role.
type nodeSection interface{ section() *Node }

func (n *Node) section() *Node { return n }

func (n *Node) isReadyAtOnce() bool { return n.hasNoPort && n.Ready == nil && n.Image == "" }

// portWord reads a word in place of the port of a node. It reports whether it has dealt with the value.
func (d *decoder) portWord(path string, value ast.Node, n *Node) bool {
	value = d.resolve(value)
	text, _ := scalar(value)
	if n.hasNoPort = text == "none"; n.hasNoPort {
		n.Port = 0 // << may have merged one
		return true
	}
	if _, err := strconv.Atoi(text); err != nil && value.Type() == ast.StringType && strings.HasPrefix(path, "roles.") {
		d.add(path, "%s must be a whole number without quotes, or none", describe(value))
		return true
	}
	return false
}

// checkWithoutPort finds the keys that contradict port: none.
func checkWithoutPort(d *Definition, m *mistakes, path string, n *Node) {
	switch r := d.Roles[strings.TrimPrefix(path, "roles.")]; {
	case !n.hasNoPort:
		return
	case d.Attach != nil:
		m.add(path+".port", "each node under attach needs a port: give a number")
	case (r == nil || isTrue(r.Serves)) && !d.needsNoWorkload:
		m.add(path+".port", "none is for a role with serves: false; give the port that clients connect to")
	}
	m.forbid(path+".form_cluster", "it waits for the port of the role, which has none: use setup")
	operations := map[string]*Operation{path + ".ready": n.Ready}
	for i := range n.Setup {
		operations[stepName(path+".setup", i, n.Setup)] = &n.Setup[i]
	}
	for i := range n.AfterStart {
		operations[stepName(path+".after_start", i, n.AfterStart)] = &n.AfterStart[i]
	}
	for name, o := range operations {
		if o != nil && o.Request != "" && o.Port == "" && o.At == "" {
			m.add(name, "the role has no port for this request: give a command, or give the request a port")
		}
	}
}
