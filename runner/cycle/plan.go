package cycle

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
	"chaosctl/runner/clients"
	"chaosctl/runner/sweep"
)

// plan is the input of one attempt of one cycle. It never changes, so all parts share it.
type plan struct {
	Inputs
	number, attempt int
	precededBy      []history.Attempt // on the same cluster
}

// NewHistory returns the history of a cycle in which nothing has happened yet.
func (in *Inputs) NewHistory(number int) history.History {
	coverage := in.Schedule.Coverage()
	if in.Policy.AllowsMissedFaults || in.Schedule.CrashPoints > 0 { // crash points follow flushes, and not requests
		coverage = fault.Coverage{}
	}
	h := history.History{
		Expectations:   in.Settings.expectations(coverage),
		Namespace:      namespace(number),
		Roles:          in.System.Roles,
		OtherWorkloads: in.System.OtherWorkloads,
	}
	if !in.hasOperations() {
		h.Expectations.Writes = 0
	}
	h.Expectations.SetTraits(in.System.Traits())
	h.Expectations.Control = in.Schedule.IsControl() && in.Sweep == nil || in.Policy.IsControl
	h.Expectations.Generated = in.Policy.AllowsMissedFaults
	h.RepeatsLoad = h.Expectations.HasProbes() && in.Settings.Guarantees.Bounded
	h.Checkout = in.Checkout
	h.Unstated = slices.DeleteFunc(slices.Clone(in.System.Unstated), func(key string) bool { // a flag may state it
		g := in.Settings.Guarantees
		return map[string]bool{"stale_reads": g.StaleReads, "restart_after_disk_error": g.RestartAfterDiskError, "needs_peers": in.Settings.NeedsPeers}[key]
	})
	if in.Workload.Family != history.Rows {
		h.Expectations.Family = in.Workload.Family
	}
	if in.Workload.Family == history.Transactions {
		h.Expectations.Isolation = cmp.Or(in.Settings.Isolation, history.Serializable)
	}
	h.Checkers = check.Names(in.Checkers, h.Expectations.WorkloadFamily())
	return h
}

func namespace(cycle int) string { return fmt.Sprintf("chaos-c%d", cycle) }

// dir holds the data and logs of the cycle's nodes.
func (p *plan) dir() string { return WorkDir(p.WorkDir, p.number, p.Reuse) }

// stream returns the cycle's random stream for one purpose.
func (p *plan) stream(use purpose) *rand.Rand {
	return p.Settings.Seed.stream(p.Schedule.String(), p.number, p.attempt, use)
}

const (
	timedRate   = 100         // operations per second, unless a schedule has its own number
	timedMargin = time.Second // for restarts and events
	maxPlanned  = 100_000
)

// hasOperations is false if drivers send all requests.
func (t *Try) hasOperations() bool { return t.Workload.Family != history.Drivers }

// hasBursts reports whether the cycle is a chain. Neither drivers nor clients with a fixed rate can send bursts.
func (p *plan) hasBursts() bool {
	return p.Schedule.Burst > 0 && p.Settings.Rate == 0 && p.hasOperations()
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

// isOverdue reports whether the deadline has passed.
func (p *plan) isOverdue() bool { return !p.Deadline.IsZero() && time.Now().After(p.Deadline) }

// hasOverrun reports whether a chain has had its time. A repeat has no deadline, because it must reach the same round.
func (p *plan) hasOverrun(began time.Time) bool {
	return p.LoadLimit > 0 && !p.Deadline.IsZero() && time.Since(began) > p.LoadLimit
}

// operations returns the number of planned operations. In a timed schedule, that is a limit.
func (p *plan) operations() int {
	if !p.hasOperations() {
		return 0
	}
	if p.Sweep != nil {
		return 2 * sweep.MaxRuns
	}
	s := p.Schedule
	if p.hasBursts() {
		total := s.Burst + p.Settings.Clients() // for clients.Bursts.Prime
		for i := range s.Rounds {
			total += clients.BurstOperations(s.Burst, p.Settings.Clients(), s.Length(i)) + clients.SteadyOperations(p.steadyTime(i))
		}
		return min(total, maxPlanned)
	}
	statesWrites := s.Writes > 0 && p.Settings.Rate == 0
	if !s.IsTimed() || statesWrites {
		return p.Settings.Writes
	}
	most := 0
	for i, round := range s.Rounds {
		length := s.Length(i) + timedMargin
		if p.Settings.Rate > 0 { // such clients cannot slow down
			most = max(most, int(p.Settings.Rate*(length+p.Settings.RecoveryLimit()).Seconds()))
		} else {
			most = max(most, int(timedRate*length.Seconds())+len(round.Faults)*clients.BurstPerClient*p.Settings.Clients())
		}
	}
	return min(max(most*len(s.Rounds), p.Settings.Writes), maxPlanned)
}

// steadyTime is how long the clients of a chain must not rest in a round, because its faults wait for requests between nodes.
func (p *plan) steadyTime(round int) time.Duration {
	for _, f := range p.Schedule.Rounds[round].Faults {
		if f.Spec.SteadyLoad {
			return p.Schedule.Length(round)
		}
	}
	return 0
}

// duration is how long a fault lasts in this attempt.
func (p *plan) duration(f *scheduledFault) time.Duration {
	return faultDuration(f.Duration, p.System.Defaults.RequestTimeout, p.attempt)
}

func (p *plan) windowID(f *scheduledFault) string { return WindowID(p.number, f.position) }

// settlingsBefore counts the rounds before that of a fault after which the nodes had to agree.
func (p *plan) settlingsBefore(f *scheduledFault) (settlings int) {
	faults := 0
	for i, round := range p.Schedule.Rounds {
		faults += len(round.Faults)
		if faults <= f.position && !p.skipsRecoveryAfter(i) {
			settlings++
		}
	}
	return settlings
}

// skipsRecoveryAfter reports whether the next round follows the given one at once, without a wait for recovery.
func (p *plan) skipsRecoveryAfter(round int) bool {
	rounds := p.Schedule.Rounds
	lacksBursts := p.Schedule.Burst > 0 && !p.hasBursts() // only the liveness check can show that the service is back
	return round+1 < len(rounds) && rounds[round+1].AtOnce && !lacksBursts
}

// isRetryOnCluster reports whether an earlier attempt of this cycle ran on the same cluster.
func (p *plan) isRetryOnCluster() bool {
	return slices.ContainsFunc(p.precededBy, func(a history.Attempt) bool { return a.Cycle == p.number })
}

// wasRepeated reports whether another attempt followed this one in the run that is replayed.
func (p *plan) wasRepeated() bool {
	return slices.Contains(p.Replayed, history.Attempt{Cycle: p.number, Attempt: p.attempt + 1})
}

// hasSuccessor reports whether another cycle may follow on the cluster.
func (p *plan) hasSuccessor() bool {
	cycles := 1
	if len(p.precededBy) > 0 {
		cycles += p.number - p.precededBy[0].Cycle
	}
	return cycles < p.Reuse && p.Continues(p.number)
}

// isSound reports whether a cycle has left its cluster fit for another one. It must have passed, except that some faults of a timed
// cycle may have had no effect.
func (p *plan) isSound(record metrics.Record) bool {
	if record.Verdict == metrics.Pass {
		return true
	}
	return p.Schedule.IsTimed() && !slices.ContainsFunc(record.Findings, func(f metrics.Finding) bool {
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
	if sessions, hasLogins := p.Server.(sessionKeeper); hasLogins {
		sessions.ExpireLogins()
	}
}

// logsRequests reports whether a proxy stands between different roles even if no fault needs one.
func (p *plan) logsRequests() bool {
	namesRequest := func(k metrics.KnownFailure) bool { return k.Request != "" }
	return p.Policy.LogsRequests || p.runsSuite() || p.Workload.Family == history.Applications || slices.ContainsFunc(p.Known, namesRequest)
}

// hasUserCheckers reports whether a checker that is not built in judges the cycle.
func (p *plan) hasUserCheckers() bool {
	family := p.Workload.Family
	return len(check.Names(p.Checkers, family)) > len(check.Names(check.All(), family))
}
