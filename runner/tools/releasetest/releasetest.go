// Package releasetest is the release test of ai-memory: three phases without faults, and then a campaign.
package releasetest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/labs/hostlab"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics"
	"chaosctl/reports"
	"chaosctl/reports/site"
	"chaosctl/reports/verify"
	"chaosctl/runner"
	"chaosctl/runner/campaign"
	"chaosctl/runner/event"
	"chaosctl/runner/tools/releasetest/phases"
)

// Faults returns those of a gate that names none.
func Faults() []string {
	return []string{"kill_primary_mid_write", "partition_minority", "drop_random_acks", "clock_skew_peer"}
}

// Program returns the child process that runs a phase.
func Program() cluster.Program {
	return cluster.Program{Name: phases.Command, Main: func(ctx context.Context, _ []string, in io.Reader, out io.Writer) error {
		return phases.Serve(ctx, in, out)
	}}
}

// Gate holds the settings of a release gate.
type Gate struct {
	Plan       *campaign.Plan   // the last phase; its folder is that of the gate
	Ref        string           // the tested version
	Database   *phases.Database // of the user; nil for a server of its own
	Executable string           // with Program
}

// Options connect a gate to its caller.
type Options struct {
	Begin  func()       // called once the folder is locked
	Report func(string) // gets a line about each phase
	Handle func(event.Event) error
	Finish func(Result) // called with the stored result, while the folder is still locked
	Stop   <-chan struct{}
}

// Result is the outcome of a gate.
type Result struct {
	Summary reports.GateSummary
	Report  verify.Report
	Chaos   runner.Result
	NotRun  []string // why phases did not run
	Index   string   // the first page of its website

	results []json.RawMessage // the content of the phase files
}

// siteDir is the folder with the website, within that of the campaign.
const siteDir = "site"

// Run runs all phases in a new folder, and stores the result.
func (g Gate) Run(ctx context.Context, o Options) (r Result, err error) {
	g.Plan.Phases = phases.ChaosPhase
	lock, err := g.Plan.Begin()
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, lock.Release()) }()
	o.Begin()
	started := time.Now()
	if r, err = g.runPhases(ctx, o); err != nil {
		return r, err
	}
	r.Report, r.Summary = g.summarize(r, started)
	if err := reports.WriteGateSummary(g.Plan.Dir, r.Summary); err != nil {
		return r, &campaign.StoreError{Err: err}
	}
	pages, err := site.Build(g.Plan.Registry.Checkers, filepath.Join(g.Plan.Dir, siteDir), []string{g.Plan.Dir})
	if err != nil {
		return r, &campaign.StoreError{Err: err}
	}
	r.Index = pages.Index
	o.Finish(r)
	return r, nil
}

// runPhases runs one phase after the other, also after a failure. Closing o.Stop skips the rest.
func (g Gate) runPhases(ctx context.Context, o Options) (r Result, err error) {
	for _, task := range []phases.Task{
		{Phase: phases.FunctionalPhase, Node: "a"}, {Phase: phases.FunctionalPhase, Node: "b"}, {Phase: phases.FunctionalPhase, Node: "c"},
		{Phase: phases.FederationPhase}, {Phase: phases.MigrationPhase},
	} {
		if wait.IsClosed(o.Stop) {
			continue
		}
		if task.Phase == phases.MigrationPhase && g.Database == nil && !phases.HasPostgres() {
			r.NotRun = append(r.NotRun, fmt.Sprintf("phase %d did not run: PostgreSQL is not installed: install the package postgresql or give --postgres", task.Phase))
			o.Report(r.NotRun[0])
			continue
		}
		began := time.Now()
		result, err := g.runPhase(ctx, task, o.Stop)
		if ctx.Err() != nil {
			return r, context.Cause(ctx)
		}
		if err != nil {
			r.NotRun = append(r.NotRun, err.Error())
			o.Report(err.Error())
			continue
		}
		o.Report(formatPhase(task, result, time.Since(began)))
		if verdictOf(result) == metrics.Inconclusive { // it was interrupted
			continue
		}
		if err := r.store(g.Plan.Dir, reports.PhaseFile(task.Phase, task.Node), result); err != nil {
			return r, err
		}
	}
	err = g.runChaos(ctx, o, &r)
	return r, err
}

func (g Gate) runPhase(ctx context.Context, task phases.Task, stop <-chan struct{}) (json.RawMessage, error) {
	if task.Phase == phases.MigrationPhase && g.Database != nil {
		return phases.Migrate(ctx, g.Plan.Binary, filepath.Join(g.Plan.Dir, ".work", "migration"), g.Plan.ID, *g.Database, stop)
	}
	if task.Binary = g.Plan.Binary; len(g.Plan.Hosts) > 0 {
		task.Hosts = &hostlab.Options{Hosts: g.Plan.Hosts, Agents: g.Plan.Agents, Programs: []string{g.Plan.Binary}}
	}
	task.LogDir = filepath.Join(g.Plan.Dir, "logs", fmt.Sprintf("phase%d%s", task.Phase, task.Node))
	result, err := phases.Run(ctx, g.Executable, task, stop)
	if err == nil && verdictOf(result) == metrics.Pass {
		err = os.RemoveAll(task.LogDir)
		_ = os.Remove(filepath.Dir(task.LogDir)) // fails if another phase has left its logs there
	}
	return result, err
}

func verdictOf(result json.RawMessage) metrics.Verdict {
	var r phases.Result
	if json.Unmarshal(result, &r) != nil {
		return metrics.Inconclusive
	}
	return r.Verdict
}

func formatPhase(task phases.Task, result json.RawMessage, took time.Duration) string {
	line := fmt.Sprintf("phase=%d", task.Phase)
	if task.Node != "" {
		line += " node=" + task.Node
	}
	return fmt.Sprintf("%s duration_ms=%d result=%v", line, took.Milliseconds(), verdictOf(result))
}

func (r *Result) store(dir, file string, result json.RawMessage) error {
	if err := reports.WritePhase(dir, file, result); err != nil {
		return &campaign.StoreError{Err: err}
	}
	r.results = append(r.results, result)
	return nil
}

// runChaos runs the phase with faults, as chaosctl run does.
func (g Gate) runChaos(ctx context.Context, o Options, r *Result) (err error) {
	r.Chaos, err = g.Plan.RunCycles(ctx, campaign.Options{Stop: o.Stop, Handle: o.Handle})
	if err != nil || !r.HasCycles() {
		return err
	}
	result, err := phases.NewChaos(r.Chaos.Summary, g.Plan.Cycles, g.Plan.Writes)
	if err != nil {
		return err
	}
	return r.store(g.Plan.Dir, reports.PhaseFile(phases.ChaosPhase, ""), result)
}

// HasCycles reports whether the last phase began.
func (r Result) HasCycles() bool {
	return slices.ContainsFunc(r.Chaos.Summary.Faults, func(f metrics.FaultSummary) bool { return f.TotalCycles > 0 })
}

// summarize derives the verdict from the stored files, as chaosctl verify does.
func (g Gate) summarize(r Result, started time.Time) (verify.Report, reports.GateSummary) {
	report := verify.Gate(g.Plan.Dir, r.Chaos.Summary)
	s := reports.GateSummary{Summary: r.Chaos.Summary, Phases: append([]json.RawMessage{}, r.results...)}
	s.AIMemoryGitRef, s.StartedAt, s.CompletedAt = g.Ref, started.UTC(), time.Now().UTC()
	s.DurationS = metrics.Milliseconds(s.CompletedAt.Sub(s.StartedAt)) / 1000
	s.Verdict, s.OverallPass = report.Verdict, report.Verdict == metrics.Pass
	s.Reasons = slices.Concat([]string{}, r.NotRun, report.Reasons)
	return report, s
}
