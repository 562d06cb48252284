// Package crashpoints cuts the power of one node at every flush of a recorded workload, and checks what it has afterwards.
package crashpoints

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/runner"
	"chaosctl/internal/runner/cycle"
	"chaosctl/internal/sys/child"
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

	Dir      string `json:"dir"`
	IsRepeat bool   `json:"is_repeat,omitempty"` // the folder has the recording already
	Point    int    `json:"point,omitempty"`     // the only one to check; 0 for all
}

// Run checks the points of a task in a sandbox. It passes each to a function, with the number of all.
func Run(ctx context.Context, executable string, t Task, stop <-chan struct{}, handle func(p Point, total int)) (Report, error) {
	report := Report{Seed: t.Campaign.Seed.String(), Dir: t.Dir, Points: []Point{}}
	running, err := child.Start(ctx, child.Options{Executable: executable, Program: program, Sandboxed: true, Stop: stop}, t)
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
	report.conclude(t)
	return report, errors.Join(failed, err)
}

// Serve returns the child process of Run. It plans the campaign again, with the same function as its parent.
func Serve(newPlan func(runner.Campaign) (*runner.Plan, error)) cluster.Program {
	return child.Task(program, func(ctx context.Context, t Task, parent *child.Parent) error {
		t.Campaign.Dir = t.Dir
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
	if r.Lab, err = plan.Place.Open(ctx, 1); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.Lab.Close()) }()
	r.WorkDir, r.Emit = workDir, func(event.Event) {}
	dir := filepath.Join(cycle.WorkDir(workDir, 1, 1), history.NodeName(0))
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
	test, err := r.RecordCrashTest(ctx, disk, t.IncludeStart) // also for a repeat: the adapter learns the keys
	defer func() { err = errors.Join(err, test.Close(ctx)) }()
	switch {
	case err != nil:
	case t.IsRepeat:
		test.Recording, err = readRecording(t.Dir)
	default:
		err = writeRecording(t.Dir, test.Recording)
	}
	if err != nil {
		return err
	}
	return checkPoints(ctx, t, test, parent)
}

func checkPoints(ctx context.Context, t Task, test *cycle.CrashTest, parent *child.Parent) error {
	points := list(test.Recording)
	coverage := Coverage{Total: len(points), Flushes: len(test.Disk.Flushes) - 1, Writes: len(test.History.Acked())}
	if err := parent.EmitStep(event.StepStarted, coverage); err != nil || t.Point > len(points) {
		return err
	}
	if t.Point > 0 {
		points = points[t.Point-1 : t.Point]
	}
	for _, p := range points {
		began := time.Now()
		crash, err := test.Check(ctx, p.Flush-1, drive.Tear{IsTorn: p.IsTorn, Seed: uint64(t.Campaign.Seed) + uint64(p.Number)})
		if err != nil {
			return fmt.Errorf("crash point %d: %w", p.Number, err)
		}
		p.Verdict, p.Findings, p.Acknowledged = crash.Verdict, crash.Findings, crash.Acknowledged
		p.SectorsKept, p.SectorsLost, p.DurationMS = crash.Loss.Kept, crash.Loss.Lost, metrics.Milliseconds(time.Since(began))
		if p.Verdict != metrics.Pass {
			p.Log = filepath.Join(t.Dir, fmt.Sprintf("point-%d.log", p.Number))
			err = os.WriteFile(p.Log, crash.Log, 0o644)
		}
		if err := errors.Join(err, parent.EmitStep(event.StepFinished, p)); err != nil || p.Verdict == metrics.Fail && t.Campaign.FailFast {
			return err
		}
	}
	return nil
}

// list returns two points for each flush, and for the end of the recording. Without sectors in the cache, nothing can be torn.
func list(r cycle.Recording) []Point {
	var points []Point
	for i, flush := range r.Disk.Flushes {
		p := Point{Number: len(points) + 1, Flush: i + 1, IsEnd: i+1 == len(r.Disk.Flushes), IsStart: flush.At < r.Ready}
		if points = append(points, p); len(flush.Cached) > 0 {
			p.Number, p.IsTorn = p.Number+1, true
			points = append(points, p)
		}
	}
	return points
}
