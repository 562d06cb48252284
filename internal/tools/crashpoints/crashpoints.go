// Package crashpoints cuts the power of one node at the flushes of a recorded workload, and checks what it has afterwards.
package crashpoints

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/runner"
	"chaosctl/internal/runner/cycle"
	"chaosctl/internal/sys/child"
	"chaosctl/internal/sys/image"
	"chaosctl/internal/sys/simdisk"
	"chaosctl/internal/sys/simdisk/drive"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/event"
)

const program = "check-crash-points"

// workDir is in the sandbox. It is the same in each run, because services store their own paths.
const workDir = "/run/chaosctl-crash-points"

// Task is a run. Its folder has the task, the recording, the report, and a log for each point that did not pass.
type Task struct {
	Campaign     runner.Campaign `json:"campaign"` // with one node and the fault none
	IncludeStart bool            `json:"include_start,omitempty"`
	TearsAppends bool            `json:"tears_appends,omitempty"`
	// For is how long the recording may wait for rare operations. With 0, it has the writes of the campaign, and all flushes are checked.
	For time.Duration `json:"for_ns,omitempty"`

	Dir      string `json:"dir"`
	IsRepeat bool   `json:"is_repeat,omitempty"` // the folder has the recording already
	Point    int    `json:"point,omitempty"`     // the only one to check; 0 for all
}

// Run checks the points of a task in a sandbox. It passes each to a function, with the number of all.
func Run(ctx context.Context, executable string, t Task, stop <-chan struct{}, handle func(p Point, total int)) (Report, error) {
	report := Report{Seed: t.Campaign.Seed.String(), Dir: t.Dir, Points: []Point{}}
	running, err := child.Start(ctx, child.Options{
		Executable: executable, Program: program, Sandboxed: true, Stop: stop, Secrets: t.Campaign.Secrets,
		Images: image.Dirs(t.Campaign.Images),
	}, t)
	if err != nil {
		return report, err
	}
	var failed error
	err = running.Events(func(e event.Event) {
		var p Point
		switch {
		case e.StopReason != nil:
			failed = e.StopReason
		case e.Type == event.StepStarted:
			failed = json.Unmarshal(e.Step, &report.Coverage)
		case json.Unmarshal(e.Step, &p) == nil:
			report.Points = append(report.Points, p)
			handle(p, report.Total)
		}
	})
	slices.SortFunc(report.Points, func(a, b Point) int { return a.Number - b.Number })
	report.conclude(t)
	return report, errors.Join(failed, err)
}

// Serve returns the child process of Run. It plans the campaign again, with the same function as its parent.
func Serve(newPlan func(runner.Campaign) (*runner.Plan, error)) cluster.Program {
	return child.Task(program, func(ctx context.Context, t Task, parent *child.Parent) error {
		t.Campaign.Dir, t.Campaign.Secrets = t.Dir, parent.Secrets
		plan, err := newPlan(t.Campaign)
		if err == nil {
			err = serve(ctx, t, plan, parent)
		}
		if err == nil || ctx.Err() != nil {
			return nil //nolint:nilerr // the parent knows that it has stopped the run
		}
		reason, ok := errors.AsType[*event.StopReason](err)
		if !ok {
			reason = &event.StopReason{Code: event.HarnessFailed, Message: err.Error()}
		}
		return parent.Emit(event.Event{Type: event.ShardStopped, StopReason: reason})
	})
}

func serve(ctx context.Context, t Task, plan *runner.Plan, parent *child.Parent) (err error) {
	r := plan.FirstRunner()
	parent.Redactor.LearnDetected(plan.Credentials())
	parent.Redactor.LearnFrom(r.Server)
	if r.Lab, err = plan.Place.Open(ctx, 1); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.Lab.Close()) }()
	r.WorkDir, r.Emit = workDir, func(event.Event) {}
	r.Settings.Writes = t.plannedWrites(plan.Service)
	var recorded recording
	if t.IsRepeat {
		if recorded, err = readRecording(t.Dir); err != nil {
			return err
		}
	}
	return withCrashTest(ctx, r, 1, t.IncludeStart, func(test *cycle.CrashTest, disk *simdisk.Disk, dir string) (err error) {
		if t.IsRepeat { // the adapter learns the keys
			err = test.Run(ctx, t.Campaign.Writes, func(done int) bool { return done < len(recorded.History.Operations) })
			err = errors.Join(err, test.EndRecording(ctx))
			test.Recording = recorded.Recording
		} else {
			recorded, err = (&recorder{task: t, test: test, disk: disk, actions: plan.Service.Actions}).record(ctx, dir)
		}
		if err == nil && !t.IsRepeat && t.KeepsRecording() {
			err = writeRecording(t.Dir, recorded)
		}
		if err != nil {
			return err
		}
		return checkPoints(ctx, t, test, recorded, parent)
	})
}

// withCrashTest starts the node of a cycle on a simulated disk, and removes both after a function.
func withCrashTest(
	ctx context.Context, r *cycle.Runner, number int, includeStart bool, use func(test *cycle.CrashTest, disk *simdisk.Disk, dir string) error,
) (err error) {
	dir := filepath.Join(cycle.WorkDir(r.WorkDir, number, r.Reuse), history.NodeName(0))
	if err := errors.Join(simdisk.CheckSimulation(ctx), os.MkdirAll(dir, 0o755)); err != nil {
		return err
	}
	pool, err := simdisk.NewPool(ctx)
	if err != nil {
		return err
	}
	defer pool.Close()
	disk, err := pool.Create(ctx, dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, disk.Close()) }()
	test, err := r.StartCrashTest(ctx, number, disk, includeStart)
	defer func() { err = errors.Join(err, test.Close(ctx)) }()
	if err != nil {
		return err
	}
	return use(test, disk, dir)
}

func checkPoints(ctx context.Context, t Task, test *cycle.CrashTest, recorded recording, parent *child.Parent) error {
	points := recorded.list(t.For > 0)
	coverage := Coverage{Total: len(points), Flushes: len(test.Disk.Flushes) - 1, Writes: len(test.History.Acked())}
	coverage.Skipped = len(recorded.list(false)) - len(points)
	for _, o := range recorded.Operations {
		coverage.Operations = append(coverage.Operations, o.Operation)
	}
	if err := parent.EmitStep(event.StepStarted, coverage); err != nil || t.Point > len(points) {
		return err
	}
	if t.Point > 0 {
		points = points[t.Point-1 : t.Point]
	} else if t.For > 0 {
		points = rareFirst(points)
	}
	for _, p := range points {
		began := time.Now()
		crash, err := t.check(ctx, test, p)
		if err != nil {
			return fmt.Errorf("crash point %d: %w", p.Number, err)
		}
		p.Verdict, p.Findings, p.Acknowledged = crash.Verdict, crash.Findings, crash.Acknowledged
		p.TornAppends, p.NeedsTornAppend = crash.TornAppends, crash.NeedsTornAppend
		p.SectorsKept, p.SectorsLost, p.DurationMS = crash.Loss.Kept, crash.Loss.Lost, metrics.Milliseconds(time.Since(began))
		if p.Verdict != metrics.Pass {
			p.Log = filepath.Join(t.Dir, fmt.Sprintf("point-%d.log", p.Number))
			err = os.WriteFile(p.Log, []byte(parent.Redactor.Text(string(crash.Log))), 0o644)
		}
		if err := errors.Join(err, parent.EmitStep(event.StepFinished, p)); err != nil || p.Verdict == metrics.Fail && t.Campaign.FailFast {
			return err
		}
	}
	return nil
}

// check tears appends at a journal commit, in whose single block nothing else can be torn.
func (t Task) check(ctx context.Context, test *cycle.CrashTest, p Point) (cycle.Crash, error) {
	flush, seed := p.Flush-1, uint64(t.Campaign.Seed)+uint64(p.Number)
	if t.TearsAppends && p.IsTorn && test.Disk.IsCommit(flush) {
		return test.CheckTornAppends(ctx, flush, seed)
	}
	return test.Check(ctx, flush, drive.Tear{IsTorn: p.IsTorn, Seed: seed})
}
