package cycle

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"slices"
	"strings"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/system"
	"chaosctl/internal/sys/callhook"
	"chaosctl/internal/sys/durable"
	"chaosctl/internal/sys/simdisk"
	"chaosctl/internal/sys/simdisk/drive"
	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
)

// CrashTest restarts the node of a recording on what power cuts would have left.
type CrashTest struct {
	Recording
	cycle *cycle
	disk  *simdisk.Disk // nil if the model records, in an ordinary directory

	recorder    diskRecorder
	model       *durable.Model // follows the calls of the node, also on a drive
	leftovers   *durable.Leftovers
	hook        *callhook.Node // nil until the node starts
	origin      time.Duration  // of the history, on the clock of the drive
	hasRecorded bool
	healthyLog  int64                // the size of the log before the first crash point
	reading     history.LivenessWait // of the last restarted node
}

// flushDelay makes each recorded flush slow, so that an acknowledgement that does not wait for it arrives before it ends.
const flushDelay = 2 * time.Millisecond

func (t *CrashTest) start(ctx context.Context, fromStart bool) error {
	c := t.cycle
	c.inspector.ignoresAssertions = true
	ctx, release := c.rec.interruptible(ctx)
	defer release()
	isRecording := false
	record := func() error {
		isRecording = true
		return t.recorder.record()
	}
	follow := t.chooseRecorder(ctx)
	c.nodes.beforeStart = func(cmd *exec.Cmd) error {
		if t.hasRecorded { // the hook could disturb a recovery, and nothing follows those starts
			return nil
		}
		if fromStart && !isRecording {
			if err := errors.Join(t.recorder.sync(), record()); err != nil { // files that were installed before are no work of the program
				return err
			}
		}
		return follow(cmd)
	}
	if err := c.startNodes(ctx); err != nil {
		return err
	}
	if c.load.workload.Read == nil || c.load.workload.Finish != nil {
		return fmt.Errorf("the workload %s cannot be read again after each crash: use one on rows", c.plan.workload.Name)
	}
	if !fromStart {
		if err := t.recorder.sync(); err != nil {
			return err
		}
	}
	if err := c.warmUp(ctx); err != nil {
		return err
	}
	t.leftovers.BeginWork()
	if err := calibrateForCrashes(ctx, c); err != nil {
		return err
	}
	t.Ready = c.rec.elapsed()
	if !isRecording {
		if err := record(); err != nil {
			return err
		}
	}
	return context.Cause(ctx)
}

// Observe calls a function for the operations on files, as durable.Model.Observe does.
func (t *CrashTest) Observe(observer func(operation, file string)) { t.model.Observe(observer) }

// HasRoom reports whether the recording is complete so far, and smaller than a limit.
func (t *CrashTest) HasRoom(maxBytes int64) bool { return t.recorder.hasRoom(maxBytes) }

// Elapsed returns the time on the clock of the recording.
func (t *CrashTest) Elapsed() time.Duration { return drive.Now() - t.origin }

// ActionTarget returns the node for the actions of its system.
func (t *CrashTest) ActionTarget() system.ActionTarget {
	n := t.cycle.nodes.node(0)
	return system.ActionTarget{Server: t.cycle.plan.server, Node: n.Config(), Nodes: t.cycle.nodes.configs(), Run: n.Run}
}

// batchPerClient is the number of operations between two decisions to go on.
const batchPerClient = 10

// Run runs the workload without a fault. The first operations get slow flushes. Further ones follow at full speed while a function,
// which gets their number so far, asks for more.
func (t *CrashTest) Run(ctx context.Context, first int, wantsMore func(done int) bool) error {
	c := t.cycle
	ctx, release := c.rec.interruptible(ctx)
	defer release()
	speedUp, err := t.recorder.delayFlushes()
	if err != nil {
		return err
	}
	defer t.recorder.watch(ctx)()
	c.load.createClients(ctx)
	total := c.plan.settings.Writes
	done := 0
	runAtLeast := func(operations int) {
		parts := max(1, total/operations)
		c.load.clients.Next(parts).Run(ctx, 0)
		done += (total + parts - 1) / parts
	}
	runAtLeast(first)
	err = speedUp()
	for done < total && ctx.Err() == nil && c.nodes.isRunning(0) && wantsMore(done) {
		runAtLeast(batchPerClient * c.plan.settings.clients())
	}
	c.load.recordOperations()
	return errors.Join(context.Cause(ctx), err)
}

// EndRecording completes the Recording, and kills the node.
func (t *CrashTest) EndRecording(ctx context.Context) error {
	h := &t.cycle.rec.history
	t.History = *h
	err := t.recorder.end(&t.Recording, func() error { return t.stop(ctx) })
	t.model.Close()
	t.hasRecorded = true
	for _, e := range h.Exits[max(0, len(h.Exits)-1):] { // the kill may have met a process that was just ending
		if !e.Expected || strings.HasPrefix(e.Status, "exit status") && e.Status != "exit status 137" {
			return fmt.Errorf("the node ended during the workload, without a fault: %s", strings.TrimSpace(e.Status+" "+e.Message))
		}
	}
	return err
}

// stop kills the node, and moves its exits and the new lines of its log into the history.
func (t *CrashTest) stop(ctx context.Context) error {
	c := t.cycle
	n := c.nodes.node(0)
	if err := n.Kill(context.WithoutCancel(ctx)); err != nil {
		return err
	}
	c.nodes.recordExits()
	return c.logs.scan(0, n)
}

// Close removes the node.
func (t *CrashTest) Close(ctx context.Context) error {
	c := t.cycle
	t.model.Close()
	if c.nodes.exists() {
		c.deployment.cleanup.push(c.nodes.cluster.Close)
	}
	return c.deployment.cleanup.run(ctx)
}

// Crash is the result of one power cut.
type Crash struct {
	Verdict      metrics.Verdict
	Findings     []metrics.Finding // that decide it, the most important one first
	Acknowledged int               // writes that had to survive
	Loss         drive.Loss
	Log          []byte // of the restart, unless it has passed

	Unsynced        []history.UnsyncedFile // of a point that fails
	TornAppends     []string               // the files
	NeedsTornAppend bool                   // the point fails, and passes with whole appends

	// The caller of Runner.CrashResult sets these.
	HasStarted bool // the node has served on its own
	Point      string
	Checked    int // points, with this one

	history  history.History
	firstLog string // the beginning of the log before any crash
}

// Check cuts the power just before a flush ends, restarts the node, and judges what it has. After a failure with a torn append, it checks
// the same point without that.
func (t *CrashTest) Check(ctx context.Context, flush int, cut durable.Cut) (Crash, error) {
	state, err := t.recorder.load(&t.Recording, flush, cut)
	if err != nil {
		return Crash{}, err
	}
	crash, err := t.restart(ctx, flush, state.loss)
	crash.TornAppends = state.tornAppends
	if err != nil || crash.Verdict != metrics.Fail {
		return crash, err
	}
	if crash.Unsynced, err = state.unsynced(); err != nil || len(state.tornAppends) == 0 {
		return crash, err
	}
	if err := state.loadWholeAppends(); err != nil {
		return crash, err
	}
	whole, err := t.restart(ctx, flush, drive.Loss{})
	crash.NeedsTornAppend = whole.Verdict == metrics.Pass
	return crash, err
}

// restart starts the node on the mounted disk, and judges it by the history up to a flush.
func (t *CrashTest) restart(ctx context.Context, flush int, loss drive.Loss) (Crash, error) {
	c := t.cycle
	at := t.FlushTime(flush)
	ctx, release := c.rec.interruptible(ctx)
	defer release()
	c.rec.rewind(t.until(at), at+time.Millisecond) // the history goes on after the cut
	logStart := c.logs.scanned[0]
	if len(c.nodes.node(0).Exits()) <= 1 {
		t.healthyLog = logStart
	}
	if err := c.restarter.restartTogether(ctx, []int{0}); err != nil {
		return Crash{}, err
	}
	unreadable := ""
	if c.nodes.isRunning(0) && at >= t.Ready { // before, the set-up that reads need may be missing
		unreadable = t.read(ctx)
	}
	if store, ok := c.plan.server.(cluster.Inspector); ok && c.nodes.isRunning(0) {
		c.inspector.checkIntegrity(ctx, store)
	}
	if err := errors.Join(t.stop(ctx), context.Cause(ctx)); err != nil {
		return Crash{}, err
	}
	crash := t.judge(unreadable)
	crash.Loss = loss
	if unreadable != "" {
		crash.addOutage(t.reading, c.plan.settings.recoveryLimit())
	}
	if crash.Verdict == metrics.Pass {
		return crash, nil
	}
	log, err := c.nodes.node(0).Log()
	if err != nil {
		return crash, err
	}
	defer log.Close()
	first, _ := io.ReadAll(io.LimitReader(log, min(logStart, t.healthyLog, maxExcerpt))) // the next read meets an error, too
	crash.firstLog = string(first)
	_, _ = io.CopyN(io.Discard, log, logStart-int64(len(first))) // a long log loses its middle
	crash.Log, err = io.ReadAll(log)
	return crash, err
}

// until returns the history of a cycle whose power is cut at a time.
func (t *CrashTest) until(at time.Duration) history.History {
	recorded := &t.History
	h := history.History{
		Expectations: recorded.Expectations, Namespace: recorded.Namespace, OtherNamespaces: recorded.OtherNamespaces, Checkers: recorded.Checkers,
		Exits: []history.Exit{{At: at, Expected: true, Status: "signal: killed"}},
		FaultWindows: []history.FaultWindow{{
			ID: "f-0001", Fault: "power_cut", Nodes: []int{0}, Killed: true, Effective: true, Facts: map[string]int64{history.DisksCut: 1},
			InjectStarted: at, ActiveFrom: at, HealStarted: at, Healed: at,
		}},
	}
	if t.IsModelled() {
		h.FaultWindows[0].Facts[history.DisksModelled] = 1
		h.FaultWindows[0].Limit = t.Limit()
	}
	h.UnrecognizedMiss = recorded.UnrecognizedMiss
	h.Expectations.Control = false
	h.Expectations.ProbeRate = 0
	h.Expectations.MaxRecovery = 0
	for _, op := range recorded.Operations {
		if op.Returned > at {
			op.Returned = at
			op.Outcome = history.Unknown
			op.NotFound = false
			op.Mismatch = false
			op.Code = 0
			op.ID = ""
			op.Sent = min(op.Sent, at)
		}
		if op.Invoked <= at {
			h.Operations = append(h.Operations, op)
		}
	}
	h.Expectations.Writes = h.Planned()
	h.Observations = slices.DeleteFunc(slices.Clone(recorded.Observations), func(o history.Observation) bool { return o.Ended > at })
	return h
}

// read reads the restarted node as soon as it answers. It returns why it does not, or "".
func (t *CrashTest) read(ctx context.Context) (problem string) {
	c := t.cycle
	limit := c.plan.settings.RestartLimit()
	limited, cancel := context.WithTimeout(ctx, limit+limit/10) // an outage must outlast the allowance of the checkers
	defer cancel()
	var readings []history.Observation
	t.reading = history.LivenessWait{Operation: "read_all", From: c.rec.elapsed()}
	poll(limited, func(int) bool {
		t.reading.Attempts = append(t.reading.Attempts, c.rec.elapsed())
		readings = c.observer.read(ctx, history.AtFinal, []int{0})
		problem = ""
		for _, o := range readings {
			problem = cmp.Or(problem, o.Error)
		}
		return problem == "" || !c.nodes.isRunning(0)
	})
	t.reading.Until = c.rec.elapsed()
	t.reading.Error = problem
	c.rec.addObservations(readings...)
	return problem
}

// judge ignores findings that lack evidence, because early crash points have no acknowledged write yet.
func (t *CrashTest) judge(unreadable string) Crash {
	h := &t.cycle.rec.history
	_, findings := check.EvaluateWith(t.cycle.plan.checkers, h)
	findings = slices.DeleteFunc(findings, func(f metrics.Finding) bool {
		return !f.Gating || f.Verdict != metrics.Fail && f.Verdict != metrics.Error
	})
	if restart := h.Restarts[0]; restart.Ready == history.Never && len(findings) == 0 {
		unreadable = restart.Error
	}
	if unreadable != "" && len(findings) == 0 {
		findings = []metrics.Finding{{
			Checker: "crash_recovery", Verdict: metrics.Fail, Gating: true, Reason: "the node cannot be read after its restart: " + unreadable,
		}}
	}
	slices.SortStableFunc(findings, func(a, b metrics.Finding) int { return cmp.Compare(importance(a), importance(b)) })
	crash := Crash{Verdict: metrics.MergeFindings(findings), Findings: findings, history: *h}
	if len(findings) == 0 {
		crash.Verdict = metrics.Pass
	}
	if h.Expectations.Guarantees.Durable {
		crash.Acknowledged = len(h.MustSurvive())
	}
	return crash
}

// importance puts a failed restart before the exit and the log lines that come with it.
func importance(f metrics.Finding) int {
	if f.Checker == "crash_recovery" {
		return 0
	}
	return f.Rank
}
