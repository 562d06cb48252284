package cycle

import (
	"context"
	"slices"
	"time"

	"chaosctl/metrics/history"
	"chaosctl/metrics/profile"
	"chaosctl/runner/clients"
	"chaosctl/runner/race"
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
	database  *databaseObserver
	providers *providerObserver
	stall     *stallWatch
	requests  *requestLog

	solo  soloRounds
	began time.Time // when the first round began; the time of later waits for recovery counts too
}

// run runs rounds until a node needs a restart, or the nodes must settle. Without bursts, it runs one.
func (c *chain) run(ctx context.Context, from progress, part *clients.Part, probes *clients.Probes) (progress, error) {
	if !c.plan.hasBursts() {
		err := c.faults.runRound(ctx, from.next, roundLoad{part: part, probes: probes})
		c.database.cluster.Disturb()
		return progress{next: from.next + 1, skipsRecovery: c.plan.skipsRecoveryAfter(from.next)}, err
	}
	bursts, stop := clients.StartBursts(ctx, part, c.plan.Schedule.Burst)
	defer stop()
	c.database.open(bursts)
	defer c.database.close()
	earlierWindows := c.countWindows()
	soloWindows := earlierWindows              // before the last round
	if from.skipsRecovery && c.hasNodeDown() { // its restart has failed
		return progress{next: from.next}, nil
	}
	switch {
	case c.plan.Observes == profile.Operations:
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
		at.next = c.nextWorthwhile(at.next)
		if at.next == len(c.plan.Schedule.Rounds) {
			return progress{next: at.next}, nil
		}
		if suspects := c.suspects(at); len(suspects) > 0 {
			if !c.withinLimit(ctx, bursts.AwaitAck) { // the clients notice a recovery sooner than the liveness check
				return c.afterOutage(at), nil
			}
			if !c.guard.check(ctx, suspects) {
				return progress{next: at.next}, nil
			}
		}
		followsSolo := at.skipsRecovery && c.solo.last != ""
		endWatch := c.stall.begin("")
		isServing := c.beginRound(ctx, bursts, at.next, earlierWindows)
		isDamaged := followsSolo && isServing && !c.isUndamaged(ctx, bursts)
		endWatch()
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
		if c.stall.hasHandedOver.Load() || c.plan.Policy.EndsEarly && c.audit.hasWaiver() {
			return progress{next: len(c.plan.Schedule.Rounds)}, nil
		}
		soloWindows = c.countWindows()
		err := c.runRound(ctx, at.next, roundLoad{part: part, probes: probes, bursts: bursts})
		c.solo.add(c.plan.Schedule.Rounds[at.next], c.lastFaultHadEffect())
		if err == nil && c.database.endsCycle() {
			return progress{next: len(c.plan.Schedule.Rounds)}, nil
		}
		hasBrokenWorker := err == nil && !c.meetHitWorker(ctx, bursts)
		at = progress{next: at.next + 1, skipsRecovery: c.plan.skipsRecoveryAfter(at.next) && !c.mustSettle(earlierWindows) && !hasBrokenWorker}
		if err != nil || !at.skipsRecovery || c.hasNodeDown() {
			return at, err
		}
	}
}

func (c *chain) runRound(ctx context.Context, index int, load roundLoad) error {
	round := c.plan.Schedule.Rounds[index]
	c.rec.emitSweep(round)
	if plan, isRace := race.PlanOf(round); isRace {
		return c.runRace(ctx, load.bursts, index, plan)
	}
	return c.database.observe(ctx, round, func(ctx context.Context) error { return c.faults.runRound(ctx, index, load) })
}

// nextWorthwhile returns the first round from a given one that the cycle has time for, or else the number of rounds.
func (c *chain) nextWorthwhile(round int) int {
	rounds := c.plan.Schedule.Rounds
	if c.plan.hasOverrun(c.began) {
		return len(rounds)
	}
	for c.plan.Policy.EndsEarly && round < len(rounds) && c.solo.wouldMiss(rounds[round]) {
		round++
	}
	return round
}

func (c *chain) countWindows() (n int) {
	c.rec.withHistory(func(h *history.History) { n = len(h.FaultWindows) })
	return n
}

func (c *chain) lastFaultHadEffect() (had bool) {
	c.rec.withHistory(func(h *history.History) {
		had = len(h.FaultWindows) > 0 && h.FaultWindows[len(h.FaultWindows)-1].Effective
	})
	return had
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
