package cycle

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"chaosctl/metrics/history"
)

const startStage = "start"

// stage is a step of the cycle.
type stage struct {
	name        string
	run         func(context.Context) error
	beforeRetry []stage     // after errLateExit
	isNeeded    func() bool // nil if it always runs
}

// stages yields the stages of the schedule. Those after a load depend on the number of rounds that it ran.
func (c *cycle) stages(yield func([]stage) bool) {
	var (
		load    = stage{name: history.LoadStage, run: c.runLoad}
		settleA = stage{name: "settle_a", run: c.settleSurvivors}
		restart = stage{name: "restart", run: c.restartKilled}
		probe   = stage{name: history.RecoverStage, run: c.checkRestarted}
		settleB = stage{name: "settle_b", run: c.settleAll, beforeRetry: []stage{restart, probe}}
		leaks   = stage{name: history.RecoverStage, run: c.leaks.run, isNeeded: c.leaks.isNeeded}
		healed  = stage{name: history.RecoverStage, run: c.checkLiveness, isNeeded: c.hasJustHealed}
		work    = stage{name: history.RecoverStage, run: c.awaitWork, isNeeded: c.needsWork, beforeRetry: []stage{restart, probe, settleB}}
	)
	if !yield([]stage{{name: startStage, run: c.startNodes}, {name: "warmup", run: c.prepareLoad}}) {
		return
	}
	if c.plan.experiment != nil && !yield(c.experimentStages(load, settleA, []stage{restart, probe, settleB})) {
		return
	}
	if c.plan.runsSuite() && !yield([]stage{{name: history.LoadStage, run: c.sweepCalls}, settleA, restart, {name: history.RecoverStage, run: c.checkLiveness}}) {
		return
	}
	if c.needsOtherSettings && !yield([]stage{settleA}) { // no round follows the writes of its survey
		return
	}
	for c.progress.next < len(c.plan.Schedule.Rounds) && !c.skipsLaterRounds() {
		if !yield([]stage{load}) {
			return
		}
		recovery := []stage{settleA, restart, probe, settleB, leaks, healed, work}
		if c.progress.skipsRecovery {
			recovery = []stage{restart}
		}
		if !yield(recovery) {
			return
		}
	}
	settleB.beforeRetry = []stage{restart} // a final read must show every write, so no probe may follow one
	yield([]stage{{name: "final_read", run: c.finalRead, beforeRetry: []stage{restart, settleB}}})
}

// hasJustHealed reports whether settle_b has healed a fault, after the liveness check of its round.
func (c *cycle) hasJustHealed() bool {
	windows := c.rec.history.FaultWindows
	return len(windows) > 0 && windows[len(windows)-1].UntilSettled
}

// run runs the stages and undoes the faults. The nodes keep running. The context of the stages comes from recorder.interruptible.
func (c *cycle) run(ctx, stages context.Context) {
	watchLab(stages, c.plan.Lab, c.rec)
	c.runStages(stages)
	c.profile.finish()
	_ = c.faults.lasting.heal(ctx) // for their evidence, if a stage has failed; undoFaults tries again
	c.rec.recordInterruption(ctx, stages)
	c.undoFaults(ctx)
	c.logs.noteFaults()
	c.noteOutside()
	c.inspector.collectAssertions(ctx)
	checkLab(c.plan.Lab, c.rec)
}

// runStages runs the stages in order and stops at the first that fails.
func (c *cycle) runStages(ctx context.Context) {
	defer c.plan.expectPromptEnd(ctx)()
	defer c.audit.stop()
	defer c.drivers.stop()
	defer func() { c.load.stopBackground() }()
	stopWatching := c.rec.watchStalls()
	defer stopWatching()
	for stages := range c.stages {
		if !c.runEach(ctx, stages) {
			return
		}
	}
}

// runEach reports whether the cycle can go on after some stages.
func (c *cycle) runEach(ctx context.Context, pending []stage) bool {
	for len(pending) > 0 && ctx.Err() == nil {
		s := pending[0]
		if s.isNeeded != nil && !s.isNeeded() {
			pending = pending[1:]
			continue
		}
		err := c.rec.measure(s.name, func() error { return s.run(ctx) })
		err = cmp.Or(c.load.recordRouting(), err)
		checkDisk(c.plan.WorkDir, c.rec)
		c.logs.mark()
		switch {
		case errors.Is(err, errLateExit):
			pending = slices.Concat(s.beforeRetry, pending)
		case err != nil:
			c.rec.stageFailed(ctx, s.name, err)
			return false
		default:
			pending = pending[1:]
		}
	}
	return ctx.Err() == nil
}
