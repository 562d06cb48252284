package cycle

import (
	"context"
	"slices"
	"sync"
	"time"

	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/load/application"
)

const (
	// driverInterval is the least time from one start of a driver to the next.
	driverInterval = 100 * time.Millisecond
	// A driver that is faster than quickDriver runs twice before the faults. Some tests pass only once on the same data.
	quickDriver = 2 * time.Second
	// The bounds of the time for which drivers run before and after the faults of a round.
	minDriverMargin = 3 * driverInterval
	maxDriverMargin = 2 * time.Second
)

// driverSet runs the drivers of a system during a cycle.
type driverSet struct {
	scope
	duty   *dutyTracker
	past   *pastCycles
	runner application.DriverRunner // nil if the system cannot have drivers

	stopRepeating func()             // lets the current runs finish, and waits for them
	cancel        context.CancelFunc // ends them; nil before start
}

func newDriverSet(s scope, duty *dutyTracker, past *pastCycles) *driverSet {
	runner, _ := s.plan.Server.(application.DriverRunner)
	if s.plan.Policy.SkipsDrivers || s.plan.runsSuite() {
		runner = nil
	}
	return &driverSet{scope: s, duty: duty, past: past, runner: runner, stopRepeating: func() {}}
}

func runsDuringLoad(d history.Driver) bool { return !d.Eventually }
func runsAfterLoad(d history.Driver) bool  { return d.Eventually }

// begin learns on a new cluster whether the drivers pass without faults.
func (s *driverSet) begin(ctx context.Context) {
	if s.runner == nil {
		return
	}
	s.rec.withHistory(func(h *history.History) { h.Drivers = s.runner.Drivers() })
	if len(s.plan.precededBy) > 0 {
		return
	}
	baseline := history.DriverRun{Baseline: true}
	twice := func(run func(context.Context, int, int, history.DriverRun) history.DriverRun) func(int) {
		return func(driver int) {
			if first := run(ctx, driver, 0, baseline); first.Passed && first.Ended-first.Began < quickDriver {
				run(ctx, driver, 1, baseline)
			}
		}
	}
	s.startEach(runsDuringLoad, twice(s.run)).Wait()
	s.startEach(runsAfterLoad, twice(s.runUntilPassed)).Wait()
	for _, d := range s.rec.history.Drivers {
		if runsDuringLoad(d) && len(d.Runs) > 0 {
			half := (d.Runs[0].Ended - d.Runs[0].Began) / 2
			s.past.driverMargin = min(max(s.past.driverMargin, half, minDriverMargin), maxDriverMargin)
		}
	}
}

// start repeats the drivers of the load until finish or stop. Later calls do nothing.
func (s *driverSet) start(ctx context.Context) {
	if s.cancel != nil {
		return
	}
	ctx, s.cancel = context.WithCancel(ctx)
	repeating, cancel := context.WithCancel(ctx)
	running := s.startEach(runsDuringLoad, func(driver int) {
		for turn := s.plan.number; ; turn++ {
			last := s.run(ctx, driver, turn, history.DriverRun{})
			if !wait.Sleep(repeating, last.Began+driverInterval-last.Ended) || repeating.Err() != nil {
				return
			}
		}
	})
	s.stopRepeating = func() {
		cancel()
		running.Wait()
	}
	s.keepLoading(ctx)
}

// keepLoading lets the drivers work for a fixed time. chaosctl cannot see their requests, so it cannot wait for them instead.
func (s *driverSet) keepLoading(ctx context.Context) {
	if s.past.driverMargin > 0 {
		wait.Sleep(ctx, s.past.driverMargin)
	}
}

// finish gives each driver a run after the recovery. Those that check the result of the load come last.
func (s *driverSet) finish(ctx context.Context) error {
	if len(s.rec.history.Drivers) == 0 {
		return nil
	}
	s.stopRepeating()
	final := func(driver int) {
		for turn := range s.nodesToTry(driver) {
			if !s.runUntilPassed(ctx, driver, turn, history.DriverRun{Final: true}).Passed {
				return
			}
		}
	}
	s.startEach(runsDuringLoad, final).Wait()
	s.startEach(runsAfterLoad, final).Wait()
	return s.nodes.checkExits()
}

// nodesToTry returns the number of runs that reach every node, so that a healthy one cannot hide another.
func (s *driverSet) nodesToTry(driver int) int {
	if !s.rec.history.Drivers[driver].UsesOneNode {
		return 1
	}
	return max(1, len(s.rec.history.Writers))
}

func (s *driverSet) stop() {
	if s.cancel != nil {
		s.cancel()
		s.stopRepeating()
	}
}

// startEach starts a function for each selected driver. It skips a driver that has failed before any fault, because a later failure of it
// would prove nothing.
func (s *driverSet) startEach(selects func(history.Driver) bool, do func(driver int)) *sync.WaitGroup {
	var running sync.WaitGroup
	s.rec.withHistory(func(h *history.History) {
		for i, d := range h.Drivers {
			isBroken := func(r history.DriverRun) bool {
				hasFailedForGood := !r.Passed && !d.Eventually
				isUnusable := r.Problem != "" || hasFailedForGood
				return r.Baseline && isUnusable
			}
			if selects(d) && !slices.ContainsFunc(d.Runs, isBroken) {
				running.Go(func() { do(i) })
			}
		}
	})
	return &running
}

// runUntilPassed repeats a driver until it passes, or until a run has failed that began after the recovery limit.
func (s *driverSet) runUntilPassed(ctx context.Context, driver, turn int, kind history.DriverRun) history.DriverRun {
	last := s.run(ctx, driver, turn, kind)
	deadline := last.Began + s.plan.Settings.RecoveryLimit()
	for pause := driverInterval; !last.Passed && last.Problem == "" && last.Began < deadline; pause = min(2*pause, time.Second) {
		if s.nodes.checkExits() != nil || !wait.Sleep(ctx, pause) {
			break
		}
		last = s.run(ctx, driver, turn, kind)
	}
	return last
}

// run runs a driver once, and records that with the flags of kind.
func (s *driverSet) run(ctx context.Context, driver, turn int, kind history.DriverRun) history.DriverRun {
	node := s.target(ctx, turn)
	began := s.rec.elapsed()
	r := s.runner.RunDriver(ctx, s.nodes.node(node).Config(), s.rec.history.Drivers[driver].Name)
	r.Node = node
	r.Began = began
	r.Ended = s.rec.elapsed()
	r.Baseline = kind.Baseline
	r.Final = kind.Final
	if ctx.Err() == nil {
		s.rec.withHistory(func(h *history.History) { h.Drivers[driver].Runs = append(h.Drivers[driver].Runs, r) })
	}
	return r
}

// target returns the node for a run: the leader, or else the writers in turn. Like a load balancer, it prefers healthy nodes.
func (s *driverSet) target(ctx context.Context, turn int) int {
	nodes := s.rec.history.Writers
	if len(nodes) == 0 {
		nodes = s.plan.System.Roles.Serving(s.plan.Settings.Nodes)
	}
	owing := s.duty.owing()
	for _, isFit := range []func(int) bool{s.nodes.isRunning, func(node int) bool { return slices.Contains(owing, node) }} {
		if fit := slices.DeleteFunc(slices.Clone(nodes), func(node int) bool { return !isFit(node) }); len(fit) > 0 {
			nodes = fit
		}
	}
	if len(s.rec.history.Writers) == 0 { // nodeSet.leader would change the history while other stages read it
		if leader, err := s.plan.Server.Leader(ctx, s.nodes.configs()); err == nil && slices.Contains(nodes, leader) {
			return leader
		}
	}
	return nodes[turn%len(nodes)]
}
