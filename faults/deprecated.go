package faults

import (
	"context"
	"os"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/faults/internal/resource"
	"chaosctl/internal/sys/diskcalls"
	"chaosctl/internal/sys/tracer"
)

// Coverage is defined in package fault.
//
// Deprecated: Use fault.Coverage.
type Coverage = fault.Coverage

// Injection is defined in package fault.
//
// Deprecated: Use fault.Injection.
type Injection = fault.Injection

// NodeSetup is defined in package fault.
//
// Deprecated: Use fault.NodeSetup.
type NodeSetup = fault.NodeSetup

// Param is defined in package fault.
//
// Deprecated: Use fault.Param.
type Param = fault.Param

// Requests is defined in package fault.
//
// Deprecated: Use fault.Requests.
type Requests = fault.Requests

// Setup is defined in package fault.
//
// Deprecated: Use fault.Setup.
type Setup = fault.Setup

// Shared is defined in package fault.
//
// Deprecated: Use fault.Shared.
type Shared = fault.Shared

// Spec is defined in package fault.
//
// Deprecated: Use fault.Spec.
type Spec = fault.Spec

// Target is defined in package fault.
//
// Deprecated: Use fault.Target.
type Target = fault.Target

// NoTargetError is defined in package fault.
//
// Deprecated: Use fault.NoTargetError.
type NoTargetError = fault.NoTargetError

// ParameterError is defined in package fault.
//
// Deprecated: Use fault.ParameterError.
type ParameterError = fault.ParameterError

// ScheduleError is defined in package fault.
//
// Deprecated: Use fault.ScheduleError.
type ScheduleError = fault.ScheduleError

// SyntaxError is defined in package fault.
//
// Deprecated: Use fault.SyntaxError.
type SyntaxError = fault.SyntaxError

// UnhealedError is defined in package fault.
//
// Deprecated: Use fault.UnhealedError.
type UnhealedError = fault.UnhealedError

// UnknownFaultError is defined in package fault.
//
// Deprecated: Use fault.UnknownFaultError.
type UnknownFaultError = fault.UnknownFaultError

// UnsupportedError is defined in package fault.
//
// Deprecated: Use fault.UnsupportedError.
type UnsupportedError = fault.UnsupportedError

// Host is defined in package lab.
//
// Deprecated: Use lab.Host.
type Host = lab.Host

// Impairment is defined in package lab.
//
// Deprecated: Use lab.Impairment.
type Impairment = lab.Impairment

// Link is defined in package lab.
//
// Deprecated: Use lab.Link.
type Link = lab.Link

// Network is defined in package lab.
//
// Deprecated: Use lab.Network.
type Network = lab.Network

// Process is defined in package lab.
//
// Deprecated: Use lab.Process.
type Process = lab.Process

// ErrNodeExited is fault.ErrNodeExited.
//
// Deprecated: Use fault.ErrNodeExited.
var ErrNodeExited = fault.ErrNodeExited

// FilterCommand is the name of fault.FilterProgram.
//
// Deprecated: Use fault.FilterProgram.
const FilterCommand = diskcalls.Command

// ExecFiltered replaces this process by the node that the arguments describe. It returns only if it fails.
//
// Deprecated: Use chaos.ServeChild, which runs fault.FilterProgram.
func ExecFiltered(args []string) error {
	program := fault.FilterProgram()
	for _, p := range append(resource.CPUPressure().Programs, tracer.Programs()...) { // the caller has no commands for them
		if len(args) > 0 && args[0] == p.Name {
			program, args = p, args[1:]
		}
	}
	return program.Main(context.Background(), args, os.Stdin, os.Stdout)
}
