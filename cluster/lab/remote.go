package lab

import (
	"context"
	"os/exec"
	"time"
)

// UnavailableError reports that a lab cannot be used, for example because a host cannot be reached. Nothing was started.
type UnavailableError struct{ Err error }

func (e *UnavailableError) Error() string { return e.Err.Error() }
func (e *UnavailableError) Unwrap() error { return e.Err }

// Remote is a Lab that can lose its hosts. What a cycle has seen then says nothing about the service.
type Remote interface {
	// Lost is closed once Err returns an error.
	Lost() <-chan struct{}
	// Err returns why the lab can no longer be used, or nil.
	Err() error
}

// Mirror is a Node whose directory on this host stands for one on another host. Changes to it reach the node at its next start.
type Mirror interface {
	// FetchFiles makes the directory on this host equal to that of the node.
	FetchFiles(ctx context.Context) error
}

// Guarded is a Node on a host that outlives chaosctl.
type Guarded interface {
	// Guard has the host run a command if chaosctl ends or loses the host before it calls forget. The text says what the command does.
	Guard(ctx context.Context, what string, undo *exec.Cmd) (forget func(context.Context) error, err error)
}

// Supervised is a Node that another program may start again.
type Supervised interface {
	// SupervisorRestarts returns those starts, oldest first.
	SupervisorRestarts() []Restart
}

// Restart is a start of a node that chaosctl has not asked for.
type Restart struct {
	Started time.Time // the earliest possible time
	Ready   time.Time // zero unless the node was seen to accept requests
}
