package faults

import (
	"context"
	"os"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/faults/internal/diskcalls"
	"chaosctl/faults/internal/resource"
)

// Coverage is defined in package fault.
type Coverage = fault.Coverage

// Injection is defined in package fault.
type Injection = fault.Injection

// NodeSetup is defined in package fault.
type NodeSetup = fault.NodeSetup

// Param is defined in package fault.
type Param = fault.Param

// Requests is defined in package fault.
type Requests = fault.Requests

// Setup is defined in package fault.
type Setup = fault.Setup

// Shared is defined in package fault.
type Shared = fault.Shared

// Spec is defined in package fault.
type Spec = fault.Spec

// Target is defined in package fault.
type Target = fault.Target

// NoTargetError is defined in package fault.
type NoTargetError = fault.NoTargetError

// ParameterError is defined in package fault.
type ParameterError = fault.ParameterError

// ScheduleError is defined in package fault.
type ScheduleError = fault.ScheduleError

// SyntaxError is defined in package fault.
type SyntaxError = fault.SyntaxError

// UnhealedError is defined in package fault.
type UnhealedError = fault.UnhealedError

// UnknownFaultError is defined in package fault.
type UnknownFaultError = fault.UnknownFaultError

// UnsupportedError is defined in package fault.
type UnsupportedError = fault.UnsupportedError

// Host is defined in package lab.
type Host = lab.Host

// Impairment is defined in package lab.
type Impairment = lab.Impairment

// Link is defined in package lab.
type Link = lab.Link

// Network is defined in package lab.
type Network = lab.Network

// Process is defined in package lab.
type Process = lab.Process

// ErrNodeExited is fault.ErrNodeExited.
var ErrNodeExited = fault.ErrNodeExited

// FilterCommand is the name of fault.FilterProgram.
const FilterCommand = diskcalls.Command

// ExecFiltered replaces this process by the node that the arguments describe. It returns only if it fails.
func ExecFiltered(args []string) error {
	program := fault.FilterProgram()
	for _, p := range resource.CPUPressure().Programs { // the caller has no commands for them
		if len(args) > 0 && args[0] == p.Name {
			program, args = p, args[1:]
		}
	}
	return program.Main(context.Background(), args, os.Stdin, os.Stdout)
}
