package cluster

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"chaosctl/internal/stdlib/each"
)

// SuitePort is a port of a node that a test suite or another node may expect on localhost.
type SuitePort struct {
	Local  int // on localhost
	Node   int
	Target int // at the node
	IsUDP  bool
	// IsPublished means that the description has chosen Local. Such a port wins against the own port of another node.
	IsPublished bool
}

// SuiteProvider is a Server that tells labs and chaosctl up where programs expect its nodes.
type SuiteProvider interface {
	// SuitePorts returns those of a cluster of a size.
	SuitePorts(nodes int) []SuitePort
	// RedisNodes returns those that run the installed Redis, on whichever port.
	RedisNodes(nodes int) []int
	// SuiteVariables returns entries NAME=VALUE for the environment of the suite. The node has the addresses that the suite must use.
	SuiteVariables(primary NodeConfig) ([]string, error)
}

// UnambiguousPorts keeps the first published port with a number. It keeps the own port of a node only if no other one has that number.
func UnambiguousPorts(all []SuitePort) (kept []SuitePort) {
	for _, p := range all {
		hasSameNumber := func(other SuitePort) bool { return other.Local == p.Local && other.IsUDP == p.IsUDP }
		isRival := func(other SuitePort) bool {
			return hasSameNumber(other) && (other.IsPublished || other.Node != p.Node)
		}
		if !slices.ContainsFunc(kept, hasSameNumber) && (p.IsPublished || !slices.ContainsFunc(all, isRival)) {
			kept = append(kept, p)
		}
	}
	return kept
}

// Endpoint is a node as a test suite reaches it.
type Endpoint struct {
	Role, Host, Address string
	Port                int // 0 for none
}

// EndpointVariables returns the variables that name the primary, and the first node of each role.
func EndpointVariables(nodes []Endpoint, primary int) []string {
	env := addressVariables("CHAOS", nodes[primary], nodes)
	for i, n := range nodes {
		if n.Role != "" && (i == 0 || nodes[i-1].Role != n.Role) {
			name := regexp.MustCompile(`\W`).ReplaceAllString(strings.ToUpper(n.Role), "_")
			env = append(env, addressVariables("CHAOS_"+name, n, nodes)...)
		}
	}
	return env
}

// addressVariables describes a node, and all nodes of its role.
func addressVariables(prefix string, n Endpoint, all []Endpoint) []string {
	host := prefix + "_HOST=" + n.Host
	if n.Port == 0 {
		return []string{host}
	}
	peers := each.Filter(all, func(other Endpoint) bool { return other.Role == n.Role })
	addresses := each.Map(peers, func(peer Endpoint) string { return peer.Address })
	return []string{host, fmt.Sprint(prefix, "_PORT=", n.Port), prefix + "_ADDRESS=" + n.Address, prefix + "_NODES=" + strings.Join(addresses, ",")}
}
