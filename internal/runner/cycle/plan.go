package cycle

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/system"
	"chaosctl/faults/fault"
	"chaosctl/internal/input/secret"
	"chaosctl/internal/metrics/profile"
	"chaosctl/internal/runner/clients"
	"chaosctl/internal/runner/schedule"
	"chaosctl/internal/sys/callhook"
	"chaosctl/internal/sys/child"
	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
	"chaosctl/runner/event"
	"chaosctl/runner/load"
)

// plan is the input of one attempt of one cycle. It never changes, so all parts share it. Runner explains the fields.
type plan struct {
	// The test.
	campaign        string
	number, attempt int
	settings        Settings
	schedule        schedule.Schedule
	experiment      *Experiment // nil for a cycle of a campaign
	isGenerated     bool
	isSearch        bool // generated and not Runner.Patient: to save time, it may skip faults and end early
	logsRequests    bool
	observes        profile.Subject
	mostClients     int
	fitsLimits      bool
	baselines       json.RawMessage
	deadline        time.Time
	loadLimit       time.Duration
	control         callhook.Control
	disk            string
	workload        load.Kind
	checkers        []check.Checker

	// The system.
	server                      cluster.Server
	program, nextProgram        string
	logPatterns                 system.LogPatterns
	roles                       history.Roles
	traits                      history.Traits
	otherWorkloads              []string
	unstated                    []string
	checkout                    string
	requestTimeout, readTimeout time.Duration

	// The shard.
	place           lab.Kind
	lab             lab.Lab
	workDir         string
	redactor        *secret.Redactor
	keepsSecretData bool
	healSignal      *child.HealSignal
	emit            func(event.Event)
	watchStalls     func(elapsed func() time.Duration) (stop func() []history.Stall)

	// Other cycles and runs.
	reuse      int
	continues  func(cycle int) bool
	precededBy []history.Attempt // on the same cluster
	later      []schedule.Schedule
	replayed   []history.Attempt
	drawn      map[string]map[string]string
}

func (p *plan) newHistory() history.History {
	coverage := p.schedule.Coverage()
	// A search counts which faults had an effect. Crash points follow flushes, and not requests.
	if p.isGenerated || p.schedule.CrashPoints > 0 {
		coverage = fault.Coverage{}
	}
	h := history.History{
		Expectations: p.settings.expectations(coverage),
		Namespace:    namespace(p.number),
		Roles:        p.roles,
		PrecededBy:   p.precededBy,

		OtherWorkloads: p.otherWorkloads,
	}
	if !p.hasOperations() {
		h.Expectations.Writes = 0
	}
	h.Expectations.SetTraits(p.traits)
	h.Expectations.Control = p.schedule.IsControl() || p.experiment != nil
	h.ChecksDeadNodes = true
	h.Expectations.Generated = p.isGenerated
	h.RepeatsLoad = h.Expectations.HasProbes() && p.settings.Guarantees.Bounded
	h.LeakNeedsOutage = h.RepeatsLoad
	h.Checkout = p.checkout
	h.Unstated = slices.DeleteFunc(slices.Clone(p.unstated), func(key string) bool { // a flag may state it
		g := p.settings.Guarantees
		return map[string]bool{"stale_reads": g.StaleReads, "restart_after_disk_error": g.RestartAfterDiskError, "needs_peers": p.settings.NeedsPeers}[key]
	})
	if p.workload.Family != history.Rows {
		h.Expectations.Family = p.workload.Family
	}
	if p.workload.Family == history.Transactions {
		h.Expectations.Isolation = cmp.Or(p.settings.Isolation, history.Serializable)
	}
	h.Checkers = check.Names(p.checkers, h.Expectations.WorkloadFamily())
	return h
}

func namespace(cycle int) string { return fmt.Sprintf("chaos-c%d", cycle) }

// dir holds the data and logs of the cycle's nodes.
func (p *plan) dir() string { return WorkDir(p.workDir, p.number, p.reuse) }

// stream returns the cycle's random stream for one purpose.
func (p *plan) stream(use purpose) *rand.Rand {
	return p.settings.Seed.stream(p.schedule.String(), p.number, p.attempt, use)
}

const (
	timedRate   = 100         // operations per second, unless a schedule has its own number
	timedMargin = time.Second // for restarts and events
	maxPlanned  = 100_000
)

// hasOperations is false if drivers send all requests.
func (p *plan) hasOperations() bool { return p.workload.Family != history.Drivers }

// hasBursts reports whether the cycle is a chain. Neither drivers nor clients with a fixed rate can send bursts.
func (p *plan) hasBursts() bool {
	return p.schedule.Burst > 0 && p.settings.Rate == 0 && p.hasOperations()
}

// chainSlowdown divides the rates of probes and invariants in a chain, whose waits must cost little.
const chainSlowdown = 10

// slowdown returns the factor for the pauses between requests that only observe.
func (p *plan) slowdown() int {
	if p.hasBursts() {
		return chainSlowdown
	}
	return 1
}

// isOverdue reports whether the time of the search is over.
func (p *plan) isOverdue() bool { return !p.deadline.IsZero() && time.Now().After(p.deadline) }

// hasOverrun reports whether a chain has had its time. A repeat has no deadline, because it must reach the same round.
func (p *plan) hasOverrun(began time.Time) bool {
	return p.loadLimit > 0 && !p.deadline.IsZero() && time.Since(began) > p.loadLimit
}

// operations returns the number of planned operations. In a timed schedule, that is a limit.
func (p *plan) operations() int {
	if !p.hasOperations() {
		return 0
	}
	s := p.schedule
	if p.hasBursts() {
		total := s.Burst + p.settings.clients() // for clients.Bursts.Prime
		for i := range s.Rounds {
			total += clients.BurstOperations(s.Burst, p.settings.clients(), s.Length(i)) + clients.SteadyOperations(p.steadyTime(i))
		}
		return min(total, maxPlanned)
	}
	statesWrites := s.Writes > 0 && p.settings.Rate == 0
	if !s.IsTimed() || statesWrites {
		return p.settings.Writes
	}
	most := 0
	for i, round := range s.Rounds {
		length := s.Length(i) + timedMargin
		if p.settings.Rate > 0 { // such clients cannot slow down
			most = max(most, int(p.settings.Rate*(length+p.settings.recoveryLimit()).Seconds()))
		} else {
			most = max(most, int(timedRate*length.Seconds())+len(round.Faults)*clients.BurstPerClient*p.settings.clients())
		}
	}
	return min(max(most*len(s.Rounds), p.settings.Writes), maxPlanned)
}

// steadyTime is how long the clients of a chain must not rest in a round, because its faults wait for requests between nodes.
func (p *plan) steadyTime(round int) time.Duration {
	for _, f := range p.schedule.Rounds[round].Faults {
		if f.Spec.SteadyLoad {
			return p.schedule.Length(round)
		}
	}
	return 0
}

// duration is how long a fault lasts in this attempt.
func (p *plan) duration(f *scheduledFault) time.Duration {
	return faultDuration(f.Duration, p.requestTimeout, p.attempt)
}

func (p *plan) windowID(f *scheduledFault) string { return WindowID(p.number, f.position) }

// settlingsBefore counts the rounds before that of a fault after which the nodes had to agree.
func (p *plan) settlingsBefore(f *scheduledFault) (settlings int) {
	faults := 0
	for i, round := range p.schedule.Rounds {
		faults += len(round.Faults)
		if faults <= f.position && !p.skipsRecoveryAfter(i) {
			settlings++
		}
	}
	return settlings
}

// skipsRecoveryAfter reports whether the next round follows the given one at once, without a wait for recovery.
func (p *plan) skipsRecoveryAfter(round int) bool {
	rounds := p.schedule.Rounds
	lacksBursts := p.schedule.Burst > 0 && !p.hasBursts() // only the liveness check can show that the service is back
	return round+1 < len(rounds) && rounds[round+1].AtOnce && !lacksBursts
}

// isRetryOnCluster reports whether an earlier attempt of this cycle ran on the same cluster.
func (p *plan) isRetryOnCluster() bool {
	return slices.ContainsFunc(p.precededBy, func(a history.Attempt) bool { return a.Cycle == p.number })
}

// wasRepeated reports whether another attempt followed this one in the run that is replayed.
func (p *plan) wasRepeated() bool {
	return slices.Contains(p.replayed, history.Attempt{Cycle: p.number, Attempt: p.attempt + 1})
}

// hasSuccessor reports whether another cycle may follow on the cluster.
func (p *plan) hasSuccessor() bool {
	cycles := 1
	if len(p.precededBy) > 0 {
		cycles += p.number - p.precededBy[0].Cycle
	}
	return cycles < p.reuse && p.continues(p.number)
}

// isSound reports whether a cycle has left its cluster fit for another one. It must have passed, except that some faults of a timed
// cycle may have had no effect.
func (p *plan) isSound(record metrics.Record) bool {
	if record.Verdict == metrics.Pass {
		return true
	}
	return p.schedule.IsTimed() && !slices.ContainsFunc(record.Findings, func(f metrics.Finding) bool {
		return f.Gating && f.Verdict != metrics.Pass && f.Checker != metrics.FaultEffectCheck
	})
}

// mayContinueAfter reports whether the next cycle gets the cluster after a result.
func (p *plan) mayContinueAfter(record metrics.Record) bool {
	isExhausted := record.Liveness != nil && len(record.Liveness.Declined) > 0 // such as a shop that has sold out
	return !isExhausted && p.isSound(record) && p.hasSuccessor()
}

// losesData reports whether the cycle is meant to fail.
func (p *plan) losesData() bool { return p.experiment != nil && p.experiment.losesData }

// expireLogins tells the clients of a description that their sessions may have ended.
func (p *plan) expireLogins() {
	if sessions, hasLogins := p.server.(sessionKeeper); hasLogins {
		sessions.ExpireLogins()
	}
}

// hasUserCheckers reports whether a checker that is not built in judges the cycle.
func (p *plan) hasUserCheckers() bool {
	family := p.workload.Family
	return len(check.Names(p.checkers, family)) > len(check.Names(check.All(), family))
}
