package cycle

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/system"
	"chaosctl/faults/fault"
	"chaosctl/internal/input/secret"
	"chaosctl/internal/runner/clients"
	"chaosctl/internal/runner/injection"
	"chaosctl/internal/runner/schedule"
	"chaosctl/internal/sys/child"
	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
	"chaosctl/runner/event"
	"chaosctl/runner/load"
)

// Runner runs cycles one after the other, in one lab.
type Runner struct {
	Settings             Settings
	Campaign             string // its id
	Schedule             schedule.Schedule
	Server               cluster.Server
	Program, NextProgram string             // as in fault.Setup
	Log                  system.LogPatterns // of the server
	Roles                history.Roles
	Routed, Sharded      bool     // as in system.Kind
	Unstated             []string // the same
	Workload             load.Kind
	Checkers             []check.Checker
	Place                lab.Kind
	Lab                  lab.Lab
	WorkDir              string // holds the nodes' data during a cycle
	// LogDir returns the folder that keeps the nodes' logs of a cycle that did not pass.
	LogDir func(cycle int) string
	Emit   func(event.Event)
	Heal   *child.HealSignal // ends active faults before their time; may be nil
	// Redactor removes secrets from histories and kept logs. It may be nil.
	Redactor *secret.Redactor
	// RequestTimeout is how long clients wait for an answer; 0 for longer than any fault.
	RequestTimeout time.Duration
	ReadTimeout    time.Duration // for one full read of one node; 0 selects the default
	// WatchStalls is usage.WatchStalls, or nil if the lab runs no processes.
	WatchStalls func(elapsed func() time.Duration) (stop func() []history.Stall)
	// Reuse is the highest number of cycles on one cluster. Above 1, Continues must report whether a cycle follows the given one.
	Reuse     int
	Continues func(cycle int) bool
	// Replayed are the attempts that ran on one cluster in an earlier run, and that run again.
	Replayed []history.Attempt
	// Drawn holds, by WindowID, the parameters that faults drew in an earlier run.
	Drawn map[string]map[string]string
	// Generated is set in a search. The schedule, its settings and its workload may then change between cycles, and Later has the
	// schedules that may follow on the same cluster.
	Generated bool
	Later     []schedule.Schedule

	previous         *cycle // that has left its cluster to the next one
	lastWriters      []int  // of the last warm-up
	warmedUp         bool   // a cycle has reached its load
	settleTimedOut   bool   // the nodes of a cycle did not agree in time
	hasFinishedCycle bool
	known            map[string]bool // see reach
}

// Result is the outcome of a cycle.
type Result struct {
	Record     metrics.Record
	History    []byte            // as written by history.Encode
	StopReason *event.StopReason // why no further cycle may follow; nil if one may
}

// maxAttempts is how often a cycle is tried until its fault affects enough requests.
const maxAttempts = 6

// maxFaultFactor limits how much longer a fault lasts in a later attempt.
const maxFaultFactor = 4

// Run runs a cycle, starting with the given attempt. It repeats the cycle if its only problem is
// that the fault affected too few requests, and returns the last attempt.
func (r *Runner) Run(ctx context.Context, number, firstAttempt int) Result {
	firstAttempt = r.firstAttempt(number, firstAttempt)
	for attempt := firstAttempt; ; attempt++ {
		result, repeat := r.attempt(ctx, number, attempt, !r.Generated && attempt-firstAttempt < maxAttempts-1)
		if !repeat {
			r.hasFinishedCycle = true
			return result
		}
	}
}

// attempt runs a cycle once. Whatever happens, there is a record, and everything is cleaned up or left to the next cycle.
func (r *Runner) attempt(ctx context.Context, number, attempt int, mayRepeat bool) (result Result, repeat bool) {
	runtime.GC() // now, so that the cycle reuses memory and no collection delays its clients
	c := r.newCycle(number, attempt)
	stages, interrupt := context.WithCancelCause(ctx)
	defer interrupt(nil)
	c.interrupt = interrupt
	c.watchLab(stages)
	c.runStages(stages)
	_ = c.healLasting(ctx) // for their evidence, if a stage has failed; undoFaults tries again
	if stages.Err() != nil {
		c.history.Interrupted = true
	}
	if stop, ok := errors.AsType[*event.StopReason](context.Cause(stages)); ok && ctx.Err() == nil {
		c.stopReason = cmp.Or(c.stopReason, stop)
	}
	isRepeated := func(r metrics.Record) bool { return mayRepeat && ctx.Err() == nil && c.needsAttempt(r) }
	c.undoFaults(ctx)
	c.collectAssertions(ctx)
	if c.checkLab(); c.isReusable() {
		result = c.result()
		if repeat = isRepeated(result.Record); c.stopReason == nil && c.handOver(result.Record, repeat) {
			_ = os.RemoveAll(c.LogDir(c.number)) // of an earlier attempt; if they stay, they do no harm
			return result, repeat
		}
	}
	c.stopCluster(ctx)
	c.checkLab()
	result = c.result()
	c.removeFiles(result.Record.Verdict)
	if result.StopReason = c.stopReason; c.stopReason != nil && c.stopReason.Code != event.Unhealthy && result.Record.HarnessError == nil {
		result.Record.HarnessError = &c.stopReason.Message
	}
	return result, isRepeated(result.Record)
}

// needsAttempt reports whether another attempt may show more than this one.
func (c *cycle) needsAttempt(r metrics.Record) bool {
	return c.stopReason == nil && (metrics.OnlyLacksCoverage(r.Findings) || metrics.MissedAllWrites(r.Findings) || c.hasLowCoverage(r) ||
		choseIdleLinks(r) || r.Verdict == metrics.Pass && c.wasRepeated())
}

// WriteTimeout is how long a client waits for an answer: longer than the longest fault can delay it.
func WriteTimeout(s Settings, planned schedule.Schedule) time.Duration {
	return s.QuorumTimeout + faultDuration(planned.LongestFault(), 0, maxFaultFactor) + 5*time.Second
}

// faultDuration is how long a fault lasts in an attempt. Later attempts last longer, because a slow
// system may not finish a write during a short fault (docs/adr/0005). They leave enough time for a client whose request gets no
// answer, and whose next one gets none either: only the second begins and ends during the fault.
func faultDuration(planned, requestTimeout time.Duration, attempt int) time.Duration {
	duration := planned * time.Duration(min(attempt, maxFaultFactor))
	if planned > 0 && requestTimeout > 0 && attempt > 1 {
		duration = max(duration, planned+2*requestTimeout)
	}
	return duration
}

// cycle is one attempt of one cycle.
type cycle struct {
	*Runner
	number, attempt int

	started     time.Time
	history     history.History
	leases      leases
	reached     []string // see reach
	workload    load.Workload
	clients     *clients.Load // nil before the first round
	routing     clients.Routing
	deployment  *deployment
	values      *valueStore
	nodes       lab.Cluster
	beforeStart func(*exec.Cmd) error // sees every start of a node; may be nil

	ignoresAssertions bool // inside the service

	harness      *injection.Harness
	attached     *attachment // nil unless the service runs already
	lastPoll     map[pollKey]history.Observation
	allReady     bool // every node was ready once
	hasRestarted bool // killed nodes were restarted in this round
	knownExits   int  // allowedExits when settle_a began; 0 after the restart
	hasAgreed    bool // the nodes were equal when they last settled
	stopReason   *event.StopReason
	interrupt    context.CancelCauseFunc // ends the stages

	stopAudit    func() // see beginAudit
	isAuditFinal atomic.Bool

	sampling sync.WaitGroup // appends to usage
	usage    []history.ResourceUsage
	usedCPU  map[int]float64 // by process id: the seconds that belong to earlier cycles

	mu        sync.Mutex // guards the fields below and the history while clients run
	decisions []string   // every random choice, in order
	cleanup   cleanupStack
	lasting   []func(context.Context) error // they heal the faults that last until the nodes have settled
}

func (r *Runner) newCycle(number, attempt int) *cycle {
	c := &cycle{
		Runner: r, number: number, attempt: attempt, started: time.Now(), stopAudit: func() {},
		history:  r.newHistory(number),
		lastPoll: map[pollKey]history.Observation{}, deployment: newDeployment(), values: r.newValueStore(), attached: r.newAttachment(),
		routing: clients.Routing{Nodes: r.Settings.Nodes, IsStated: r.Routed},
	}
	c.history.Namespace = c.ownName(c.history.Namespace)
	if r.previous != nil {
		c.takeOver(r.previous)
		r.previous = nil
	}
	return c
}

func (r *Runner) newHistory(number int) history.History {
	coverage := r.Schedule.Coverage()
	if r.Generated { // the campaign counts which faults had an effect
		coverage = fault.Coverage{}
	}
	h := history.History{Expectations: r.Settings.expectations(coverage), Namespace: namespace(number), Roles: r.Roles}
	h.Expectations.Sharded = r.Sharded
	h.Expectations.Control, h.Expectations.Routed, h.Expectations.Generated = r.Schedule.IsControl(), r.Routed, r.Generated
	h.Unstated = slices.DeleteFunc(slices.Clone(r.Unstated), func(key string) bool { // a flag may state it
		return key == "stale_reads" && r.Settings.Guarantees.StaleReads || key == "needs_peers" && r.Settings.NeedsPeers
	})
	if r.Workload.Family != history.Rows {
		h.Expectations.Family = r.Workload.Family
	}
	if r.Workload.Family == history.Transactions {
		h.Expectations.Isolation = cmp.Or(r.Settings.Isolation, history.Serializable)
	}
	h.Checkers = check.Names(r.Checkers, h.Expectations.WorkloadFamily())
	return h
}

func namespace(cycle int) string { return fmt.Sprintf("chaos-c%d", cycle) }

// result evaluates the cycle.
func (c *cycle) result() Result {
	info := c.info()
	c.history.Values = c.values.all(&c.history, c.Redactor)
	h := secret.Fields(c.Redactor, &c.history) // before the checkers, so that they judge and quote the stored history
	verdict, findings := check.EvaluateWith(c.Checkers, h)
	c.harnessFailed(brokenChecker(findings))
	var encoded bytes.Buffer
	written := make(chan error)
	go func() { written <- history.Encode(&encoded, info, h) }()
	result := Result{Record: metrics.NewRecord(info, h, verdict, findings)}
	if err := <-written; err != nil {
		c.harnessFailed(fmt.Errorf("write the history: %w", err))
	}
	result.History = encoded.Bytes()
	return result
}

// removeFiles removes the nodes' data, and keeps their logs unless the cycle has passed.
func (c *cycle) removeFiles(verdict metrics.Verdict) {
	if verdict == metrics.Pass {
		c.harnessFailed(os.RemoveAll(c.LogDir(c.number))) // of an earlier attempt
	} else {
		c.harnessFailed(KeepLogs(c.dir(), c.LogDir(c.number), c.Redactor))
	}
	c.harnessFailed(os.RemoveAll(c.dir()))
}

// brokenChecker returns the error of a checker that is not built in. No further cycle could pass with it.
func brokenChecker(findings []metrics.Finding) error {
	for _, f := range findings {
		if f.Verdict != metrics.Error || !f.Gating {
			continue
		}
		if _, isBuiltin := check.Find(nil, f.Checker); !isBuiltin {
			return fmt.Errorf("checker %s: %s", f.Checker, f.Reason)
		}
	}
	return nil
}

// info returns the part of the record that the history does not contain.
func (c *cycle) info() history.CycleInfo {
	info := NewInfo(c.Settings, c.Campaign, c.Schedule, c.number, c.attempt, c.started)
	info.Duration, info.Decisions, info.Reached = c.elapsed(), c.decisions, c.reached
	return info
}

// NewInfo returns the identity of a cycle for its record.
func NewInfo(s Settings, campaign string, planned schedule.Schedule, number, attempt int, started time.Time) history.CycleInfo {
	return history.CycleInfo{
		Campaign: campaign, Cycle: number, Seed: s.Seed.String(), StartedAt: started, Attempts: attempt,
		Fault: planned.Name, FaultSpec: planned.String(), QuorumTimeout: s.QuorumTimeout,
	}
}

// CrashRecord returns the record of a cycle whose shard died.
func (r *Runner) CrashRecord(info history.CycleInfo, interrupted bool, reason string) metrics.Record {
	h := r.newHistory(info.Cycle)
	if h.Interrupted = interrupted; !interrupted {
		h.Errors = []string{reason}
	}
	h.Checkers = nil // others may be the reason for the death, and there is nothing to judge
	verdict, findings := check.Evaluate(&h)
	return metrics.NewRecord(info, &h, verdict, findings)
}

// wantContained is the number of writes during the fault that a fast system should reach.
const wantContained = 8

// hasLowCoverage reports whether a cycle passed with fewer writes during its fault than a fast
// system reaches. The pass counts, but another attempt may show more.
func (c *cycle) hasLowCoverage(r metrics.Record) bool {
	return r.Verdict == metrics.Pass && !c.Schedule.IsTimed() && c.Schedule.Coverage().Contained && r.FaultCoverage != nil &&
		r.FaultCoverage.Contained < min(wantContained, c.Settings.Concurrency)
}

// harnessFailed ends the campaign because of an error of chaosctl itself, unless it ends already.
func (c *cycle) harnessFailed(err error) {
	if err != nil && c.stopReason == nil {
		c.stopReason = &event.StopReason{Code: event.HarnessFailed, Message: err.Error()}
	}
}

// decide records a random choice.
func (c *cycle) decide(name, format string, args ...any) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.decisions = append(c.decisions, name+"="+fmt.Sprintf(format, args...))
}

func (c *cycle) pushCleanup(step func(context.Context) error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.cleanup.push(step)
}

func (c *cycle) emit(e event.Event) {
	e.Time, e.Fault, e.Cycle, e.Acked = time.Now(), c.Schedule.Name, c.number, len(c.history.Acked())
	c.Emit(e)
}

func (c *cycle) elapsed() time.Duration { return time.Since(c.started) }

// dir holds the data and logs of the cycle's nodes.
func (c *cycle) dir() string { return WorkDir(c.WorkDir, c.number, c.Reuse) }
