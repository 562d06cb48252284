package cycle

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"chaosctl/metrics/history"
	"chaosctl/runner/event"
)

// errLateExit ends a stage that compares nodes, because one of them has exited as a fault allows. A database may notice an error of
// its disk seconds after the fault. The stage then runs again, a few times at most, because restarts end the permission.
var errLateExit = errors.New("a node has exited")

// stage is a step of the cycle.
type stage struct {
	name        string
	run         func(context.Context) error
	beforeRetry []stage // after errLateExit
}

// stages lists the stages of the schedule.
func (c *cycle) stages() []stage {
	var (
		settleA = stage{name: "settle_a", run: c.settleSurvivors}
		restart = stage{name: "restart", run: c.restartKilled}
		probe   = stage{name: history.RecoverStage, run: c.probeRestarted}
		settleB = stage{name: "settle_b", run: c.settleAll, beforeRetry: []stage{restart, probe}}
	)
	stages := []stage{{name: "start", run: c.startNodes}, {name: "warmup", run: func(ctx context.Context) error {
		c.beginAudit(ctx)
		return c.warmUp(ctx)
	}}}
	for i := range c.Schedule.Rounds {
		stages = append(stages, stage{name: history.LoadStage, run: func(ctx context.Context) error { return c.runLoad(ctx, i) }})
		if i+1 < len(c.Schedule.Rounds) && c.Schedule.Rounds[i+1].AtOnce {
			stages = append(stages, restart)
			continue
		}
		stages = append(stages, settleA, restart, probe, settleB)
	}
	settleB.beforeRetry = []stage{restart} // a final read must show every write, so no probe may follow one
	return append(stages, stage{name: "final_read", run: c.finalRead, beforeRetry: []stage{restart, settleB}})
}

// runStages runs the stages in order and stops at the first that fails.
func (c *cycle) runStages(ctx context.Context) {
	defer func() { c.stopAudit() }()
	if c.WatchStalls != nil {
		stop := c.WatchStalls(c.elapsed)
		defer func() { c.history.Stalls = stop() }()
	}
	for pending := c.stages(); len(pending) > 0 && ctx.Err() == nil; {
		s := pending[0]
		c.emit(event.Event{Type: event.StageStarted, Stage: s.name})
		err := c.measure(s.name, func() error { return s.run(ctx) })
		err = cmp.Or(c.recordRouting(), err)
		c.checkDisk()
		c.markLogs()
		switch {
		case errors.Is(err, errLateExit):
			pending = slices.Concat(s.beforeRetry, pending)
		case err != nil:
			c.stageFailed(ctx, s.name, err)
			return
		default:
			pending = pending[1:]
		}
	}
}

// measure runs a stage and records its start and end.
func (c *cycle) measure(name string, run func() error) error {
	began := c.elapsed()
	err := run()
	c.history.Stages = append(c.history.Stages, history.StageInterval{Name: name, Began: began, Ended: c.elapsed()})
	return err
}

func (c *cycle) stageFailed(ctx context.Context, stage string, err error) {
	var stop *event.StopReason
	switch {
	case errors.As(err, &stop):
		c.stopReason = stop
	case ctx.Err() == nil:
		c.history.Errors = append(c.history.Errors, fmt.Sprintf("%s: %v", stage, err))
	}
}
