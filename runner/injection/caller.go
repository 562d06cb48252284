package injection

import (
	"context"
	"errors"
	"io"
	"os/exec"
	"slices"
	"syscall"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
)

var errOnlyLinks = errors.New("the caller gets only faults on its links")

// SeesCaller reports whether a fault changes or watches links. All other faults get the same cluster as in a cycle.
func SeesCaller(f fault.Fault) bool {
	return f.Spec.ActsOnLinks() || slices.Contains(f.Spec.Needs.Lab, lab.Connections)
}

// callerNode is the lab.Node and the lab.Process of Blueprint.Caller. It always runs, and has nothing but an address.
type callerNode struct{ config cluster.NodeConfig }

func (n callerNode) Config() cluster.NodeConfig         { return n.config }
func (n callerNode) Process() lab.Process               { return n }
func (callerNode) WrapCommand(func(*exec.Cmd) error)    {}
func (callerNode) Start(context.Context) error          { return errOnlyLinks }
func (callerNode) Kill(context.Context) error           { return errOnlyLinks }
func (callerNode) Run(context.Context, *exec.Cmd) error { return errOnlyLinks }
func (callerNode) Log() (io.ReadCloser, error)          { return nil, errOnlyLinks }
func (callerNode) Signal(syscall.Signal) error          { return errOnlyLinks }
func (callerNode) Running() bool                        { return true }
func (callerNode) Exits() []cluster.Exit                { return nil }
func (callerNode) Usage(context.Context) lab.Usage      { return lab.Usage{} }
func (callerNode) PID() int                             { return 0 }
func (callerNode) PIDs() ([]int, error)                 { return nil, nil }
func (callerNode) Exited() <-chan struct{}              { return nil }
func (callerNode) ThreadStates() ([]byte, error)        { return nil, nil }
