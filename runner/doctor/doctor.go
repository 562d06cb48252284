// Package doctor finds out which built-in faults this host can inject, by injecting each into idle processes in a sandbox.
//
// Deprecated: Use chaostest.CheckFaults, or the command chaosctl doctor.
package doctor

import (
	"context"
	"io"

	"chaosctl/faults"
	"chaosctl/internal/runner"
	"chaosctl/internal/runner/catalog"
	"chaosctl/internal/sys/child"
	"chaosctl/internal/sys/programs"
	"chaosctl/internal/tools/doctor"
)

// FaultSupport says whether this host can inject a fault.
type FaultSupport = doctor.FaultSupport

// The first arguments of child processes.
const (
	ProbeCommand = doctor.ProbeProgram // calls ServeProbe
	IdleCommand  = doctor.IdleProgram  // calls ServeIdle
)

// Run probes every built-in fault. The executable is chaosctl.
func Run(ctx context.Context, executable string) []FaultSupport {
	r := catalog.Builtin()
	for i := range r.Faults {
		r.Faults[i].Spec.Needs.Janitor = "" // the executable may know only the commands above
	}
	return doctor.Run(ctx, r, runner.Campaign{}, doctor.Options{Executable: executable})
}

// ServeProbe runs in the sandbox process. It reads a fault from in, injects it into idle processes,
// heals it, and writes one event to out.
func ServeProbe(ctx context.Context, in io.Reader, out io.Writer) error {
	return child.Serve(programs.With(ctx, faults.FilterCommand), in, out, func(ctx context.Context, t doctor.Task, parent *child.Parent) error {
		return doctor.Probe(context.WithoutCancel(ctx), catalog.Builtin(), t, parent) // in may end after the fault
	})
}

// ServeIdle answers requests, keeps sending them to its peers, and keeps writing to a file in its working directory, so that
// every fault has something to affect. It returns when ctx ends.
func ServeIdle(ctx context.Context, listen string, peers []string) error {
	return doctor.ServeIdle(ctx, listen, peers)
}
