package crashpoints

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"chaosctl/cluster/disk/durable"
	"chaosctl/cluster/disk/simdisk"
	"chaosctl/cluster/hook/diskcalls"
	"chaosctl/cluster/system"
	"chaosctl/faults/fault"
	"chaosctl/internal/input/faultexpr"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner"
	"chaosctl/runner/crashplan"
	"chaosctl/runner/cycle"
	"chaosctl/runner/schedule"
	"chaosctl/runner/tools/crashpoints/crashnode"
)

// crashCycle is a cycle whose schedule has crash points.
type crashCycle struct {
	task     Task
	options  schedule.Options
	fault    fault.Fault // of the schedule
	service  system.Kind
	without  []string // the kinds of faults that a search leaves out
	known    knownFailures
	hasPeers bool   // in the other cycles of the campaign
	sweep    *sweep // nil unless the campaign has runner.Sweep

	decisive      crashnode.Crash
	decisivePoint Point
	gravity       gravity   // of that point
	trials        []Point   // that follow the points of the recording
	isOver        bool      // a point has ended the cycle
	deadline      time.Time // of a cycle that does not check all points
	checked       int
	hasStarted    bool
	hasExited     bool // by itself
	hasLeftovers  bool // unsynced data outside its folder
}

// RunCycle runs a cycle whose schedule has crash points. Its result is that of the first point that fails, or else of the first that
// does not pass, or else of the one with the best evidence.
func RunCycle(ctx context.Context, plan *runner.Plan, r *cycle.Runner, number int) cycle.Result {
	began := time.Now()
	c := &crashCycle{
		task: taskOf(plan.Campaign, r, number), options: r.Schedule.Options, service: plan.Service,
		fault: r.Schedule.Faults()[0], hasPeers: plan.Nodes > 1,
	}
	own := *r
	own.Settings.Writes = c.task.firstWrites(plan.Service)
	node := own
	if plan.Search != nil {
		c.without = plan.Search.Without
	}
	if isReplay := plan.Repeat != nil || r.Policy.StopsAtKnownFailure; plan.Sweep == nil && !isReplay {
		c.known = knownFailures{entries: plan.Known, runner: &own, cycle: number}
	}
	if c.checksAll() { // the workload follows the schedule's text, and must be the same for each use of a stored recording
		node.Schedule, _ = schedule.Parse(nil, "none")
	}
	if plan.Sweep != nil {
		c.sweep = &sweep{task: c.task, runner: r}
		node.WorkDir = c.sweep.workDir(plan.Place)
	}
	err := c.run(ctx, &node, number)
	if err == nil && c.gravity != newFailure { // each trial ends with a crash or a stop, and would only show that bug again
		live := liveChecker{task: c.task, service: c.service, runner: &node, number: number, options: c.testOptions(), skips: map[reaction]error{}}
		err = c.checkPoints(ctx, c.trials, c.deadline, live.check)
	}
	if err == nil && c.checked == 0 {
		err = crashnode.ErrNoPoint
	}
	c.decisive.Checked = c.checked
	c.decisive.HasStarted = c.hasStarted
	result := crashnode.CycleResult(ctx, &own, number, began, c.decisive, err)
	if c.sweep != nil {
		if c.hasLeftovers && result.Record.Verdict == metrics.Pass { // other campaigns have the control for losses
			err = errors.Join(err, c.sweep.checkOutside(ctx, node, &result.Record))
		}
		c.sweep.finish(ctx, &result, c.decisive, err)
	}
	return result
}

func (c *crashCycle) checksAll() bool { return c.options.CrashPoints == schedule.AllCrashPoints }

func (c *crashCycle) testOptions() crashnode.Options {
	o := crashnode.Options{FromStart: c.task.IncludeStart, SeesReads: c.task.Errors}
	if !c.checksAll() {
		o.MaxGrace = max(c.task.For, time.Second)
	}
	return o
}

// run checks the points of a recording. It prefers the model, which has the states of more file systems.
// That cannot rebuild the overlay of an image.
func (c *crashCycle) run(ctx context.Context, r *cycle.Runner, number int) (err error) {
	var stored *recording
	if c.task.IsRepeat {
		if stored, err = readRecording(c.task.Dir); err != nil {
			return err
		}
	}
	if stored == nil || stored.hasPhases() {
		r.Settings.Concurrency = min(r.Settings.Concurrency, r.Settings.Writes)
		r.Settings.Writes += laterWrites(r.Settings.Writes) + crashnode.ReopeningOperations
	}
	mayUseDrive := (stored == nil || !stored.IsModelled()) && fault.CheckSimulatedDisks() == nil
	switch {
	case stored != nil && !stored.IsModelled():
		err = &crashnode.GapError{Reason: "the recording is one of a drive"}
	case len(c.service.Images) > 0:
		err = &crashnode.GapError{Reason: "the node runs an image"}
	case r.Disk == history.DriveDisk && mayUseDrive:
		err = &crashnode.GapError{Reason: "the failure is one of a drive"}
	default:
		err = c.runOn(ctx, r, number, nil, stored)
	}
	if !mayUseDrive || !c.mayRecordOtherwise(ctx, r, err) {
		return err
	}
	err = c.runOnDrive(ctx, r, number, stored)
	if c.mayRecordOtherwise(ctx, r, err) { // on the drive, the filter only names the rare operations
		unfiltered := *r
		unfiltered.Control.Filter = diskcalls.WithoutFilter
		return c.runOnDrive(ctx, &unfiltered, number, stored)
	}
	return err
}

// mayRecordOtherwise reports whether the hook, or the file system of the folder, may be why a recording has failed. A search spends no
// more time on a node that only seems to wait for its peers.
func (c *crashCycle) mayRecordOtherwise(ctx context.Context, r *cycle.Runner, err error) bool {
	_, hasGap := errors.AsType[*crashnode.GapError](err)
	mayAwaitPeers := r.Policy.EndsEarly && c.hasPeers && !c.hasStarted && !c.hasExited
	return hasGap || err != nil && c.checked == 0 && ctx.Err() == nil && !mayAwaitPeers
}

func nodeDir(r *cycle.Runner, number int) string {
	return filepath.Join(cycle.WorkDir(r.WorkDir, number, r.Reuse), history.NodeName(0))
}

func (c *crashCycle) runOnDrive(ctx context.Context, r *cycle.Runner, number int, stored *recording) (err error) {
	dir := nodeDir(r, number)
	if err := errors.Join(os.RemoveAll(filepath.Dir(dir)), os.MkdirAll(dir, 0o755)); err != nil {
		return err
	}
	pool, err := simdisk.NewPool(ctx)
	if err != nil {
		return err
	}
	defer pool.Close()
	disk, err := pool.Create(dir)
	if err != nil {
		return err
	}
	return errors.Join(c.runOn(ctx, r, number, disk, stored), disk.Close())
}

// runOn starts the node, and removes it after the last point. Without a disk, the model records.
func (c *crashCycle) runOn(ctx context.Context, r *cycle.Runner, number int, disk *simdisk.Disk, stored *recording) (err error) {
	if err := os.MkdirAll(nodeDir(r, number), 0o755); err != nil {
		return err
	}
	test, err := crashnode.Start(ctx, r, number, disk, c.testOptions())
	defer func() {
		c.hasExited = test.HasExited()
		c.hasLeftovers = test.HasLeftovers()
		if err != nil && c.checked == 0 && test.Limit() != "" {
			err = fmt.Errorf("%s: %w", test.Limit(), err)
		}
		err = errors.Join(err, test.Close(ctx))
	}()
	if err != nil {
		return err
	}
	c.hasStarted = true
	points, err := c.prepare(ctx, test, stored)
	if err != nil {
		return err
	}
	var deadline time.Time
	if !c.checksAll() {
		left := max(c.options.CrashPoints-c.task.For, c.options.CrashPoints/2)
		c.deadline = time.Now().Add(left)
		deadline = c.deadline
		if len(c.trials) > 0 {
			deadline = deadline.Add(-left / 2)
		}
	}
	return c.checkPoints(ctx, points, deadline, func(ctx context.Context, p Point) (crashnode.Crash, error) { return c.task.check(ctx, test, p) })
}

// prepare gives a test its recording, chooses the trials, and returns the other points. An application is always recorded anew: to read
// its operations back, the clients need the ids and the sessions that it has given them.
func (c *crashCycle) prepare(ctx context.Context, test *crashnode.Test, stored *recording) (points []Point, err error) {
	var recorded recording
	if stored != nil && !c.task.isApplication() {
		recorded = *stored
		err = restore(ctx, test, recorded)
	} else {
		recorded, err = (&recorder{task: c.task, test: test, service: c.service}).record(ctx)
	}
	if err != nil {
		return nil, err
	}
	numbered := recorded
	if stored != nil && c.task.Point > 0 {
		numbered = *stored
	}
	points = c.choosePoints(numbered)
	if c.task.isApplication() && c.task.Point > 0 && len(points) > 0 {
		points = recorded.counterpart(points[0], numbered)
	}
	c.trials = c.chooseTrials(numbered)
	if c.sweep != nil {
		err = c.sweep.begin(numbered, len(c.trials), test.Limit())
	}
	return points, err
}

// isUnwanted reports whether the schedule or the task leaves a point out.
func (c *crashCycle) isUnwanted(p Point) bool {
	switch kind := c.fault.Spec.Name; {
	case c.task.Point > 0:
		return p.Number != c.task.Point
	case slices.ContainsFunc(c.without, p.needs):
		return true
	case p.Fault == schedule.CrashPointFault:
		return kind != p.Fault || p.IsTorn && c.fault.Param("torn") == "false"
	default:
		return crashplan.Errno(kind) != 0 && kind != p.Fault
	}
}

func (c *crashCycle) choosePoints(recorded recording) []Point {
	isSampled := c.task.For > 0
	points := slices.DeleteFunc(recorded.list(isSampled), c.isUnwanted)
	switch {
	case !c.checksAll():
		return drawPoints(points, uint64(c.task.Campaign.Seed))
	case isSampled:
		return byDistinctCall(points)
	}
	return points
}

func (c *crashCycle) chooseTrials(recorded recording) []Point {
	points := aimedBy(faultexpr.Read(c.fault.Brief()), slices.DeleteFunc(recorded.trials(c.task), c.isUnwanted))
	switch {
	case !c.checksAll():
		return drawTrials(points, uint64(c.task.Campaign.Seed))
	case c.fault.Spec.Name == schedule.CrashPointFault:
		return affordable(orderTrials(points), spareTrialTime)
	}
	return affordable(orderTrials(points), maxTrialTime)
}

// checkPoints begins no further point after a deadline, unless that is zero.
func (c *crashCycle) checkPoints(ctx context.Context, points []Point, deadline time.Time, check func(context.Context, Point) (crashnode.Crash, error)) error {
	for _, p := range points {
		began := time.Now()
		if c.isOver || c.checked > 0 && !deadline.IsZero() && began.After(deadline) {
			break
		}
		crash, err := check(ctx, p)
		switch {
		case c.task.Point == 0 && (errors.Is(err, crashnode.ErrNotReached) || errors.Is(err, errRedundant)):
			p.Skipped = err.Error()
		case err != nil:
			return fmt.Errorf("crash point %d: %w", p.Number, err)
		default:
			p = p.withEnding(crash.Ending)
			c.add(p, crash)
			c.isOver = c.hasResult()
		}
		if c.sweep != nil {
			if err := c.sweep.report(p, crash, time.Since(began)); err != nil {
				return err
			}
		}
	}
	return nil
}

// hasResult reports whether the points so far end the cycle.
func (c *crashCycle) hasResult() bool {
	if !c.checksAll() {
		return c.gravity == unjudged || c.gravity == newFailure
	}
	return c.gravity == newFailure && (c.sweep == nil || c.task.Campaign.FailFast)
}

// add keeps a point if it decides the cycle so far.
func (c *crashCycle) add(p Point, crash crashnode.Crash) {
	c.checked++
	gravity := c.known.gravityOf(crash)
	p.Acknowledged = crash.Acknowledged
	isBetterPass := c.decisive.Verdict == metrics.Pass && slices.Compare(c.evidence(p), c.evidence(c.decisivePoint)) > 0
	if c.checked == 1 || gravity > c.gravity || isBetterPass {
		c.decisive = crash
		c.gravity = gravity
		c.decisive.Point = "crash " + p.String()
		c.decisivePoint = p
	}
}

// evidence ranks the points that pass. Without synced, only a kill has writes that must survive, and so can decide a cycle.
// Apart from that, the best one has the fault of the schedule, a power cut, no earlier fault, and many writes.
func (c *crashCycle) evidence(p Point) []int {
	rank := map[bool]int{true: 1}
	return []int{
		rank[p.Acknowledged > 0], rank[p.Fault == c.fault.Spec.Name], rank[p.trial != nil && p.trial.CutsPower], rank[p.Phase == crashplan.Load],
		p.Acknowledged, p.Number,
	}
}

func (t Task) check(ctx context.Context, test *crashnode.Test, p Point) (crashnode.Crash, error) {
	return test.Check(ctx, p.moment, durable.Cut{State: p.state, TearsAppends: t.TearsAppends, Seed: uint64(t.Campaign.Seed) + uint64(p.Number)})
}
