package history

import (
	"strconv"
	"strings"

	"chaosctl/internal/stdlib/each"
)

// Label returns the name of a node for people: "db/node3", or "node3" without roles. Identifiers and file names use NodeName.
func (r Roles) Label(node int) string {
	name := NodeName(node)
	if role := r.Of(node).Name; node >= 0 && role != "" && role != name {
		return role + "/" + name
	}
	return name
}

// Labels returns the labels of nodes, separated by commas.
func (r Roles) Labels(nodes []int) string {
	return strings.Join(each.Map(nodes, r.Label), ", ")
}

// LabelOf returns the label for a NodeName, and any other string unchanged.
func (r Roles) LabelOf(name string) string {
	if node, err := strconv.Atoi(strings.TrimPrefix(name, "node")); err == nil && NodeName(node) == name {
		return r.Label(node)
	}
	return name
}
