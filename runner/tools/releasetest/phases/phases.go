// Package phases runs the phases of a release test that need no faults: the functions of single nodes, replication, and
// migration between databases. It reaches the server by its command line, HTTP and MCP.
package phases

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"chaosctl/cluster/labs/hostlab"
	"chaosctl/cluster/process/child"
	"chaosctl/cluster/sandbox"
	"chaosctl/metrics"
	"chaosctl/runner/event"
)

// Numbers of the phases.
const (
	FunctionalPhase = 1
	FederationPhase = 2
	MigrationPhase  = 3
	ChaosPhase      = 4
)

// Command is the hidden command of chaosctl that calls Serve.
const Command = "phase"

// workDir is on a file system of the sandbox, so that it ends with the sandbox.
const workDir = "/run/chaosctl-phase"

// Task describes a phase that runs in a sandbox.
type Task struct {
	Phase  int    `json:"phase"`
	Node   string `json:"node"`    // only for FunctionalPhase
	Binary string `json:"binary"`  // the server under test, an absolute path
	LogDir string `json:"log_dir"` // for the output of the nodes, an absolute path
	// Hosts run the nodes in place of a sandbox; may be nil.
	Hosts *hostlab.Options `json:"hosts,omitempty"`
}

// Result is the part of a phase's result that all phases have.
type Result struct {
	Phase   int             `json:"phase"`
	Pass    bool            `json:"pass"`
	Verdict metrics.Verdict `json:"verdict"`
	Reasons []string        `json:"reasons"` // why the phase did not pass
}

// newResult returns the result of a phase that has found no problem.
func newResult(phase int) Result {
	return Result{Phase: phase, Pass: true, Verdict: metrics.Pass, Reasons: []string{}}
}

// add records a problem.
func (r *Result) add(v metrics.Verdict, problem string) {
	r.Pass, r.Verdict, r.Reasons = false, metrics.Merge(r.Verdict, v), append(r.Reasons, problem)
}

// failIf records that the server broke a requirement.
func (r *Result) failIf(condition bool, problem string, args ...any) {
	if condition {
		r.add(metrics.Fail, fmt.Sprintf(problem, args...))
	}
}

func (r *Result) failOn(err error) { r.failIf(err != nil, "%v", err) }

// finish replaces the problems by the interruption that caused them if ctx has ended.
func (r *Result) finish(ctx context.Context) {
	if ctx.Err() != nil {
		r.Pass, r.Verdict, r.Reasons = false, metrics.Inconclusive, []string{"the phase was interrupted"}
	}
}

// Run runs a phase in a new sandbox and returns its result as JSON. The executable is chaosctl. Closing stop ends the phase in good
// order, the end of ctx at once.
func Run(ctx context.Context, executable string, t Task, stop <-chan struct{}) (json.RawMessage, error) {
	running, err := child.Start(ctx, child.Options{Executable: executable, Program: Command, Sandboxed: !t.isOnHosts(), Stop: stop}, t)
	if err != nil {
		return nil, fmt.Errorf("start phase %d: %w", t.Phase, err)
	}
	var result json.RawMessage
	err = running.Events(func(e event.Event) {
		if e.Type == event.PhaseFinished {
			result = e.Phase
		}
	})
	if err == nil && result == nil {
		err = errors.New("it ended without a result")
	}
	if err != nil {
		return nil, fmt.Errorf("phase %d: %w", t.Phase, errors.Join(context.Cause(ctx), err))
	}
	return result, nil
}

// Serve runs in the sandbox process. It reads a Task from in and writes an event with the result to out. It stops in good order
// at the end of in or ctx.
func Serve(ctx context.Context, in io.Reader, out io.Writer) error {
	return child.Serve(ctx, in, out, func(ctx context.Context, t Task, parent *child.Parent) error {
		if !t.isOnHosts() {
			if err := sandbox.Enter(); err != nil {
				return err
			}
		}
		result, err := t.run(ctx)
		if err != nil {
			return err
		}
		text, err := json.Marshal(result)
		if err != nil {
			return err
		}
		return parent.Emit(event.Event{Type: event.PhaseFinished, Phase: text})
	})
}

func (t Task) run(ctx context.Context) (any, error) {
	switch t.Phase {
	case FunctionalPhase:
		return t.runFunctional(ctx)
	case FederationPhase:
		return t.runFederation(ctx)
	case MigrationPhase:
		return t.runMigration(ctx)
	}
	return nil, fmt.Errorf("phase %d does not run in a sandbox", t.Phase)
}
