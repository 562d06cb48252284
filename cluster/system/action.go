package system

import (
	"context"
	"time"

	"chaosctl/cluster"
)

// Action is maintenance that an operator may start at any time, such as a compaction. It must keep every guarantee. Schedules name
// it like a fault, with the parameters node and for. A fault with the same name hides it.
type Action struct {
	Name         string
	Summary      string        // one line
	Node         string        // the default of the parameter node; empty for any
	MinNodes     int           // of a cluster in which it can succeed
	Interval     time.Duration // between two runs; 0 selects a short one
	RunsCommands bool          // it uses ActionTarget.Run

	// Run runs the action once, and returns when ctx ends at the latest. An error only means that this run does not count.
	Run func(ctx context.Context, t ActionTarget) error
}

// ActionTarget is the node on which an action runs. It may be down or cut off.
type ActionTarget struct {
	Server cluster.Server // from Kind.Open
	Node   cluster.NodeConfig
	Nodes  []cluster.NodeConfig // all, by index
	Run    cluster.RunFunc
}
