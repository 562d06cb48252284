package cycle

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"chaosctl/cluster"
	"chaosctl/faults/fault"
	"chaosctl/internal/input/secret"
	"chaosctl/internal/input/unreadable"
	"chaosctl/internal/network/exchange"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
	"chaosctl/metrics/profile"
	"chaosctl/runner/cycle/behaviour"
	"chaosctl/runner/cycle/values"
	"chaosctl/runner/event"
	"chaosctl/runner/schedule"
)

// recorder owns the output of an attempt: the history and its clock, the random decisions, and the reason to stop the campaign.
type recorder struct {
	plan    *plan
	started time.Time
	values  *values.Store
	reached *behaviour.Collector
	profile *profile.Profile // nil unless the cycle has recorded one

	controlTime    time.Duration // the time that the control for its refusals has taken
	starvedRepeats int           // the earlier runs of the cycle that a busy host has spoiled
	excusedUntil   atomic.Int64  // a time.Duration: see updateExcused
	removed        removedData
	// swept has the rounds that a sweep has chosen, and targets their names.
	swept   []schedule.Round
	targets profile.Targets
	outside cluster.Refusals

	stopReason *event.StopReason       // only the goroutine of the stages sets it; others call interrupt
	interrupt  context.CancelCauseFunc // ends the stages

	mu        sync.Mutex // guards the fields below while clients, faults or invariants run
	history   history.History
	decisions []string // every random choice, in order
}

func newRecorder(p *plan, known *behaviour.Known) *recorder {
	h := p.NewHistory(p.number)
	h.PrecededBy = p.precededBy
	return &recorder{
		plan:      p,
		started:   time.Now(),
		values:    values.NewStore(p.hasUserCheckers()),
		reached:   behaviour.NewCollector(known),
		interrupt: func(error) {},
		history:   h,
	}
}

func (r *recorder) elapsed() time.Duration { return time.Since(r.started) }

// withHistory calls a function under the lock.
func (r *recorder) withHistory(use func(*history.History)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	use(&r.history)
}

func (r *recorder) windows() (all []history.FaultWindow) {
	r.withHistory(func(h *history.History) { all = slices.Clone(h.FaultWindows) })
	return all
}

func (r *recorder) addObservations(readings ...history.Observation) {
	r.withHistory(func(h *history.History) { h.Observations = append(h.Observations, readings...) })
}

func (r *recorder) addRestarts(restarts ...history.Restart) {
	r.withHistory(func(h *history.History) { h.Restarts = append(h.Restarts, restarts...) })
	r.updateExcused()
}

func (r *recorder) sortRestarts() {
	r.withHistory(func(h *history.History) {
		slices.SortStableFunc(h.Restarts, func(a, b history.Restart) int { return cmp.Compare(a.Started, b.Started) })
	})
}

func (r *recorder) addWindow(w history.FaultWindow) {
	r.withHistory(func(h *history.History) { h.FaultWindows = append(h.FaultWindows, w) })
	r.plan.expireLogins()
	r.updateExcused()
}

// updateExcused computes the time up to which the faults so far may have undone operations without breaking a guarantee. Only invariants
// need that during the cycle.
func (r *recorder) updateExcused() {
	r.withHistory(func(h *history.History) {
		if len(h.Invariants) == 0 {
			return
		}
		states := history.History{ // without the operations, which the lock does not guard
			Expectations: h.Expectations, Roles: h.Roles, Stages: h.Stages, Observations: h.Observations,
			FaultWindows: h.FaultWindows, Exits: h.Exits, Restarts: h.Restarts,
		}
		r.excusedUntil.Store(int64(metrics.ExcusedUntil(&states)))
	})
}

// addLeader records the leader if it has changed.
func (r *recorder) addLeader(node int) {
	r.withHistory(func(h *history.History) {
		former := cluster.AnyNode
		if len(h.Leaders) > 0 {
			former = h.Leaders[len(h.Leaders)-1].Node
		}
		if node != former {
			h.Leaders = append(h.Leaders, history.LeaderReport{At: r.elapsed(), Node: node})
		}
	})
}

func (r *recorder) addResponseCheck(c exchange.Check) {
	r.withHistory(func(h *history.History) {
		i := slices.IndexFunc(h.ResponseChecks, func(sum history.ResponseCheck) bool { return sum.Request == c.Path && sum.Always == c.IsAlways })
		if i < 0 {
			i = len(h.ResponseChecks)
			h.ResponseChecks = append(h.ResponseChecks, history.ResponseCheck{Request: c.Path, Always: c.IsAlways})
		}
		sum := &h.ResponseChecks[i]
		sum.Responses++
		sum.Problem = cmp.Or(sum.Problem, c.Problem)
		if c.Err == nil {
			return
		}
		sum.Wrong++
		if sum.Wrong == 1 {
			sum.Node = c.Node
			sum.At = r.elapsed()
			sum.Error = c.Err.Error()
		}
	})
}

// decide records a random choice.
func (r *recorder) decide(name, format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.decisions = append(r.decisions, name+"="+fmt.Sprintf(format, args...))
}

// emit sends an event with the time and the identity of the cycle.
func (r *recorder) emit(e event.Event) {
	e.Time = time.Now()
	e.Fault = r.plan.Schedule.Name
	e.Cycle = r.plan.number
	switch e.Type {
	case event.LoadProgressed: // a timer sends it
	case event.StageStarted:
		r.plan.Heartbeat.Begin(fmt.Sprintf("the stage %s of cycle %d", e.Stage, e.Cycle))
	default:
		r.plan.Heartbeat.Advance()
	}
	r.plan.Emit(e)
}

func (r *recorder) emitFault(t event.Type, w history.FaultWindow) {
	r.emit(event.Event{Type: t, FaultWindow: &w})
}

// emitSweep announces a round in which one operation runs alone.
func (r *recorder) emitSweep(operation string, f fault.Fault, planned int, isMinor bool) {
	window := &history.FaultWindow{Fault: f.String()}
	r.emit(event.Event{Type: event.SweepAdvanced, Message: operation, FaultWindow: window, Planned: planned, IsMinor: isMinor})
}

// watchStalls records the stalls of the host until stop is called.
func (r *recorder) watchStalls() (stop func()) {
	if r.plan.WatchStalls == nil {
		return func() {}
	}
	collect := r.plan.WatchStalls(r.elapsed)
	return func() { r.history.Stalls = collect() }
}

// measure announces a stage, runs it, and records its start and end.
func (r *recorder) measure(name string, run func() error) error {
	r.emit(event.Event{Type: event.StageStarted, Stage: name, Acked: len(r.history.Acked())})
	began := r.elapsed()
	err := run()
	r.history.Stages = append(r.history.Stages, history.StageInterval{Name: name, Began: began, Ended: r.elapsed()})
	return err
}

func (r *recorder) stageFailed(ctx context.Context, stage string, err error) {
	var stop *event.StopReason
	switch {
	case errors.As(err, &stop):
		if stop.Code != event.HarnessFailed {
			stop.Message = WithAdvice(stop.Message, r.plan.Server)
		}
		r.stopReason = stop
	case ctx.Err() == nil:
		r.history.Errors = append(r.history.Errors, fmt.Sprintf("%s: %v", stage, err))
	}
}

func (r *recorder) beginTeardown() {
	r.plan.Heartbeat.Begin(fmt.Sprintf("the teardown of cycle %d", r.plan.number))
	r.history.Stages = append(r.history.Stages, history.StageInterval{Name: "teardown", Began: r.elapsed()})
}

// extendTeardown records the end and the result of cleanup steps.
func (r *recorder) extendTeardown(err error) {
	r.history.Stages[len(r.history.Stages)-1].Ended = r.elapsed()
	if unhealed, ok := errors.AsType[*fault.UnhealedError](err); ok {
		r.stopReason = &event.StopReason{Code: event.HealUnproven, Message: unhealed.Error()}
	}
	if err != nil {
		r.harnessFailed(err)
		r.history.Errors = append(r.history.Errors, fmt.Sprintf("teardown: %v", err))
	}
}

// interruptible returns a context that ends at a call of interrupt, or at a response that cannot be read. The checks of responses that run
// under it are recorded in the history.
func (r *recorder) interruptible(ctx context.Context) (_ context.Context, release func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	r.interrupt = cancel
	ctx = exchange.WithChecks(ctx, r.addResponseCheck)
	return unreadable.WithHandler(ctx, r.stopAtUnreadable), func() { cancel(nil) }
}

// stopAtUnreadable ends the campaign at once, before the failed request can count against the service.
func (r *recorder) stopAtUnreadable(err error) {
	r.interrupt(unreadableStop{&event.StopReason{Code: event.HarnessFailed, Message: r.plan.Redactor.Text(err.Error())}})
}

// unreadableStop is an interruption that also counts as an error of the harness in the history.
type unreadableStop struct{ *event.StopReason }

func (s unreadableStop) Unwrap() error { return s.StopReason }

// recordInterruption records that the stages ended early, if they did. It takes over their reason to stop, unless the whole campaign is
// ending anyway.
func (r *recorder) recordInterruption(campaign, stages context.Context) {
	if stages.Err() == nil {
		return
	}
	r.history.Interrupted = true
	if stop, ok := errors.AsType[unreadableStop](context.Cause(stages)); ok {
		r.history.Errors = append(r.history.Errors, stop.Message)
		if r.stopReason != nil && r.stopReason.Code == event.NotReady { // the node may well be ready
			r.stopReason = stop.StopReason
		}
	}
	if campaign.Err() == nil {
		r.adoptStopReason(stages)
	}
}

// adoptStopReason ends the campaign for the reason that has ended the stages, unless it ends already.
func (r *recorder) adoptStopReason(stages context.Context) {
	if stop, ok := errors.AsType[*event.StopReason](context.Cause(stages)); ok {
		r.stopReason = cmp.Or(r.stopReason, stop)
	}
}

// harnessFailed ends the campaign because of an error of chaosctl itself, unless it ends already.
func (r *recorder) harnessFailed(err error) {
	if err != nil && r.stopReason == nil {
		r.stopReason = &event.StopReason{Code: event.HarnessFailed, Message: err.Error()}
	}
}

// hostFailed records a problem of the host, once.
func (r *recorder) hostFailed(format string, args ...any) {
	r.history.HostErrors = each.AppendNew(r.history.HostErrors, fmt.Sprintf(format, args...))
}

// hostLost replaces all other problems of the cycle, because the loss of a host explains them.
func (r *recorder) hostLost(err error) {
	r.history.Errors = nil
	r.history.HostErrors = []string{err.Error()}
	r.stopReason = lossReason(err)
}

// hasProblem reports whether the harness or the host has failed, or the cycle was interrupted.
func (r *recorder) hasProblem() bool {
	h := &r.history
	return r.stopReason != nil || h.Interrupted || len(h.Errors) > 0 || len(h.HostErrors) > 0
}

// judgement is the verdict on the history so far.
type judgement struct {
	verdict  metrics.Verdict
	findings []metrics.Finding
	problems int // as countProblems returned
}

// countProblems grows with each problem of the harness or the host. After the nodes have stopped, only those change a verdict.
func (r *recorder) countProblems() int { return len(r.history.Errors) + len(r.history.HostErrors) }

// judge runs the checkers on the redacted history, so that they judge and quote what is stored.
func (r *recorder) judge() judgement {
	if r.stopReason == nil { // otherwise its message has the advice
		r.history.Advice = AdviceOf(r.plan.Server)
	}
	r.history.Values = r.values.All(&r.history, r.plan.Redactor)
	verdict, findings := check.EvaluateWith(r.plan.Checkers, secret.Fields(r.plan.Redactor, &r.history))
	r.harnessFailed(brokenChecker(findings))
	return judgement{verdict, findings, r.countProblems()}
}

// result evaluates the cycle.
func (r *recorder) result() Result { return r.resultOf(r.judge()) }

func (r *recorder) resultOf(j judgement) Result {
	info := r.info()
	h := secret.Fields(r.plan.Redactor, &r.history)
	var encoded bytes.Buffer
	written := make(chan error)
	go func() { written <- history.Encode(&encoded, info, h) }()
	result := Result{Record: metrics.NewRecord(info, h, j.verdict, j.findings)}
	if err := <-written; err != nil {
		r.harnessFailed(fmt.Errorf("write the history: %w", err))
	}
	result.Record.Profile = r.profile
	result.Record.Targets = r.targets
	refusals := r.outside.Causes()
	if j.verdict == metrics.Pass {
		refusals = r.outside.Notes()
	}
	result.Record.Notes = append(result.Record.Notes, each.Map(refusals, r.plan.Redactor.Text)...)
	result.History = encoded.Bytes()
	return result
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
func (r *recorder) info() history.CycleInfo {
	info := r.plan.NewInfo(r.plan.number, r.plan.attempt, r.started)
	if len(r.swept) > 0 {
		info.Fault = r.swept[0].Faults[0].Name
		info.FaultSpec = schedule.Schedule{Rounds: r.swept, Options: r.plan.Schedule.Options}.String()
	}
	info.Duration = r.elapsed() - r.controlTime
	info.StarvedRepeats = r.starvedRepeats
	info.Decisions = r.decisions
	info.Reached = r.reached.All()
	return info
}

// NewInfo returns the identity of a cycle for its record.
func (in *Inputs) NewInfo(number, attempt int, started time.Time) history.CycleInfo {
	return history.CycleInfo{
		Campaign: in.Campaign, Cycle: number, Seed: in.Settings.Seed.String(), StartedAt: started, Attempts: attempt,
		Fault: in.Schedule.Name, FaultSpec: in.Schedule.String(), QuorumTimeout: in.Settings.QuorumTimeout,
	}
}
