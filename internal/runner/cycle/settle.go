package cycle

import (
	"cmp"
	"context"
	"slices"
	"time"

	"chaosctl/internal/sys/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// stallTimeout ends the wait for agreement if no node has changed for this long and the nodes cannot agree any more. That is so
//   - if no running node has an acknowledged write, which another node would need,
//   - if a node did not restart,
//   - if the primary was killed and the service has no automatic failover, or
//   - if an earlier cycle has waited for the full limit without success.
//
// In the first and the last case, the service also gets its recovery limit, unless it has moved on: it may still be electing a leader.
const stallTimeout = 2 * time.Second

// settleSurvivors waits until the running nodes agree.
func (c *cycle) settleSurvivors(ctx context.Context) error {
	c.knownExits = c.allowedExits()
	return c.settle(ctx, history.AtSettleA, c.history.Answering(c.downNodes()))
}

// settleAll waits until all nodes agree after a restart, and then heals the faults that have lasted until now.
func (c *cycle) settleAll(ctx context.Context) error {
	if c.anyAwaitsRestart() {
		return errLateExit
	}
	if c.hasRestarted {
		if c.workload.AwaitCatchUp != nil {
			c.workload.AwaitCatchUp(ctx, &c.history)
		}
		if err := c.settle(ctx, history.AtSettleB, c.allNodes()); err != nil {
			return err
		}
	}
	return c.healLasting(ctx)
}

// finalRead finishes the workload and reads all nodes once more, for the verdict. If the schedule asks for it, it reads them again later, to find damage
// that late retries do.
func (c *cycle) finalRead(ctx context.Context) error {
	if c.workload.Finish != nil {
		err := c.workload.Finish(ctx, func(r load.Request) history.Operation { return c.clients.Do(ctx, r) })
		if c.history.Operations = c.clients.Operations(); err != nil {
			return cmp.Or(c.checkExits(), err)
		}
	}
	err := c.readAtEnd(ctx)
	if err == nil && c.Schedule.Watch > 0 {
		wait.Sleep(ctx, c.Schedule.Watch)
		err = c.readAtEnd(ctx)
	}
	if err == nil {
		err = c.finishAudit(ctx)
	}
	if err != nil {
		return err
	}
	return c.rereadEarlier(ctx)
}

// readAtEnd reads all nodes for the verdict. If they had agreed and now differ, they settle again first: a write may take effect
// long after its client gave up, and then needs time to reach every node.
func (c *cycle) readAtEnd(ctx context.Context) error {
	readings := c.read(ctx, history.AtFinal, c.allNodes())
	if err := c.checkExits(); err != nil {
		return err
	}
	if !c.isAgreed(readings) && (c.hasAgreed || c.hasRelapsed(readings)) && ctx.Err() == nil {
		for i := range readings {
			readings[i].Stage = history.DuringPoll
		}
		c.recordPoll(readings)
		return c.settle(ctx, history.AtFinal, c.allNodes())
	}
	c.history.Observations = append(c.history.Observations, readings...)
	return nil
}

// settle reads nodes until the workload finds them settled, or until that cannot
// happen any more. The last reading represents the stage; earlier ones are kept where they differ
// from the one before. Nodes that cannot be read get the recovery limit, even beyond the settle limit.
func (c *cycle) settle(ctx context.Context, stage history.Stage, nodes []int) (err error) {
	if len(nodes) == 0 || c.workload.Read == nil {
		return nil
	}
	deadline, isLate := c.elapsed()+c.Settings.SettleTimeout, false
	recovered := c.history.UndisturbedFrom(c.elapsed()) + c.Settings.MaxRecovery
	var last []history.Observation
	lastChange, isExtended := c.elapsed(), false
	poll(ctx, func(try int) bool {
		began, reread := c.elapsed(), lagging(last, nodes) // a slow reading may show the state of its beginning
		if len(reread) == 0 || try%readAllEach == 0 || began >= deadline || c.Sharded {
			reread = nodes
		}
		last = slices.DeleteFunc(slices.Clone(last), func(o history.Observation) bool { return slices.Contains(reread, o.Node) })
		last = append(last, c.read(ctx, history.DuringPoll, reread)...)
		isUnreadable := slices.ContainsFunc(last, func(o history.Observation) bool { return !o.Readable() })
		if !isExtended && isUnreadable && (stage == history.AtFinal || c.hasRelapsed(last)) { // the limit counts from this failure
			recovered, isExtended = max(recovered, c.elapsed()+c.Settings.MaxRecovery), true
		}
		if c.recordPoll(last) {
			lastChange = c.elapsed()
		}
		if err = c.checkExits(); err != nil {
			return true
		}
		state := c.state(last)
		stalled := c.elapsed()-lastChange >= stallTimeout
		down := c.downNodes()
		isDown := len(c.history.Answering(down)) < len(nodes) || c.Settings.Guarantees.ManualFailover && len(down) > 0
		mayRecover := began <= recovered && !isDown && (state != load.Lost || !c.hasMovedOn(last, c.elapsed()-lastChange))
		isLate = state != load.Settled && began >= deadline && (!isUnreadable || !mayRecover)
		return state == load.Settled || isLate || stalled && !mayRecover && (state == load.Lost || isDown || c.settleTimedOut)
	})
	if err != nil {
		return err
	}
	c.hasAgreed = c.isAgreed(last)
	c.settleTimedOut = c.settleTimedOut || isLate
	for _, o := range last {
		o.Stage = stage
		c.history.Observations = append(c.history.Observations, o)
	}
	return nil
}

// hasRelapsed reports whether a reading has failed after the poll before it had succeeded.
func (c *cycle) hasRelapsed(readings []history.Observation) bool {
	return slices.ContainsFunc(readings, func(o history.Observation) bool {
		before, wasPolled := c.lastPoll[pollKey{o.Node, o.Namespace}]
		return wasPolled && before.Readable() && !o.Readable()
	})
}

// hasMovedOn reports whether nodes that lack a change have recovered without it: they are equal, have acknowledged changes since the
// faults, and have not changed for a good part of the recovery limit. With stale reads, they may still have it in a log.
func (c *cycle) hasMovedOn(readings []history.Observation, unchanged time.Duration) bool {
	since := c.history.UndisturbedFrom(c.elapsed())
	return unchanged >= c.Settings.MaxRecovery/10 && !c.Settings.Guarantees.StaleReads && len(c.lasting) == 0 && c.isEqual(readings) &&
		slices.ContainsFunc(c.history.Operations, func(op history.Operation) bool {
			return op.Kind == history.Write && op.Outcome == history.OK && op.Invoked >= since
		})
}

func (c *cycle) state(readings []history.Observation) load.State {
	switch {
	case c.workload.Settled != nil:
		return c.workload.Settled(&c.history, readings)
	case c.isEqual(readings):
		return load.Settled
	}
	return load.Unsettled
}

// isAgreed reports whether waiting cannot make nodes more alike.
func (c *cycle) isAgreed(readings []history.Observation) bool {
	if c.Sharded && c.isEqual(readings) { // holders that agree may still be too few
		return c.state(readings) == load.Settled
	}
	return load.Equal(readings) || c.state(readings) == load.Settled
}

func (c *cycle) isEqual(readings []history.Observation) bool {
	return load.Equal(c.history.Comparable(readings))
}

// readAllEach is how often all nodes are read while some lag behind: a node may have too many rows instead.
const readAllEach = 4

// lagging returns the nodes that were not read yet, or that have fewer rows than others. Reading every node each time would slow
// down those that send the missing rows.
func lagging(last []history.Observation, nodes []int) []int {
	mostRows := map[string]int{} // by namespace
	for _, o := range last {
		mostRows[o.Namespace] = max(mostRows[o.Namespace], len(o.Rows))
	}
	return slices.DeleteFunc(slices.Clone(nodes), func(node int) bool {
		isRead, lacksRows := false, false
		for _, o := range last {
			if o.Node == node {
				isRead, lacksRows = true, lacksRows || len(o.Rows) < mostRows[o.Namespace]
			}
		}
		return isRead && !lacksRows
	})
}

// pollKey identifies a sequence of readings.
type pollKey struct {
	node      int
	namespace string
}

// recordPoll keeps the readings that differ from the one before, so that a long wait needs little
// memory. It reports whether there were any.
func (c *cycle) recordPoll(readings []history.Observation) (changed bool) {
	for _, o := range readings {
		key := pollKey{o.Node, o.Namespace}
		if before, ok := c.lastPoll[key]; ok && before.SameRows(o) {
			continue
		}
		changed = true
		c.lastPoll[key] = o
		c.history.Observations = append(c.history.Observations, o)
	}
	return changed
}
