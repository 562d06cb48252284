package crashpoints

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"chaosctl/cluster/system"
	"chaosctl/faults/fault"
	"chaosctl/internal/runner"
	"chaosctl/internal/runner/cycle"
	"chaosctl/internal/runner/schedule"
	"chaosctl/internal/sys/durable"
	"chaosctl/internal/sys/simdisk"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/event"
)

// crashCycle is a cycle whose schedule has crash points.
type crashCycle struct {
	task      Task
	options   schedule.Options
	isTorn    bool // the schedule has the torn points, too
	actions   []system.Action
	hasImages bool
	hasPeers  bool   // in the other cycles of the campaign
	sweep     *sweep // nil unless the campaign has runner.Sweep

	decisive      cycle.Crash
	decisivePoint int
	checked       int
	hasStarted    bool
	hasExited     bool // by itself
	hasLeftovers  bool // unsynced data outside its folder
}

// RunCycle runs a cycle whose schedule has crash points. Its result is that of the first point that fails, or else of the first that
// does not pass, or else of the latest one.
func RunCycle(ctx context.Context, plan *runner.Plan, r *cycle.Runner, number int) cycle.Result {
	began := time.Now()
	c := &crashCycle{
		task: taskOf(plan.Campaign, r, number), options: r.Schedule.Options, actions: plan.Service.Actions,
		isTorn: strings.Contains(r.Schedule.String(), "torn="), hasImages: len(plan.Service.Images) > 0, hasPeers: plan.Nodes > 1,
	}
	own := *r
	own.Settings.Writes = c.task.plannedWrites(plan.Service)
	node := own
	if c.checksAll() { // the workload follows the schedule's text, and must be the same for each use of a stored recording
		node.Schedule, _ = schedule.Parse(nil, "none")
	}
	if plan.Sweep != nil {
		c.sweep = &sweep{task: c.task, runner: r}
		node.WorkDir = c.sweep.workDir(plan.Place)
	}
	err := c.run(ctx, &node, number)
	c.decisive.Checked = c.checked
	c.decisive.HasStarted = c.hasStarted
	result := own.CrashResult(ctx, number, began, c.decisive, err)
	if c.sweep != nil {
		if c.hasLeftovers && result.Record.Verdict == metrics.Pass { // other campaigns have the control for losses
			result.Record.Notes = append(result.Record.Notes, outsideNotes(ctx, node)...)
		}
		c.sweep.finish(ctx, &result, c.decisive, err)
	}
	return result
}

// untestedSync begins the note about data that no crash point takes.
const untestedSync = "synced is not tested: "

func outsideNotes(ctx context.Context, control cycle.Runner) []string {
	control.Emit = func(event.Event) {}
	file := control.FindUnsyncedOutside(ctx, []int{0})
	if file == "" {
		return nil
	}
	return []string{untestedSync + fmt.Sprintf("a restarted node read %q, which it wrote outside {{.Dir}} and never synced", file)}
}

func (c *crashCycle) checksAll() bool { return c.options.CrashPoints == schedule.AllCrashPoints }

// run prefers the model, which has the states of more file systems. It cannot rebuild the overlay of an image.
func (c *crashCycle) run(ctx context.Context, r *cycle.Runner, number int) (err error) {
	var stored *recording
	if c.task.IsRepeat {
		if stored, err = readRecording(c.task.Dir); err != nil {
			return err
		}
	}
	mayUseDrive := (stored == nil || !stored.IsModelled()) && fault.CheckSimulatedDisks(ctx) == nil
	switch {
	case stored != nil && !stored.IsModelled():
		err = &cycle.GapError{Reason: "the recording is one of a drive"}
	case c.hasImages:
		err = &cycle.GapError{Reason: "the node runs an image"}
	case r.Disk == history.DriveDisk && mayUseDrive:
		err = &cycle.GapError{Reason: "the failure is one of a drive"}
	default:
		err = c.runOn(ctx, r, number, nil, stored)
	}
	if !mayUseDrive || !c.mayRecordOtherwise(ctx, r, err) {
		return err
	}
	err = c.runOnDrive(ctx, r, number, stored)
	if c.mayRecordOtherwise(ctx, r, err) { // on the drive, the filter only names the rare operations
		return c.runOnDrive(ctx, r.WithoutFilter(), number, stored)
	}
	return err
}

// mayRecordOtherwise reports whether the hook, or the file system of the folder, may be why a recording has failed. A search spends no
// more time on a node that only seems to wait for its peers.
func (c *crashCycle) mayRecordOtherwise(ctx context.Context, r *cycle.Runner, err error) bool {
	_, hasGap := errors.AsType[*cycle.GapError](err)
	isSearch := r.Generated && !r.Patient
	mayAwaitPeers := isSearch && c.hasPeers && !c.hasStarted && !c.hasExited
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
	disk, err := pool.Create(ctx, dir)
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
	test, err := r.StartCrashTest(ctx, number, disk, c.task.IncludeStart)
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
	var recorded recording
	if stored != nil {
		recorded = *stored
		err = c.task.restore(ctx, test, recorded)
	} else {
		recorded, err = (&recorder{task: c.task, test: test, actions: c.actions}).record(ctx)
	}
	if err == nil && c.sweep != nil {
		err = c.sweep.begin(recorded, test.Limit())
	}
	if err != nil {
		return err
	}
	return c.checkPoints(ctx, test, c.choosePoints(recorded))
}

func (c *crashCycle) choosePoints(recorded recording) []Point {
	isSampled := c.task.For > 0
	points := slices.DeleteFunc(recorded.list(isSampled), func(p Point) bool { return p.IsTorn && !c.isTorn })
	switch {
	case c.task.Point > 0:
		return slices.DeleteFunc(points, func(p Point) bool { return p.Number != c.task.Point })
	case !c.checksAll():
		return drawPoints(points, uint64(c.task.Campaign.Seed))
	case isSampled:
		return rareFirst(points)
	}
	return points
}

// drawPoints begins with a plain power cut at the end of the recording. The others follow in a random order, because the time rarely
// suffices for all.
func drawPoints(points []Point, seed uint64) []Point {
	end := slices.IndexFunc(points, func(p Point) bool { return p.IsEnd })
	if end < 0 {
		return nil
	}
	first := points[end]
	others := slices.Delete(points, end, end+1)
	rand.New(rand.NewPCG(seed, 0)).Shuffle(len(others), func(i, j int) { others[i], others[j] = others[j], others[i] })
	return append([]Point{first}, rareFirst(others)...)
}

func (c *crashCycle) checkPoints(ctx context.Context, test *cycle.CrashTest, points []Point) error {
	if len(points) == 0 {
		return errors.New("the recording has no such crash point")
	}
	began := time.Now()
	for _, p := range points {
		pointBegan := time.Now()
		crash, err := c.task.check(ctx, test, p)
		if err != nil {
			return fmt.Errorf("crash point %d: %w", p.Number, err)
		}
		c.add(p, crash)
		if c.sweep != nil {
			err = c.sweep.report(p, crash, time.Since(pointBegan))
		}
		if err != nil || c.endsAt(crash.Verdict) || time.Since(began) > c.options.CrashPoints-c.task.For {
			return err
		}
	}
	return nil
}

// endsAt reports whether a point with some verdict is the last one to check.
func (c *crashCycle) endsAt(v metrics.Verdict) bool {
	if !c.checksAll() {
		return v != metrics.Pass
	}
	return v == metrics.Fail && (c.sweep == nil || c.task.Campaign.FailFast)
}

// add keeps a point if it decides the cycle so far. Of the points that pass, the latest one has the most acknowledged writes.
func (c *crashCycle) add(p Point, crash cycle.Crash) {
	c.checked++
	isWorse := metrics.Merge(c.decisive.Verdict, crash.Verdict) != c.decisive.Verdict
	isLaterPass := c.decisive.Verdict == metrics.Pass && p.Number > c.decisivePoint
	if c.checked == 1 || isWorse || isLaterPass {
		c.decisive = crash
		c.decisive.Point = "crash " + p.String()
		c.decisivePoint = p.Number
	}
}

func (t Task) check(ctx context.Context, test *cycle.CrashTest, p Point) (cycle.Crash, error) {
	return test.Check(ctx, p.Flush-1, durable.Cut{State: p.state, TearsAppends: t.TearsAppends, Seed: uint64(t.Campaign.Seed) + uint64(p.Number)})
}
