package cluster

// SuitePort is a port of a node that the user's own test suite may expect on localhost.
type SuitePort struct {
	Local  int // on localhost
	Node   int
	Target int // at the node
	IsUDP  bool
	// IsPublished means that the description has chosen Local. Such a port wins against the own port of another node.
	IsPublished bool
}

// SuiteProvider is a Server that tells chaosctl up more about its nodes than their main ports.
type SuiteProvider interface {
	// SuitePorts returns the further ports in a cluster of a size.
	SuitePorts(nodes int) []SuitePort
	// RedisNodes returns those that run the installed Redis, on whichever port.
	RedisNodes(nodes int) []int
	// SuiteVariables returns entries NAME=VALUE for the environment of the suite. The node has the addresses that the suite must use.
	SuiteVariables(primary NodeConfig) ([]string, error)
}
