package cluster

import "time"

// Facts holds what a description says about its service beyond the methods of the adapter. An adapter in Go has the zero value.
type Facts struct {
	IsDescribed bool
	IsCompose   bool // the nodes are the services of a Compose file

	Folder      string      // of the description
	Allowed     []string    // the exceptions from its confinement
	Confinement Confinement // of the newest cluster; nil in a lab without one

	// The adapter has the methods for these operations, but the service does not offer them. With a persistent client, the fields
	// are valid after Connect.
	LacksKeys, LacksRead, LacksDelete, LacksSwap bool

	HasOnlyQueues bool                  // it has queues, and cannot write keys
	IsApplication bool                  // it has operations, or tests whose calls may get faults
	HasLedger     bool                  // an invariant compares the data with the changes that clients have sent
	Tmp           string                // the key tmp, or ""
	StopGrace     map[int]time.Duration // the stop_grace_period of a Compose file, by node
	StandIns      map[int]StandIn       // by node
	Decrypts      map[int]bool          // the key decrypt, for the nodes that have it
}

// StandIn is a node that takes the place of public servers.
type StandIn struct {
	Names       []string // in lower case; one may begin with "*."
	PublicPorts []int    // that lead to Port
	Port        int
}

// Described is a Server that is built from a description.
type Described interface {
	Facts() Facts
}

// FactsOf returns the zero value unless the server is Described.
func FactsOf(s Server) Facts {
	if d, ok := s.(Described); ok {
		return d.Facts()
	}
	return Facts{}
}
