package cycle

import (
	"cmp"
	"context"
	"errors"
	"io"
	"os/exec"
	"slices"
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

// CrashOptions say what a CrashTest is for.
type CrashOptions struct {
	FromStart bool          // the recording begins with the node's process
	SeesReads bool          // record reads too; that slows the node down, and only injected errors need it
	MaxGrace  time.Duration // the longest wait for the node after SIGTERM; 0 for no limit
	Trial     *Trial        // if set, the test runs this trial and records nothing
}

// CrashTest records the disk of one node during a workload. For each crash point, it then loads what that crash would have left on the
// disk, restarts the node, and checks its data. With CrashOptions.Trial, it injects one real fault instead.
type CrashTest struct {
	Recording
	cycle *cycle
	disk  *simdisk.Disk // nil if the model records, in an ordinary directory

	options     CrashOptions
	life        *lifeDriver
	began       time.Time // the start of the history, before any crash point has rewound it
	recorder    diskRecorder
	model       *durable.Model // follows the calls of the node, also on a drive
	leftovers   *durable.Leftovers
	hook        *callhook.Node // nil until the node starts
	origin      time.Duration  // the start of the history, on the clock of the drive
	hasRecorded bool
	healthyLog  int64 // the size of the log before the first crash point
}

// flushDelay makes each recorded flush slow, so that an acknowledgement that does not wait for it arrives before it ends.
const flushDelay = 2 * time.Millisecond

func (t *CrashTest) start(ctx context.Context) error {
	c := t.cycle
	fromStart := t.options.FromStart
	c.inspector.ignoresAssertions = true
	ctx, release := c.rec.interruptible(ctx)
	defer release()
	isRecording := false
	record := func() error {
		isRecording = true
		return t.recorder.record()
	}
	follow := t.chooseRecorder()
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
	if err := t.life.reader.prepare(ctx); err != nil {
		return err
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
	t.life.createClients(ctx)
	if !isRecording && t.options.Trial == nil {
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
func (t *CrashTest) Elapsed() time.Duration { return time.Since(t.began) }

// ActionTarget returns the node for the actions of its system.
func (t *CrashTest) ActionTarget() system.ActionTarget {
	n := t.cycle.nodes.node(0)
	return system.ActionTarget{Server: t.cycle.plan.Server, Node: n.Config(), Nodes: t.cycle.nodes.configs(), Run: n.Run}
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

// Crash is the result of one crash point.
type Crash struct {
	Verdict         metrics.Verdict
	Findings        []metrics.Finding // the findings that decide the verdict, the most important one first
	Acknowledged    int               // writes that had to survive
	LacksOperations bool              // acknowledged operations of an application are missing
	Ending          string            // the fault that has ended the control of a trial
	HasExited       bool              // the node has exited when a trial gave it an error
	Loss            drive.Loss
	Log             []byte // the node's log of the restart; nil if the point has passed

	Unsynced        []history.UnsyncedFile // the changes that the crash has undone; set only if the point fails
	TornAppends     []string               // the files whose appends were torn
	NeedsTornAppend bool                   // the point fails, and passes with whole appends

	// The caller of Runner.CrashResult sets these.
	HasStarted bool // the node has served on its own
	Point      string
	Checked    int // the number of points checked, including this one

	history  history.History
	firstLog string // the beginning of the log before any crash
}

// Check restarts the node on the disk that a crash at a moment leaves, and judges its data. If the point fails with a torn append, Check
// repeats it with whole appends, to learn whether the tear matters.
func (t *CrashTest) Check(ctx context.Context, m Moment, cut durable.Cut) (Crash, error) {
	state, err := t.recorder.load(&t.Recording, m, cut)
	if err != nil {
		return Crash{}, err
	}
	restart := func() (Crash, error) {
		h := t.until(m.At)
		if fault := m.Fault(cut.State); fault != stopFault {
			addCrash(&h, fault, m.At, t.IsModelled(), t.Limit())
		}
		return t.restart(ctx, h, m.At, t.cycle.logs.scanned[0])
	}
	crash, err := restart()
	crash.Loss = state.loss
	crash.TornAppends = state.tornAppends
	if err != nil || crash.Verdict != metrics.Fail {
		return crash, err
	}
	if crash.Unsynced, err = state.unsynced(); err != nil || len(state.tornAppends) == 0 {
		return crash, err
	}
	withoutTear, err := state.loadWholeAppends()
	if err != nil {
		return crash, err
	}
	whole, err := restart()
	crash.NeedsTornAppend = whole.Verdict == metrics.Pass
	if whole.Verdict == metrics.Fail && whole.Findings[0].Checker == crash.Findings[0].Checker {
		crash.Unsynced = withoutTear // a reader would dismiss the failure, because most file systems tear no append
	}
	return crash, err
}

// restart starts the node on the mounted disk, and judges it by the history up to its crash. Unless it passes, the result includes the
// node's log from the offset logStart on.
func (t *CrashTest) restart(ctx context.Context, h history.History, at time.Duration, logStart int64) (Crash, error) {
	c := t.cycle
	ctx, release := c.rec.interruptible(ctx)
	defer release()
	for i := range h.FaultWindows {
		h.FaultWindows[i].ID = WindowID(c.plan.number, i)
	}
	c.rec.rewind(h, at+time.Millisecond) // the history goes on after the cut
	if err := c.restarter.restartTogether(ctx, []int{0}); err != nil {
		return Crash{}, err
	}
	unreadable := ""
	if c.nodes.isRunning(0) && at >= t.Ready { // before, the set-up that reads need may be missing
		unreadable = t.life.reader.read(ctx, t.began.Add(at))
	}
	if store, ok := c.plan.Server.(cluster.Inspector); ok && c.nodes.isRunning(0) {
		c.inspector.checkIntegrity(ctx, store)
	}
	if err := errors.Join(t.life.kill(ctx), context.Cause(ctx)); err != nil {
		return Crash{}, err
	}
	crash := t.judge(unreadable)
	if unreadable != "" {
		crash.addOutage(t.life.reader.reading, c.plan.Settings.recoveryLimit())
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

// judge runs the checkers on the history of a crash point. It ignores most inconclusive findings, because an early crash point has no
// acknowledged write that could serve as evidence. An invariant that a readable node leaves undecided still counts.
func (t *CrashTest) judge(unreadable string) Crash {
	h := &t.cycle.rec.history
	_, findings := check.EvaluateWith(t.cycle.plan.Checkers, h)
	findings = slices.DeleteFunc(findings, func(f metrics.Finding) bool {
		isInvariant := slices.ContainsFunc(h.Invariants, func(v history.Invariant) bool { return v.Name == f.Checker })
		isUndecided := isInvariant && f.Verdict == metrics.Inconclusive && unreadable == ""
		isProblem := f.Verdict == metrics.Fail || f.Verdict == metrics.Error || isUndecided
		return !f.Gating || !isProblem
	})
	if restart := h.Restarts[len(h.Restarts)-1]; restart.Ready == history.Never && len(findings) == 0 {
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
	if h.Expectations.Guarantees.Durable && h.HasRows() {
		crash.Acknowledged = len(h.MustSurvive())
	}
	for _, v := range h.Invariants {
		if n := len(v.Evaluations); n > 0 && v.Each != "" {
			crash.Acknowledged = max(crash.Acknowledged, v.Evaluations[n-1].Checked)
			failsWithMissing := v.Evaluations[n-1].Missing != nil && crash.Verdict == metrics.Fail
			crash.LacksOperations = crash.LacksOperations || failsWithMissing
		}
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
