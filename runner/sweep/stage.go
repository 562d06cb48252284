package sweep

import (
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"chaosctl/cluster/sqlstate"
	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/load/application"
	"chaosctl/runner/race"
	"chaosctl/runner/schedule"
	"chaosctl/runner/sweep/rows"
)

const (
	pollInterval = 20 * time.Millisecond
	// MaxRuns bounds a stage, because the final evaluation of an invariant reads back each operation.
	MaxRuns = 2500
)

// stage has the state of one sweep. One goroutine uses it.
type stage struct {
	Service
	Config
	order  *Order // It is nil if a schedule names the rounds.
	random *rand.Rand
	calls  *calls // It is nil unless the subjects are the calls of tests.

	ledger   *ledger
	subjects map[string]*subject
	pairs    map[history.Pair]*pair
	runs     int
	plansRun int

	user, spareUser int
	isWarm          map[warmth]bool

	// While it learns, the stage cannot attribute changes yet, and keeps each reading.
	isLearning bool
	learned    [][]sighting
	learnedAt  time.Duration
	// sources has the tables that each step of an undisturbed run has read, and shown those of the operations that only read.
	sources map[*run]map[int][]string
	shown   []string
	hasRead bool

	deviations map[*run][]rows.Difference

	points    []point
	plannedAt time.Duration

	queue    []*plan
	tries    []*try
	unjudged []*try
	kinds    map[string]*kind
	// refutations counts the damage that a repeat has not shown again.
	refutations map[history.Place]int
	// named has the invariants that damage with a signature has broken.
	named                 map[metrics.Signature][]string
	hasSuspect, hasDamage bool
	hasSeenWorker         bool
	// bracketed has the kinds of partial work around whose retry the invariants have been evaluated.
	bracketed map[string]bool

	result Result
	err    error
}

func newStage(service Service, c Config) *stage {
	return &stage{
		Service: service, Config: c, random: rand.New(rand.NewPCG(c.Seed, 0)),
		ledger: newLedger(), subjects: map[string]*subject{}, pairs: map[history.Pair]*pair{},
		user: service.NewUser(), spareUser: service.NewUser(), isWarm: map[warmth]bool{},
		deviations: map[*run][]rows.Difference{}, refutations: map[history.Place]int{},
		sources: map[*run]map[int][]string{}, kinds: map[string]*kind{}, named: map[metrics.Signature][]string{}, bracketed: map[string]bool{},
	}
}

// Search learns all operations, and chooses its own rounds. It returns an error if a fault could not be injected or healed.
func Search(ctx context.Context, service Service, c Config, order *Order) (Result, error) {
	s := newStage(service, c)
	s.order = order
	names := each.Map(c.Operations, func(o application.Operation) string { return o.Name })
	if len(names) == 0 {
		names = []string{schedule.AnyOperation}
	}
	s.plan(s.learn(ctx, each.Map(names, s.subjectOf)), order.plansOfPairs(c.Pairs, s.ComparesRows))
	return s.run(ctx)
}

// planSlowWorkers adds the changes of workers that had not polled yet during the learning. It looks once in each idle window, and before
// the stage would end.
func (s *stage) planSlowWorkers() {
	if s.order == nil || s.calls != nil || !s.HasWorkers || s.Elapsed() < s.plannedAt+idleWindow && len(s.queue)+len(s.unjudged) > 0 {
		return
	}
	s.plannedAt = s.Elapsed()
	subjects := each.Map(s.Operations, func(o application.Operation) *subject { return s.subjectOf(o.Name) })
	isOfWork := func(p point) bool { return p.IsOfWorker && p.isChange() }
	s.plan(each.Filter(s.latePoints(subjects, s.points, s.learnedAt, nil), isOfWork), nil)
}

// plan adds the plans at some points, and some others, to the queue.
func (s *stage) plan(points []point, others []*plan) {
	if len(points)+len(others) == 0 {
		return
	}
	var plans []*plan
	for _, p := range points {
		isKnown := func(other point) bool { return other.Request.Request == p.Request.Request }
		if !p.IsHandshake || p.Nth == 1 && !slices.ContainsFunc(s.points, isKnown) { // A handshake is the same in each connection.
			plans = append(plans, s.order.plansAt(p, s.quietTime())...)
		}
		s.points = append(s.points, p)
	}
	plans = append(plans, others...)
	s.result.Planned = each.AppendNew(s.result.Planned, each.Map(plans, func(p *plan) string { return p.target })...)
	s.Plan(len(plans))
	for _, p := range s.order.remaining(plans) {
		s.queue = append(s.queue, p)
		if p.need != "" {
			s.result.Untested = each.AppendNew(s.result.Untested, p.need)
		}
	}
	slices.SortStableFunc(s.queue, s.order.compare)
}

// Run runs the rounds of a schedule in their order, and ends at the first problem. It learns only their operations.
func Run(ctx context.Context, service Service, c Config, rounds []Round) (Result, error) {
	s := newStage(service, c)
	var names []string
	for _, r := range rounds {
		if r.Operation == schedule.AnyOperation && c.ComparesRows {
			r.Operation = c.Operations[max(0, slices.IndexFunc(c.Operations, func(o application.Operation) bool { return !o.IsRead }))].Name
		}
		s.queue = append(s.queue, &plan{Round: r})
		names = each.AppendNew(names, r.Operation)
		if p, isRace := r.race(); isRace {
			names = each.AppendNew(names, p.Second.Operation)
		}
	}
	if c.ComparesRows {
		s.learn(ctx, each.Map(names, s.subjectOf))
	}
	return s.run(ctx)
}

func (r Round) race() (race.Plan, bool) { return race.PlanFor(r.Operation, r.Fault) }

// run is the loop. It begins a try whenever one is left, and judges each when it is old enough.
func (s *stage) run(ctx context.Context) (Result, error) {
	for s.goesOn(ctx) {
		s.review(ctx)
		s.planSlowWorkers()
		switch {
		case !s.goesOn(ctx):
		case s.calls != nil && s.calls.mayGoOn():
			s.calls.step(ctx)
		case s.calls == nil && s.mayBeginTry() && !s.delaysKill(ctx, s.queue[0]):
			next := s.queue[0]
			s.queue = s.queue[1:]
			s.keepPace(ctx)
			s.try(ctx, next)
		case len(s.unjudged) == 0:
			return s.finish(ctx)
		default:
			s.idle(ctx, pollInterval, nil)
			s.handleExit(ctx)
		}
	}
	return s.finish(ctx)
}

func (s *stage) goesOn(ctx context.Context) bool {
	return ctx.Err() == nil && s.err == nil && !s.result.HasEnded && s.Elapsed() < s.Cutoff
}

// mayBeginTry lets a repeat begin after the end of the time too, because its damage would otherwise stay unproven.
func (s *stage) mayBeginTry() bool {
	if s.calls != nil {
		return s.calls.mayGoOn()
	}
	return len(s.queue) > 0 && (s.queue[0].original != nil || s.Elapsed() < s.Until && s.runs < MaxRuns)
}

// idle reads the changes of the workers for some time, or until a condition holds. That may be nil.
func (s *stage) idle(ctx context.Context, limit time.Duration, isOver func() bool) {
	for end := min(s.Elapsed()+limit, s.Cutoff); s.Elapsed() < end && (isOver == nil || !isOver()); {
		if !wait.Sleep(ctx, min(pollInterval, end-s.Elapsed())) {
			return
		}
		s.collect(ctx, nil)
	}
}

// quietTime outlasts the usual delay of late work.
func (s *stage) quietTime() time.Duration {
	var lag time.Duration
	if s.calls != nil {
		for _, v := range s.calls.Variants {
			lag = max(lag, v.Lag)
		}
	}
	for _, o := range s.subjects {
		lag = max(lag, o.workTime())
	}
	return max(idleWindow, min(2*lag, s.Limit).Round(idleWindow/4))
}

func (s *stage) leaveOut(l history.LeftOut) {
	s.result.Database.LeftOut = each.AppendNew(s.result.Database.LeftOut, l)
}

// finish keeps the invariants from failing the cycle for damage that has been reported already, or that has had no time for a repair.
func (s *stage) finish(ctx context.Context) (Result, error) {
	if !s.result.HasEnded && ctx.Err() == nil {
		s.listUnproven(ctx)
	}
	s.hasDamage = s.hasDamage || s.calls != nil && len(s.calls.openRepeats()) > 0
	if s.hasDamage && s.HasInvariants && ctx.Err() == nil {
		s.Waive(brokenNames(s.Evaluate(ctx, 0, s.Elapsed())), nil)
	}
	for _, o := range s.subjects {
		if len(o.runs) > 0 && !o.isMixed() && s.ComparesRows && s.calls == nil {
			for _, table := range s.ledger.baseline(o, scope{o.Steps, true}).VaryingTables() {
				s.leaveOut(history.LeftOut{Place: history.Place{Table: table}, Operation: o.Name})
			}
		}
	}
	s.estimateRest()
	s.result.Left = each.Count(s.queue, func(p *plan) bool { return p.original == nil })
	if s.calls != nil {
		s.calls.finishCalls()
	}
	return s.result, s.err
}

// meetNeed follows a plan that has tested what it could.
func (s *stage) meetNeed(p *plan) {
	s.plansRun++
	s.result.Untested = each.Without(s.result.Untested, []string{p.need})
}

// estimateRest extrapolates the time so far to the last plan that a PASS needs.
func (s *stage) estimateRest() {
	for i, p := range s.queue {
		if slices.Contains(s.result.Untested, p.need) {
			s.result.Rest = (s.Elapsed() - s.learnedAt) / time.Duration(max(1, s.plansRun)) * time.Duration(i+1)
		}
	}
}

func sourceName(table string) string { return sqlstate.Object{Table: table}.SourceName() }
