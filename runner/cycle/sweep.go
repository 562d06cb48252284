package cycle

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"chaosctl/cluster/sqlstate"
	"chaosctl/faults/fault"
	"chaosctl/faults/proxy"
	"chaosctl/internal/input/opkey"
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
	"chaosctl/runner/sweep/rows"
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
	bursts    *clients.Bursts
	windows   *windowRecorder
	databases []sqlstate.Server
	feed      *sqlstate.Feed // It is nil if no rows are compared.
	keys      opkey.Finder
	// workerHosts are the addresses from which only workers connect.
	workerHosts []string

	reports sync.WaitGroup

	hasFirstUser bool
	planned      int
	injections   map[string]fault.Injection
	// entries has the facts about the requests of each link. It is read again when a name is missing.
	entries map[proxy.Link]protocol.Traffic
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
	return request != "" && request != "none" && f.Param("each") != "true" && !f.Spec.Steps
}

// search runs the sweep of a search.
func (c *chain) search(ctx context.Context, bursts *clients.Bursts) error {
	c.isSpent = true
	c.rec.withHistory(func(h *history.History) { h.Sweep = &history.Sweep{} })
	if c.requests.proxy == nil {
		return nil
	}
	result, err := c.sweep(ctx, bursts, func(s *sweepStage, config sweep.Config) (sweep.Result, error) {
		config.Until = min(config.Until, c.rec.elapsed()+cmp.Or(c.plan.LoadLimit, longestSweep))
		return sweep.Search(ctx, s, config, &c.plan.Sweep.Order)
	})
	c.rec.withHistory(func(h *history.History) { h.Sweep.Left = result.Left })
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
	if !isApplication || c.work.load.workload.BeginCued == nil || c.requests.proxy == nil {
		return fmt.Errorf("it needs the workload %s, and requests between roles", application.Workload)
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
	defer clients.Direct{Load: bursts.Load}.HoldProbes()()
	limited, cancel := context.WithTimeout(ctx, c.plan.Settings.RecoveryLimit())
	defer cancel()
	bursts.Rest(limited)
	if monitor := c.work.liveness.monitor; monitor != nil {
		defer monitor.Postpone(limited)()
	}
	c.work.liveness.awaitIdle(ctx)
	defer c.audit.pauseWatchers(ctx)()

	s := &sweepStage{
		chain: c, bursts: bursts, windows: &windowRecorder{scope: c.scope, isSolo: true},
		keys: opkey.NewFinder(c.rec.history.Namespace), injections: map[string]fault.Injection{},
	}
	config := s.configure()
	config.ComparesRows, config.IsStrict = s.openDatabases(ctx)
	defer s.closeDatabases()
	config.HasWorkers = len(c.workers(s.databases)) > 0
	result, err := run(s, config)
	s.reports.Wait()
	s.record(result.Database)
	return result, cmp.Or(err, context.Cause(ctx))
}

func (s *sweepStage) configure() sweep.Config {
	config := sweep.Config{
		HasInvariants: s.audit.auditor != nil && len(s.audit.auditor.Invariants()) > 0,
		Limit:         s.plan.Settings.RecoveryLimit(), Until: history.Unbounded, Cutoff: history.Unbounded,
		Seed: s.plan.stream(forMoment).Uint64(),
	}
	if !s.plan.Deadline.IsZero() {
		config.Until = s.plan.Deadline.Sub(s.rec.started)
		config.Cutoff = config.Until + MarginOf(s.plan.System.Roles, s.plan.Settings.MaxRecovery) - closingTime
	}
	workload := &s.work.load.workload
	if app, isApplication := s.plan.Server.(application.Server); isApplication && workload.BeginCued != nil {
		isRun := func(name string) bool { return slices.Contains(workload.Operations, name) }
		config.Operations = each.Filter(app.Operations(), func(o application.Operation) bool { return isRun(o.Name) })
		config.Pairs = each.Filter(app.(application.Pairer).Pairs(), func(p history.Pair) bool { return isRun(p.First.Operation) && isRun(p.Second.Operation) })
	}
	return config
}

// openDatabases begins to follow the rows of an application, and gives the history its comparison.
func (s *sweepStage) openDatabases(ctx context.Context) (isOpen, isStrict bool) {
	app, isApplication := s.plan.Server.(describedApplication)
	if !isApplication || s.faults.attached != nil || s.work.load.workload.BeginCued == nil {
		return false, false
	}
	s.databases = s.dialed(app.AllSQLServers(s.nodes.configs()))
	isCompared, isStrict, except := app.AllOrNothing()
	if !isCompared || s.plan.Policy.SkipsDatabase || len(s.databases) == 0 && !isStrict {
		return false, false
	}
	err := errors.New("no role is a server of PostgreSQL, MariaDB or MySQL")
	if len(s.databases) > 0 {
		s.feed, err = sqlstate.OpenFeed(ctx, s.databases, except)
	}
	s.rec.withHistory(func(h *history.History) {
		h.Database = cmp.Or(h.Database, &history.Database{IsJudged: true, IsGuaranteed: isStrict, Except: except})
		if err != nil {
			h.Database.Problem = err.Error()
		}
	})
	s.findWorkerHosts()
	return err == nil, isStrict
}

// findWorkerHosts finds none in a lab whose nodes share an address.
func (s *sweepStage) findWorkerHosts() {
	hosts := each.Map(s.nodes.configs()[0].Addresses, func(address string) string {
		host, _, err := net.SplitHostPort(address)
		if err != nil {
			return address
		}
		return host
	})
	for _, node := range s.workers(s.databases) {
		// A worker is a client of others. A service that the application calls works within its step.
		if each.Count(hosts, func(host string) bool { return host == hosts[node] }) == 1 && !s.isCalled(node) {
			s.workerHosts = append(s.workerHosts, hosts[node])
		}
	}
}

func (s *sweepStage) isCalled(node int) bool {
	if s.requests.proxy == nil {
		return false
	}
	links := map[proxy.Link]bool{}
	for from := range s.plan.Settings.Nodes {
		links[proxy.Link{From: from, To: node}] = true
	}
	return s.requests.proxy.Messages(links) > 0
}

// closeDatabases removes the triggers, unless no later round and no later cycle can meet them.
func (s *sweepStage) closeDatabases() {
	switch {
	case s.feed == nil:
	case s.plan.Sweep != nil && s.plan.Place.IsDisposable():
		s.feed.Disconnect()
	default:
		s.feed.Close()
	}
}

// record adds the result of the stage to the comparison of the history.
func (s *sweepStage) record(found history.Database) {
	s.rec.withHistory(func(h *history.History) {
		if d := h.Database; d != nil {
			d.Compared += found.Compared
			d.Effects = append(d.Effects, found.Effects...)
			d.Unproven = append(d.Unproven, found.Unproven...)
			d.LeftOut = each.AppendNew(d.LeftOut, found.LeftOut...)
			d.Unlearned = each.AppendNew(d.Unlearned, found.Unlearned...)
			d.Problem = cmp.Or(d.Problem, found.Problem)
		}
	})
}

// TakeChanges implements sweep.Service.
func (s *sweepStage) TakeChanges(ctx context.Context) ([]sweep.Change, error) {
	taken, err := s.feed.Take(ctx)
	changes := make([]sweep.Change, len(taken))
	for i, raw := range taken {
		c := sweep.Change{Key: -1, Transaction: raw.Transaction, IsOfWorker: slices.Contains(s.workerHosts, raw.Client)}
		c.Table = s.plan.Redactor.Pattern(raw.Table)
		for _, side := range []struct {
			text []byte
			row  *rows.Row
		}{{raw.Old, &c.Old}, {raw.New, &c.New}} {
			if side.text != nil && err == nil {
				*side.row, c.Key, err = rows.Parse(side.text, s.keys, time.Now())
			}
		}
		c.Identify(raw.Key)
		changes[i] = c
	}
	return changes, err
}

// TakeSources implements sweep.Service.
func (s *sweepStage) TakeSources() []string {
	if s.requests.proxy == nil {
		return nil
	}
	return each.Map(s.requests.proxy.TakeSources(), s.plan.Redactor.Pattern)
}

// RequestsSince implements sweep.Service. It follows the calls from the serving nodes, and so tells them from the polls of workers.
func (s *sweepStage) RequestsSince(since time.Duration) (all []sweep.Request) {
	if s.requests.proxy == nil {
		return nil
	}
	roles := s.plan.System.Roles
	isCalled := map[int]bool{}
	for _, l := range s.requests.proxy.LogSince(s.rec.started.Add(since)) {
		from, to := roles.Of(l.From), roles.Of(l.To)
		if from.Trusted || from.CanReplace(to) {
			continue
		}
		entry := s.entryOf(l)
		if entry.Protocol == protocol.Unknown { // Without a decoder, the first exchanges of a connection may be its whole work.
			l.IsHandshake, l.IsRead = false, false
		}
		isEnvelope := entry.Protocol == protocol.SMTP && l.Name != "DATA" && l.Name != "BDAT"
		q := sweep.Request{
			Request: race.Request{From: s.canonical(from), To: s.canonical(to), Name: s.plan.Redactor.Pattern(l.Name), IsRead: l.IsRead},
			Sent:    l.Sent.Sub(s.rec.started), IsOpen: l.Ended.IsZero() && l.Outcome == "", Keys: l.Keys,
			IsOfWorker: !from.Serves && !isCalled[l.From], IsInTransaction: l.IsInTransaction || isEnvelope,
			IsUnseen:    !l.IsRead && s.isUnseen(l.To),
			IsHandshake: l.IsHandshake, IsHTTP: entry.Protocol == protocol.HTTP, IsOneWay: entry.IsOneWay, Errors: entry.Errors.Names(),
		}
		isCalled[l.To] = isCalled[l.To] || !q.IsOfWorker
		all = append(all, q)
	}
	return all
}

// canonical returns the first role of those that can replace each other.
func (s *sweepStage) canonical(role history.Role) string {
	roles := s.plan.System.Roles
	return roles[slices.IndexFunc(roles, role.CanReplace)].Name
}

// isUnseen reports whether an invariant may depend on the data of a node whose rows are not compared.
func (s *sweepStage) isUnseen(node int) bool {
	role := s.plan.System.Roles.Of(node)
	if role.External {
		return slices.ContainsFunc(s.rec.history.Invariants, func(v history.Invariant) bool { return v.At == role.Name })
	}
	return role.HoldsData && !isDatabase(s.databases, node)
}

func (s *sweepStage) entryOf(l proxy.Logged) protocol.Entry {
	find := func() int {
		return slices.IndexFunc(s.entries[l.Link].Entries, func(e protocol.Entry) bool { return e.Name == l.Name })
	}
	if find() < 0 {
		s.entries = s.requests.proxy.Requests()
	}
	if i := find(); i >= 0 {
		return s.entries[l.Link].Entries[i]
	}
	return protocol.Entry{}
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
