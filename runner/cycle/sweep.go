package cycle

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/faults/proxy"
	"chaosctl/internal/network/protocol"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
	"chaosctl/metrics/profile"
	"chaosctl/runner/clients"
	"chaosctl/runner/load"
	"chaosctl/runner/load/application"
	"chaosctl/runner/race"
	"chaosctl/runner/schedule"
	"chaosctl/runner/sweep"
)

const (
	// closingTime is the part of the margin of a search in which a sweep judges no try. The end of its cycle needs it.
	closingTime = 6 * time.Second
	// longestSweep bounds a sweep that has no deadline.
	longestSweep = time.Minute
)

// Sweep is the part of a Try that lets its cycle choose its own rounds.
type Sweep struct {
	sweep.Order
	// Numbers are those that the cycle may give to the records of failed tries. Without one, it ends at its first problem.
	Numbers []int `json:"numbers,omitempty"`
}

// sweepStage gives package sweep the clients, the databases, the faults and the checks of a chain. It implements sweep.Service.
type sweepStage struct {
	*chain
	bursts  *clients.Bursts // It is nil for the calls of tests.
	windows *windowRecorder
	*stores

	reports sync.WaitGroup

	hasFirstUser bool
	planned      int
	injections   map[string]*sweepInjection
	// entries has the facts about the requests of each link. It is read again when a name is missing.
	entries map[proxy.Link]protocol.Traffic
	// earlierRequests has the totals at the start of the stage.
	earlierRequests map[proxy.Link]protocol.Traffic
}

// isTry reports whether a round suits the sweep: one operation runs alone, under a race or under one fault that only hits a request.
func isTry(round schedule.Round) bool {
	if _, isRace := race.PlanOf(round); isRace {
		return true
	}
	if len(round.Faults) != 1 || round.Operation() == "" || len(round.Start(0)) > 1 {
		return false
	}
	f := round.Faults[0]
	request := f.Param("request")
	return request != "" && request != "none" && f.Param("each") != "true" && (!f.Spec.Steps || sweep.EndsCaller(f))
}

// search runs the sweep of a search.
func (c *chain) search(ctx context.Context, bursts *clients.Bursts) error {
	return c.searchWith(ctx, bursts, func(s *sweepStage, config sweep.Config, order *sweep.Order) (sweep.Result, error) {
		if c.requests.proxy == nil && !c.requests.sqlite.HasSeenDatabase() {
			return sweep.Result{}, nil
		}
		return sweep.Search(ctx, s, config, order)
	})
}

// searchWith runs a stage that chooses its own rounds, and records how far it has got.
func (c *chain) searchWith(ctx context.Context, bursts *clients.Bursts, run func(*sweepStage, sweep.Config, *sweep.Order) (sweep.Result, error)) error {
	c.isSpent = true
	c.rec.withHistory(func(h *history.History) { h.Sweep = &history.Sweep{IsExtra: c.plan.Sweep.IsExtra} })
	result, err := c.sweep(ctx, bursts, func(s *sweepStage, config sweep.Config) (sweep.Result, error) {
		config.Until = min(config.Until, c.rec.elapsed()+cmp.Or(c.plan.LoadLimit, longestSweep))
		result, err := run(s, config, &c.plan.Sweep.Order)
		evidence := history.Sweep{
			Left: result.Left, IsExtra: c.plan.Sweep.IsExtra, Untested: result.Untested, RestMS: result.Rest.Milliseconds(),
			IdleWorkers: s.idleWorkers(), Unread: s.unreadStores(config),
		}
		c.rec.withHistory(func(h *history.History) { h.Sweep = &evidence })
		return result, err
	})
	c.rec.targets = profile.Targets{Seen: result.Planned, Tried: result.Tried}
	return err
}

// runTries runs some rounds of the schedule for which isTry holds.
func (c *chain) runTries(ctx context.Context, bursts *clients.Bursts, first, last int) error {
	var rounds []sweep.Round
	for i := first; i <= last; i++ {
		f := &c.faults.faultsOf(i)[0]
		if err := c.checkRace(c.plan.Schedule.Rounds[i]); err != nil {
			missed := &fault.NoTargetError{Fault: race.Name, Reason: err.Error()}
			if err := (&windowRecorder{scope: c.scope}).addMissed(ctx, f, missed); err != nil {
				return err
			}
			continue
		}
		rounds = append(rounds, sweep.Round{Operation: c.plan.Schedule.Rounds[i].Operation(), Fault: f.Fault, Position: f.position})
	}
	result, err := c.sweep(ctx, bursts, func(s *sweepStage, config sweep.Config) (sweep.Result, error) {
		return sweep.Run(ctx, s, config, rounds)
	})
	c.isSpent = result.HasEnded
	return err
}

// checkRace returns why a round with a race cannot run.
func (c *chain) checkRace(round schedule.Round) error {
	plan, isRace := race.PlanOf(round)
	if !isRace {
		return nil
	}
	app, isApplication := c.plan.Server.(application.Server)
	if !isApplication || c.work.load.workload.BeginCued == nil || c.requests.proxy == nil && c.requests.sqlite == nil {
		return fmt.Errorf("it needs the workload %s, and requests between roles or SQLite", application.Workload)
	}
	for _, step := range []history.OperationStep{plan.First, plan.Second} {
		hasStep := func(o application.Operation) bool { return o.Name == step.Operation && o.Steps >= step.Number }
		if !slices.ContainsFunc(app.Operations(), hasStep) {
			return fmt.Errorf("the description has no operation %q with a step %d", step.Operation, step.Number)
		}
	}
	return nil
}

// sweep runs a stage while nothing else sends requests, because a fault could hit those in place of its own.
func (c *chain) sweep(ctx context.Context, bursts *clients.Bursts, run func(*sweepStage, sweep.Config) (sweep.Result, error)) (sweep.Result, error) {
	limited, cancel := context.WithTimeout(ctx, c.plan.Settings.RecoveryLimit())
	defer cancel()
	if bursts != nil {
		defer clients.Direct{Load: bursts.Load}.HoldProbes()()
		bursts.Rest(limited)
	}
	if monitor := c.work.liveness.monitor; monitor != nil {
		defer monitor.Postpone(limited)()
	}
	c.work.liveness.awaitIdle(ctx)
	defer c.audit.pauseWatchers(ctx)()

	s := &sweepStage{
		chain: c, bursts: bursts, windows: &windowRecorder{scope: c.scope, isSolo: true},
		injections: map[string]*sweepInjection{},
	}
	if c.requests.proxy != nil {
		s.earlierRequests = c.requests.proxy.Requests()
	}
	s.stores = c.openStores(ctx)
	defer s.closeStores()
	config := s.configure()
	result, err := run(s, config)
	s.reports.Wait()
	s.record(result.Database, s.uncompared())
	return result, cmp.Or(err, context.Cause(ctx))
}

func (s *sweepStage) configure() sweep.Config {
	config := sweep.Config{
		ComparesRows: len(s.sources) > 0, IsStrict: s.isStrict, HasWorkers: len(s.workers) > 0,
		HasInvariants: len(s.rec.history.Invariants) > 0,
		Limit:         s.plan.Settings.RecoveryLimit(), Until: history.Unbounded, Cutoff: history.Unbounded,
		Seed: s.plan.stream(forMoment).Uint64(),
	}
	if !s.plan.Deadline.IsZero() {
		config.Until = s.plan.Deadline.Sub(s.rec.started)
		config.Cutoff = config.Until + MarginOf(s.plan.System.Roles, len(s.plan.System.Operations) > 0, s.plan.Settings.MaxRecovery) - closingTime
	}
	workload := &s.work.load.workload
	if app, isApplication := s.plan.Server.(application.Server); isApplication && workload.BeginCued != nil {
		isRun := func(name string) bool { return slices.Contains(workload.Operations, name) }
		config.Operations = each.Filter(app.Operations(), func(o application.Operation) bool { return isRun(o.Name) })
		config.Pairs = each.Filter(app.(application.Pairer).Pairs(), func(p history.Pair) bool { return isRun(p.First.Operation) && isRun(p.Second.Operation) })
	}
	return config
}

// record adds the result of the stage to the comparison of the history.
func (s *sweepStage) record(found history.Database, unread []string) {
	s.rec.withHistory(func(h *history.History) {
		if d := h.Database; d != nil {
			d.Unread = each.AppendNew(d.Unread, unread...)
			d.Compared += found.Compared
			d.Effects = append(d.Effects, found.Effects...)
			d.Unproven = append(d.Unproven, found.Unproven...)
			d.LeftOut = each.AppendNew(d.LeftOut, found.LeftOut...)
			d.Unlearned = each.AppendNew(d.Unlearned, found.Unlearned...)
			d.Problem = cmp.Or(d.Problem, found.Problem)
		}
	})
}

// Elapsed implements sweep.Service.
func (s *sweepStage) Elapsed() time.Duration { return s.rec.elapsed() }

// Send implements sweep.Clients.
func (s *sweepStage) Send(ctx context.Context, user int, name string, cue *load.Cue) history.Operation {
	return s.bursts.SendAs(ctx, user, name, cue)
}

// Retry implements sweep.Clients.
func (s *sweepStage) Retry(ctx context.Context, failed history.Operation) history.Operation {
	return s.bursts.Retry(ctx, failed)
}

// NewUser implements sweep.Clients. The first one is the first client, as in other rounds with one operation.
func (s *sweepStage) NewUser() int {
	if !s.hasFirstUser {
		s.hasFirstUser = true
		return 0
	}
	return s.bursts.NewUser()
}

// ExcuseUser implements sweep.Clients.
func (s *sweepStage) ExcuseUser(user int) {
	if monitor := s.work.liveness.monitor; monitor != nil {
		monitor.ExcuseUser(user)
	}
}
