// Package suite has what a described system offers to the user's own test suite, which chaosctl up runs beside it.
package suite

// Port is a port of a node that the suite may expect on localhost.
type Port struct {
	Local  int // on localhost
	Node   int
	Target int // at the node
	IsUDP  bool
	// IsPublished means that the description has chosen Local. Such a port wins against the own port of another node.
	IsPublished bool
}

// Provider is a cluster.Server that knows more about its nodes than their main ports. Config is cluster.NodeConfig, which this
// layer cannot import.
type Provider[Config any] interface {
	// SuitePorts returns the further ports in a cluster of a size.
	SuitePorts(nodes int) []Port
	// RedisNodes returns those that run the installed Redis, on whichever port.
	RedisNodes(nodes int) []int
	// SuiteVariables returns entries NAME=VALUE for the environment of the suite. The node has the addresses that the suite must use.
	SuiteVariables(primary Config) ([]string, error)
}
