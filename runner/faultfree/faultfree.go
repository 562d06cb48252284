// Package faultfree runs built-in and described systems without faults: to find out whether chaosctl can use them, and to measure
// their speed.
//
// Deprecated: Use chaostest.CheckSystem, or the commands chaosctl check-system and chaosctl bench.
package faultfree

import (
	"context"
	"io"
	"time"

	"chaosctl/cluster/systems"
	"chaosctl/internal/runner"
	"chaosctl/internal/runner/catalog"
	enginecycle "chaosctl/internal/runner/cycle"
	"chaosctl/internal/tools/checksystem"
	"chaosctl/runner/cycle"
)

// Command is the first argument of a child process that calls Serve.
const Command = checksystem.Program

// Step is the result of one step of a check.
type Step = checksystem.Step

// Task describes a cluster and what to do with it.
type Task struct {
	systems.Selection
	cycle.Settings
	Binary  string        `json:"binary"`            // the program of the system, an absolute path
	DataDir string        `json:"data_dir"`          // for a benchmark, an absolute path
	Clients []int         `json:"clients,omitempty"` // of a benchmark; empty for a check
	Time    time.Duration `json:"time,omitempty"`    // of the measurement with each number of clients
}

// Run runs a task in a new sandbox and passes on its results. The executable is chaosctl. Closing stop ends the task in good order,
// the end of ctx at once.
func Run[Result any](ctx context.Context, executable string, t Task, stop <-chan struct{}, handle func(Result)) error {
	return checksystem.Run(ctx, executable, checksystem.Task{
		Selection: runner.Selection(t.Selection), Settings: enginecycle.Settings(t.Settings),
		Binary: t.Binary, DataDir: t.DataDir, Clients: t.Clients, Time: t.Time,
	}, stop, handle)
}

// Serve runs in the sandbox process. It reads a Task from in and writes an event with each result to out.
func Serve(ctx context.Context, in io.Reader, out io.Writer) error {
	extend := func(c runner.Campaign) (runner.Registry, error) { return catalog.Extend(catalog.Builtin(), c) }
	return checksystem.Serve(extend).Main(ctx, nil, in, out)
}
