// Package liveness asks a service whether it serves. It learns before the faults which node serves which operation, and tries all of
// them again whenever service is owed. It only collects evidence: the model decides which of it counts.
package liveness

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/clients"
	"chaosctl/runner/load"
)

// Config describes the liveness checks of one cycle.
type Config struct {
	Clients   clients.Direct
	Workload  load.Workload
	Namespace string // as in load.Check
	Nodes     []cluster.NodeConfig
	Serving   []int
	Writers   []int // as in clients.Config
	Traits    history.Traits

	Ready      func(ctx context.Context, node int) error // waits until a node is ready; may be nil
	List       func(ctx context.Context, node int) error // may be nil
	Invariants []load.Step

	Limit    time.Duration // for a recovery
	IsJudged bool          // otherwise the checks only wait for writes, so that the cycle can go on
	Interval time.Duration // between two attempts at one node
	IsBrief  bool          // as in load.Check
	IsSparse bool          // periods are many and short: the first check begins later, and a failed one is not repeated
	IsPaced  bool          // the interval also follows a success
	IsSurvey bool          // no checks run during the load, which would disturb its measurements
	// IsThorough makes a sample without a suspicion as large as one with it.
	IsThorough bool
	// LaterChecks make such a sample smaller. Each repeats the operations after the same fault, and any failure there is a suspicion.
	LaterChecks int

	Elapsed func() time.Duration
	// Owing returns the nodes that owe service now. Survivors returns those that would without the active faults.
	Owing, Survivors func() []int
	// TakesSample reports whether the cycle can afford a sample of requests although none has failed.
	TakesSample func() bool
	Record      func(history.LivenessCheck)
	Known       Known
	Usual       Usual
	// FirstFault returns when the first fault began, 0 on a reused cluster, or history.Unbounded.
	FirstFault func() time.Duration
	// Recovered returns when the last fault or restart of the cycle ended.
	Recovered func() time.Duration
	// ExpireLogins makes each client log in again at its next refusal.
	ExpireLogins func()
}

// stateInterval is how soon a monitor notices that other nodes owe service.
const stateInterval = 10 * time.Millisecond

func (c *Config) hasHadFault() bool { return c.FirstFault() != history.Unbounded }

// firstDelay spares short periods a check, which they could not fail. The limit still counts from their start.
func (c *Config) firstDelay() time.Duration {
	if c.IsSparse {
		return c.Limit / 5
	}
	return c.Limit / 20
}

// repeatDelay is the time between two checks of a long period.
func (c *Config) repeatDelay() time.Duration { return c.Limit / 4 }

// shortPatience is just enough to prove that a limit was missed.
func (c *Config) shortPatience() time.Duration { return c.Limit + c.Limit/5 }

// longPatience tells a late recovery from none, and leaves a starved service its time. Once per cycle is enough for that.
func (c *Config) longPatience() time.Duration {
	const maxOvertime = 10 * time.Second
	return max(c.shortPatience(), c.Limit+min(c.Limit, maxOvertime))
}

// Monitor decides when the checks of a cycle run. They never overlap.
type Monitor struct {
	config   Config
	baseline *baseline
	requests sync.WaitGroup // attempts may outlast their check
	demands  chan demand

	postponements atomic.Int32 // see Postpone

	turn       chan struct{} // has an element while a check runs; guards the fields below
	period     period
	hasGivenUp bool
	refused    map[string]bool // the operations that have been declined for a whole limit
	unreliable map[string]bool // those whose sample awaits its control
	users      *users
}

// period is a time in which the same nodes owe service.
type period struct {
	owing     []int
	began     time.Duration
	checkedAt time.Duration // the end of its last check, or Never
	hasFailed bool          // that check has waited in vain
}

// Start learns which node serves which operation. Call it before the first fault.
func Start(ctx context.Context, config Config) *Monitor {
	m := &Monitor{
		config: config, demands: make(chan demand), turn: make(chan struct{}, 1),
		refused: map[string]bool{}, unreliable: map[string]bool{}, users: newUsers(),
	}
	m.baseline = newBaseline(&m.config)
	c := m.newCheck(ctx, load.BeforeLoad, period{})
	if config.IsJudged {
		m.baseline.learn(ctx, c)
	}
	m.requests.Wait()
	config.Record(c.evidence.finish(config.Elapsed()))
	return m
}

// Watch checks the service in the background until stop is called, which waits for the requests in flight.
func (m *Monitor) Watch(ctx context.Context) (stop func()) {
	m.period = period{}
	m.updatePeriod()
	watching, cancel := context.WithCancel(ctx)
	var watcher sync.WaitGroup
	watcher.Go(func() {
		for m.config.IsJudged && wait.Sleep(watching, stateInterval) {
			m.turn <- struct{}{}
			m.updatePeriod()
			select {
			case d := <-m.demands:
				d.isServed <- m.checkOnDemand(watching, ctx, d.nodes)
			default:
				if m.isDue() {
					m.checkPeriod(watching, m.newCheck(ctx, load.DuringLoad, m.period))
				}
			}
			<-m.turn
		}
	})
	return func() {
		cancel()
		watcher.Wait()
		m.requests.Wait()
	}
}

// Await returns once the nodes that owe service have given it, or have had their time. Call it during Watch.
func (m *Monitor) Await(ctx context.Context) {
	defer m.config.Clients.HoldProbes()()
	m.turn <- struct{}{}
	defer func() { <-m.turn }()
	for ctx.Err() == nil {
		m.updatePeriod()
		if len(m.period.owing) == 0 || !m.config.IsJudged {
			c := m.newCheck(ctx, load.AfterLoad, m.newPeriod(m.config.Survivors()))
			m.run(ctx, c, m.config.Survivors, c.awaitWrites)
			return
		}
		if m.config.IsSparse && m.period.hasFailed { // another check would only wait for the same limit
			return
		}
		if m.checkPeriod(ctx, m.newCheck(ctx, load.AfterLoad, m.period)) {
			return
		}
	}
}

// Finish awaits some last steps and tries the keys of failed operations again. It returns those operations. Call it after the final read.
func (m *Monitor) Finish(ctx context.Context, last []load.Step) []history.Operation {
	failed := unresolved(m.config.Clients.Ended(0))
	if !m.config.IsJudged || len(failed)+len(last) == 0 {
		return nil
	}
	c := m.newCheck(ctx, load.AfterRead, m.newPeriod(m.config.Owing()))
	m.run(ctx, c, m.config.Owing, func(ctx context.Context) {
		if c.await(ctx, c.deal(last)) && len(failed) > 0 {
			c.retry(ctx, c.checklist(), failed)
		}
	})
	m.requests.Wait()
	return failed
}

// MayRefuse reports whether a node may leave an operation to others: it did so before the faults, or it was the only one that did not.
func (m *Monitor) MayRefuse(operation string, node int) bool {
	servers := m.baseline.servers[operation]
	return len(servers) == 1 || !slices.Contains(servers, node)
}

func (m *Monitor) newPeriod(owing []int) period {
	return period{owing: owing, began: m.config.Elapsed(), checkedAt: history.Never}
}

func (m *Monitor) updatePeriod() {
	if owing := m.config.Owing(); !slices.Equal(owing, m.period.owing) {
		m.period = m.newPeriod(owing)
	}
}

func (m *Monitor) isDue() bool {
	due := m.period.began + m.config.firstDelay()
	if m.period.checkedAt != history.Never {
		due = m.period.checkedAt + m.config.repeatDelay()
	}
	mayBegin := !m.config.IsSurvey && m.postponements.Load() == 0
	return mayBegin && len(m.period.owing) > 0 && m.config.Elapsed() >= due
}

// checkPeriod reports whether the period has lasted until the end of the check.
func (m *Monitor) checkPeriod(ctx context.Context, c *check) bool {
	isComplete := m.run(ctx, c, m.config.Owing, c.tryAll)
	m.period.checkedAt = m.config.Elapsed()
	m.period.hasFailed = isComplete && c.evidence.hasOpenWait()
	return isComplete
}

// run runs a check and records it. It ends the check early and returns false if the nodes of its period change.
func (m *Monitor) run(ctx context.Context, c *check, nodes func() []int, do func(context.Context)) bool {
	if len(c.period.owing) == 0 {
		return true
	}
	ctx, cancel := context.WithCancel(ctx)
	var watcher sync.WaitGroup
	watcher.Go(func() {
		for wait.Sleep(ctx, stateInterval) {
			if !slices.Equal(nodes(), c.period.owing) {
				cancel()
			}
		}
	})
	do(ctx)
	isComplete := ctx.Err() == nil
	cancel()
	watcher.Wait()
	if isComplete && c.evidence.hasOpenWait() {
		m.hasGivenUp = true
	}
	m.config.Record(c.evidence.finish(m.config.Elapsed()))
	return isComplete
}

// newCheck takes the context of the requests that enter the history.
func (m *Monitor) newCheck(ctx context.Context, occasion load.Occasion, p period) *check {
	now := m.config.Elapsed()
	c := &check{
		config: &m.config, baseline: m.baseline, requests: &m.requests, refused: m.refused, unreliable: m.unreliable, users: m.users, period: p,
		view: newView(ctx, &m.config, occasion), evidence: newEvidence(now), from: now,
	}
	if p.checkedAt == history.Never {
		c.from = p.began
	}
	c.patience = m.config.longPatience()
	if m.hasGivenUp || !m.config.IsJudged {
		c.patience = m.config.shortPatience()
	}
	return c
}
