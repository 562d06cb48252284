package lifecycle

import (
	"os/exec"
	"time"
)

// Controls give cycles and faults the parts of a Plan that concern one node.
type Controls struct {
	Supervisor Supervisor // nil without a restart policy
	Guests     []int      // the other nodes that mount a part of its disk
	Writers    []int      // the units that may write to its disk
	Jobs       []*Job     // of the whole cluster

	// Vacate kills every container that mounts its disk, before a fault replaces that. None starts until release is called.
	Vacate func() (awaitEnds, release func())
	// Redeploy has the jobs run again, with changed commands. The next start of the node follows those that it needs. If it is the
	// last one of a deployment, the other jobs follow it.
	Redeploy func(change func(*exec.Cmd), isLast bool)
}

// Supervisor applies the restart policy of a node.
type Supervisor interface {
	// IsRestarting reports whether the node has ended by itself, will return, and is not ready yet.
	IsRestarting() bool
	// Covers reports whether the policy covers the exit of a run, counted from 0.
	Covers(run int) bool
	// Restarts returns those that it has made, oldest first.
	Restarts() []Restart
	// Disable leaves the node down after its future runs.
	Disable()
}

// Restart is lab.Restart.
type Restart struct{ Started, Ready time.Time }

// controlled is a node whose lab follows a Plan.
type controlled interface{ Controls() Controls }

// ControlsOf returns the controls of a node, or of the process that a fault has of it. Without any, the functions do nothing.
func ControlsOf(node any) Controls {
	if c, ok := node.(controlled); ok {
		return c.Controls()
	}
	nothing := func() {}
	return Controls{
		Vacate:   func() (func(), func()) { return nothing, nothing },
		Redeploy: func(func(*exec.Cmd), bool) {},
	}
}
