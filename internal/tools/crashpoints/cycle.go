package crashpoints

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"chaosctl/internal/runner"
	"chaosctl/internal/runner/cycle"
	"chaosctl/internal/runner/schedule"
	"chaosctl/internal/sys/simdisk"
	"chaosctl/metrics"
)

// recordingShare divides the time of a cycle. The checks get the rest.
const recordingShare = 3

// Faults returns the faults for the schedules of a search that have crash points.
func Faults() []string {
	return []string{schedule.CrashPointFault + "(torn=appends)", schedule.CrashPointFault + "(torn=true)"}
}

// RunCycle runs a cycle whose schedule has crash points. Its result is that of the first point that does not pass, or else of the point
// with the most acknowledged writes.
func RunCycle(ctx context.Context, plan *runner.Plan, r *cycle.Runner, number int) cycle.Result {
	began := time.Now()
	t := Task{Campaign: plan.Campaign, For: r.Schedule.CrashPoints / recordingShare}
	t.Campaign.Settings = r.Settings
	t.Campaign.Seed += cycle.Seed(number) << 32
	t.TearsAppends = strings.Contains(r.Schedule.String(), "torn=appends")
	own := *r
	own.Settings.Writes = t.plannedWrites(plan.Service)
	var crash cycle.Crash
	hasStarted := false
	err := withCrashTest(ctx, &own, number, false, func(test *cycle.CrashTest, disk *simdisk.Disk, dir string) error {
		hasStarted = true
		recorded, err := (&recorder{task: t, test: test, disk: disk, actions: plan.Service.Actions}).record(ctx, dir)
		if err != nil {
			return err
		}
		points := t.drawPoints(recorded, strings.Contains(r.Schedule.String(), "torn="))
		crash, err = t.checkUntil(ctx, test, points, time.Now().Add(r.Schedule.CrashPoints-t.For))
		return err
	})
	crash.HasStarted = hasStarted
	return own.CrashResult(ctx, number, began, crash, err)
}

// drawPoints begins with the end of the recording. The others follow in a random order, because the time rarely suffices for all.
func (t Task) drawPoints(recorded recording, withTorn bool) []Point {
	points := slices.DeleteFunc(recorded.list(true), func(p Point) bool { return p.IsTorn && !withTorn })
	last := len(points) - 1
	if last < 0 {
		return nil
	}
	rand.New(rand.NewPCG(uint64(t.Campaign.Seed), 0)).Shuffle(last, func(i, j int) { points[i], points[j] = points[j], points[i] })
	return append([]Point{points[last]}, rareFirst(points[:last])...)
}

func (t Task) checkUntil(ctx context.Context, test *cycle.CrashTest, points []Point, deadline time.Time) (decisive cycle.Crash, _ error) {
	for i, p := range points {
		crash, err := t.check(ctx, test, p)
		if err != nil {
			return decisive, fmt.Errorf("crash point %d: %w", p.Number, err)
		}
		if i == 0 || crash.Verdict != metrics.Pass {
			decisive = crash
			decisive.Point = "crash " + p.String()
		}
		decisive.Checked = i + 1
		if crash.Verdict != metrics.Pass || time.Now().After(deadline) {
			break
		}
	}
	return decisive, nil
}
