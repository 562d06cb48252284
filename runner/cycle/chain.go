package cycle

import (
	"context"
	"slices"
	"time"

	"chaosctl/metrics/history"
	"chaosctl/runner/clients"
)

// progress says how a cycle goes on after a stage of load.
type progress struct {
	next          int  // the first round that has not run
	skipsRecovery bool // that round follows without a wait for recovery
}

// chain runs the rounds of a schedule with bursts. Those that follow each other at once share their clients, so that a fault waits only
// for a new acknowledgement, and not for the requests that the last one has left hanging.
type chain struct {
	scope
	faults    *faultRunner
	audit     *audit
	work      *workChecker
	guard     *restartGuard
	survey    *surveyor
	providers *providerObserver
	requests  *requestLog

	restarter *restarter

	// lastSolo is the operation of the last round. It is empty if all clients ran.
	lastSolo string
	// isSpent is set if the cluster should get no further cycle.
	isSpent bool
	began   time.Time // when the first round began; the time of later waits for recovery counts too
}

// run runs rounds until a node needs a restart, or the nodes must settle. Without bursts, it runs one.
func (c *chain) run(ctx context.Context, from progress, part *clients.Part, probes *clients.Probes) (progress, error) {
	if !c.plan.hasBursts() {
		err := c.faults.runRound(ctx, from.next, roundLoad{part: part, probes: probes})
		return progress{next: from.next + 1, skipsRecovery: c.plan.skipsRecoveryAfter(from.next)}, err
	}
	bursts, stop := clients.StartBursts(ctx, part, c.plan.Schedule.Burst)
	defer stop()
	earlierWindows := c.countWindows()
	soloWindows := earlierWindows              // before the last round
	if from.skipsRecovery && c.hasNodeDown() { // its restart has failed
		return progress{next: from.next}, nil
	}
	switch {
	case c.plan.Sweep != nil:
		err := c.search(ctx, bursts)
		return c.afterSweep(), err
	case c.plan.isSurvey():
		c.survey.run(ctx, bursts)
	case from.next == 0 && !c.isSolo(0):
		limited, cancel := context.WithTimeout(ctx, leadIn)
		bursts.Prime(limited)
		cancel()
	}
	if c.began.IsZero() {
		c.began = time.Now()
	}
	for at := from; ; {
		if at.next == len(c.plan.Schedule.Rounds) || c.plan.hasOverrun(c.began) {
			return progress{next: len(c.plan.Schedule.Rounds)}, nil
		}
		if suspects := c.suspects(at); len(suspects) > 0 {
			if !c.withinLimit(ctx, bursts.AwaitAck) { // the clients notice a recovery sooner than the liveness check
				return c.afterOutage(at), nil
			}
			if !c.guard.check(ctx, suspects) {
				return progress{next: at.next}, nil
			}
		}
		followsSolo := at.skipsRecovery && c.lastSolo != ""
		isServing := c.beginRound(ctx, bursts, at.next, earlierWindows)
		isDamaged := followsSolo && isServing && !c.isUndamaged(ctx, bursts)
		if at.skipsRecovery && !isServing { // another restart could end the outage before the liveness check has proven it
			return c.afterOutage(at), nil
		}
		if isDamaged {
			// The service has just served. Further operations would get no time for their work, and so count as lost too.
			return progress{next: len(c.plan.Schedule.Rounds), skipsRecovery: c.audit.hasViolation()}, nil
		}
		if followsSolo && c.mustSettle(earlierWindows) {
			return c.afterOutage(at), nil
		}
		if followsSolo {
			c.clear(soloWindows)
		}
		last, err := c.runRounds(ctx, at.next, roundLoad{part: part, probes: probes, bursts: bursts})
		if err == nil && c.isSpent {
			return c.afterSweep(), nil
		}
		soloWindows = max(0, c.countWindows()-len(c.plan.Schedule.Rounds[last].Faults))
		c.lastSolo = c.plan.Schedule.Rounds[last].Operation()
		at = progress{next: last + 1, skipsRecovery: c.plan.skipsRecoveryAfter(last) && !c.mustSettle(earlierWindows)}
		if err != nil || !at.skipsRecovery || c.hasNodeDown() {
			return at, err
		}
	}
}

// runRounds runs a round, or all the tries of the sweep that begin with it. It returns the last one.
func (c *chain) runRounds(ctx context.Context, first int, load roundLoad) (last int, err error) {
	rounds := c.plan.Schedule.Rounds
	if !isTry(rounds[first]) {
		return first, c.faults.runRound(ctx, first, load)
	}
	for last = first; c.plan.skipsRecoveryAfter(last) && isTry(rounds[last+1]); {
		last++
	}
	return last, c.runTries(ctx, load.bursts, first, last)
}

// afterSweep ends the rounds. Once an invariant is broken, further operations would get no time for their work, and so count as lost too.
func (c *chain) afterSweep() progress {
	return progress{next: len(c.plan.Schedule.Rounds), skipsRecovery: c.audit.hasViolation()}
}

func (c *chain) countWindows() (n int) {
	c.rec.withHistory(func(h *history.History) { n = len(h.FaultWindows) })
	return n
}

// beginRound starts the load of a round. It reports whether the service has acknowledged a new change.
func (c *chain) beginRound(ctx context.Context, bursts *clients.Bursts, round, firstWindow int) bool {
	if c.isSolo(round) && c.plan.Schedule.Burst == 1 {
		return c.awaitSoloAck(ctx, bursts, func() bool { return c.mustSettle(firstWindow) })
	}
	isServing := c.withinLimit(ctx, bursts.BeginRound)
	if c.isSolo(round) { // the rest of the burst cannot follow later
		bursts.AwaitIdle(ctx, 0)
	}
	return isServing
}

// isSolo reports whether one operation runs alone in a round.
func (c *chain) isSolo(round int) bool { return c.plan.Schedule.Rounds[round].Operation() != "" }

// suspects returns the nodes that must show that they work before the chain goes on. That includes a wait for the workers.
func (c *chain) suspects(at progress) (nodes []int) {
	if at.skipsRecovery && c.plan.Policy.DefersWorkChecks {
		nodes = c.guard.suspects(at.next)
	}
	if at.skipsRecovery && c.audit.backlog.isLarge() {
		nodes = append(nodes, c.plan.System.Roles.Serving(c.plan.Settings.Nodes)...)
	}
	return nodes
}

func (c *chain) withinLimit(ctx context.Context, await func(context.Context) bool) bool {
	limited, cancel := context.WithTimeout(ctx, c.plan.Settings.RecoveryLimit())
	defer cancel()
	return await(limited)
}

// afterOutage returns how a cycle goes on after the service has not served in time. With Policy.EndsEarly it ends, even if the refusals
// are correct, such as "sold out": each later round would wait again. Other cycles wait for recovery, and then continue.
func (c *chain) afterOutage(at progress) progress {
	if c.plan.Policy.EndsEarly {
		return progress{next: len(c.plan.Schedule.Rounds)}
	}
	return progress{next: at.next}
}

func (c *chain) hasNodeDown() (has bool) {
	c.rec.withHistory(func(*history.History) { has = len(c.nodes.down()) > 0 })
	return has
}

// mustSettle reports whether the chain must wait for recovery before its next fault. That fault could otherwise hide a failure, or
// cause an exit that an earlier fault excuses. It looks at the fault windows from firstWindow on.
func (c *chain) mustSettle(firstWindow int) (must bool) {
	c.rec.withHistory(func(h *history.History) {
		recent := history.History{Expectations: h.Expectations, Roles: h.Roles, Restarts: h.Restarts, FaultWindows: h.FaultWindows[firstWindow:]}
		for node, n := range c.nodes.all() {
			if !must && n.Running() {
				must = recent.MayExit(node, c.rec.elapsed())
			}
		}
		hasFailedStart := slices.ContainsFunc(h.Restarts, func(r history.Restart) bool { return r.Error != "" && !c.nodes.isRunning(r.Node) })
		must = must || hasFailedStart || c.nodes.hasUnexplainedExit() || hasTimedOut(h.Liveness, 0, c.plan.Settings.RecoveryLimit())
	})
	return must || c.audit.hasViolation() || c.plan.isOverdue()
}
