// Package lifecycle describes the order in which the nodes and jobs of a cluster start, and how they restart.
package lifecycle

import (
	"context"
	"os/exec"

	"chaosctl/internal/stdlib/each"
)

// Plan is the graph of starts of one cluster.
type Plan struct {
	Units []Unit                      // the nodes by their indexes, and then the jobs
	Close func(context.Context) error // follows the end of all units; may be nil
}

// Unit is a node or a job. Its functions may be nil.
type Unit struct {
	Job *Job // nil for a node

	// Needs must have happened before its first start.
	Needs []Edge
	// Prefers only get a head start, because they may wait for this unit. If it fails before them, it starts once more after them.
	Prefers []Edge

	Policy  RestartPolicy
	Guests  []int // the other units that mount a part of its disk
	Writers []int // those of them that may write there

	AwaitHealthy func(context.Context) error
	Watch        func(context.Context) // accompanies each run
	DiskIdle     func()                // precedes a start on its disk while neither it nor a guest runs
}

// Job is a command that runs to its end, with an address of its own.
type Job struct {
	Name       string
	Dir        string
	Command    func() *exec.Cmd
	OnStart    func() // called before it runs; may be nil
	IsOptional bool   // a failure completes it too
}

// Edge waits for an event of a unit.
type Edge struct {
	Unit  int
	Event Event
}

// EdgesTo returns the edges that wait for one event of some units.
func EdgesTo(units []int, event Event) []Edge {
	return each.Map(units, func(unit int) Edge { return Edge{Unit: unit, Event: event} })
}

// Event is a step in the first start of a unit. Each one implies those before it.
type Event int

// The events of a unit.
const (
	Started Event = iota
	Healthy
	Ready // a node accepts requests, or a job has completed
	SetUp
)
