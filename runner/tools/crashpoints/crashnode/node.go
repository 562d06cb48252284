// Package crashnode runs the one node of a cycle with crash points. It records the node's disk and restarts the node on states of that
// recording, or gives one of its calls a fault. Package crashpoints chooses the points.
package crashnode

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"slices"
	"time"

	"chaosctl/cluster/disk/durable"
	"chaosctl/cluster/disk/simdisk"
	"chaosctl/cluster/disk/simdisk/drive"
	"chaosctl/cluster/hook/callhook"
	"chaosctl/cluster/system"
	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
	"chaosctl/runner/cycle"
)

// Options say what a Test is for.
type Options struct {
	FromStart bool          // the recording begins with the node's process
	SeesReads bool          // record reads too; that slows the node down, and only injected errors need it
	MaxGrace  time.Duration // the longest wait for the node after SIGTERM; 0 for no limit
	Trial     *Trial        // if set, the test runs this trial and records nothing
}

// Test records the disk of one node during a workload. For each crash point, it then loads what that crash would have left on the
// disk, restarts the node, and checks its data. With Options.Trial, it injects one real fault instead.
type Test struct {
	Recording
	node *cycle.SingleNode
	disk *simdisk.Disk // nil if the model records, in an ordinary directory

	options     Options
	life        *lifeDriver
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

// maxHealthyLog is the number of bytes of the log before any crash with which the log of a restart is compared.
const maxHealthyLog = 32 << 10

// Start starts one node, whose directory is on the disk. The recording begins when the node accepts writes, or with its process. The
// caller must call Close, also after an error.
func Start(ctx context.Context, r *cycle.Runner, number int, disk *simdisk.Disk, o Options) (*Test, error) {
	node := r.NewSingleNode(number)
	t := &Test{node: node, disk: disk, options: o, origin: drive.Now() - node.Elapsed()}
	err := t.start(ctx)
	return t, err
}

func (t *Test) start(ctx context.Context) error {
	fromStart := t.options.FromStart
	ctx, release := t.node.Interruptible(ctx)
	defer release()
	isRecording := false
	record := func() error {
		isRecording = true
		return t.recorder.record()
	}
	follow := t.chooseRecorder()
	beforeStart := func(cmd *exec.Cmd) error {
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
	if err := t.node.Start(ctx, beforeStart); err != nil {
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
	if err := t.node.WarmUp(ctx); err != nil {
		return err
	}
	t.leftovers.BeginWork()
	t.node.CalibrateRead(ctx)
	if miss := t.node.History().UnrecognizedMiss; miss != nil && t.node.System.ReadsSingleKeys { // each point lacks the keys written later
		return fmt.Errorf("read does not recognize a missing key: describe that response under read.not_found (%s)", miss.Detail)
	}
	t.Ready = t.node.Elapsed()
	t.life.createClients(ctx)
	if !isRecording && t.options.Trial == nil {
		if err := record(); err != nil {
			return err
		}
	}
	return context.Cause(ctx)
}

// Observe calls a function for the operations on files, as durable.Model.Observe does.
func (t *Test) Observe(observer func(operation, file string)) { t.model.Observe(observer) }

// HasRoom reports whether the recording is complete so far, and smaller than a limit.
func (t *Test) HasRoom(maxBytes int64) bool { return t.recorder.hasRoom(maxBytes) }

// Elapsed returns the time on the clock of the recording.
func (t *Test) Elapsed() time.Duration { return time.Since(t.node.Began) }

// ActionTarget returns the node for the actions of its system.
func (t *Test) ActionTarget() system.ActionTarget { return t.node.ActionTarget() }

// Close removes the node.
func (t *Test) Close(ctx context.Context) error {
	t.model.Close()
	return t.node.Close(ctx)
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

	// The caller of CycleResult sets these.
	HasStarted bool // the node has served on its own
	Point      string
	Checked    int // the number of points checked, including this one

	history  history.History
	firstLog string // the beginning of the log before any crash
}

// Check restarts the node on the disk that a crash at a moment leaves, and judges its data. If the point fails with a torn append, Check
// repeats it with whole appends, to learn whether the tear matters.
func (t *Test) Check(ctx context.Context, m Moment, cut durable.Cut) (Crash, error) {
	state, err := t.recorder.load(&t.Recording, m, cut)
	if err != nil {
		return Crash{}, err
	}
	restart := func() (Crash, error) {
		h := t.until(m.At)
		if fault := m.Fault(cut.State); fault != stopFault {
			addCrash(&h, fault, m.At, t.IsModelled(), t.Limit())
		}
		return t.restart(ctx, h, m.At, t.node.LogSize())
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
func (t *Test) restart(ctx context.Context, h history.History, at time.Duration, logStart int64) (Crash, error) {
	ctx, release := t.node.Interruptible(ctx)
	defer release()
	for i := range h.FaultWindows {
		h.FaultWindows[i].ID = cycle.WindowID(t.node.Number, i)
	}
	t.node.Rewind(h, at+time.Millisecond) // the history goes on after the cut
	if err := t.node.Recover(ctx); err != nil {
		return Crash{}, err
	}
	unreadable := ""
	if t.node.IsRunning() && at >= t.Ready { // before, the set-up that reads need may be missing
		unreadable = t.life.reader.read(ctx, t.node.Began.Add(at))
	}
	t.node.CheckIntegrity(ctx)
	if err := errors.Join(t.node.Kill(ctx), context.Cause(ctx)); err != nil {
		return Crash{}, err
	}
	crash := t.judge(unreadable)
	if unreadable != "" {
		crash.addOutage(t.life.reader.reading, t.node.Settings.RecoveryLimit())
	}
	if crash.Verdict == metrics.Pass {
		return crash, nil
	}
	log, err := t.node.Node().Log()
	if err != nil {
		return crash, err
	}
	defer log.Close()
	first, _ := io.ReadAll(io.LimitReader(log, min(logStart, t.healthyLog, maxHealthyLog))) // the next read meets an error, too
	crash.firstLog = string(first)
	_, _ = io.CopyN(io.Discard, log, logStart-int64(len(first))) // a long log loses its middle
	crash.Log, err = io.ReadAll(log)
	return crash, err
}

// judge runs the checkers on the history of a crash point. It ignores most inconclusive findings, because an early crash point has no
// acknowledged write that could serve as evidence. An invariant that a readable node leaves undecided still counts.
func (t *Test) judge(unreadable string) Crash {
	h := t.node.History()
	_, findings := check.EvaluateWith(t.node.Checkers, h)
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
