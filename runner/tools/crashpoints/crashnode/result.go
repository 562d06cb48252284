package crashnode

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"chaosctl/internal/input/secret"
	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
	"chaosctl/metrics/profile"
	"chaosctl/runner/cycle"
	"chaosctl/runner/cycle/output"
	"chaosctl/runner/event"
)

// ErrNoPoint says that a cycle has found nothing to check.
var ErrNoPoint = errors.New("the recording has no such crash point")

// CycleResult turns a crash point into the result of a cycle, and removes the cycle's files. The error says why the test ended early.
func CycleResult(ctx context.Context, r *cycle.Runner, number int, began time.Time, crash Crash, err error) cycle.Result {
	info := r.NewInfo(number, 1, began)
	info.Duration = time.Since(began)
	var result cycle.Result
	gap, hasGap := errors.AsType[*GapError](err)
	isDecided := err == nil || crash.Verdict == metrics.Fail
	switch {
	case crash.Checked > 0 && isDecided:
		result, err = crash.result(r, info)
		hasOnlyRestarted := crash.Verdict == metrics.Pass && crash.Acknowledged == 0
		if r.Policy.AllowsMissedFaults && hasOnlyRestarted && result.Record.Verdict == metrics.Inconclusive {
			result = cycle.Result{Record: idleRecord(r, info, "crash points have tested only restarts: no write had to survive them")}
		}
	case ctx.Err() == nil && r.Policy.AllowsMissedFaults && hasGap:
		result.Record = idleRecord(r, info, "no crash points: "+gap.Error())
		err = nil
	case ctx.Err() == nil && r.Policy.AllowsMissedFaults && errors.Is(err, ErrNoPoint):
		result.Record = idleRecord(r, info, "no crash points: the node made no such call on its files")
		err = nil
	case ctx.Err() == nil && r.Policy.AllowsMissedFaults && !crash.HasStarted: // for example, the service needs several nodes
		result.Record = idleRecord(r, info, fmt.Sprintf("no crash points, because one node alone did not serve: %.200v", err))
		err = nil
	default:
		result.Record = r.CrashRecord(info, ctx.Err() != nil, r.Redactor.Text(fmt.Sprint(err)))
		err = nil
	}
	if err := errors.Join(err, r.RemoveFiles(number, result.Record.Verdict)); err != nil {
		result.StopReason = &event.StopReason{Code: event.HarnessFailed, Message: err.Error()}
	}
	return result
}

// Record returns the record that a cycle would have if this point decided it.
func (c *Crash) Record(r *cycle.Runner, number int) metrics.Record {
	result, _ := c.result(r, r.NewInfo(number, 1, time.Now())) // only the history can fail
	return result.Record
}

// addOutage records in the history that the node could not be read, so that the checkers of a cycle find it too.
func (c *Crash) addOutage(w history.LivenessWait, limit time.Duration) {
	c.history.Liveness = []history.LivenessCheck{{Began: w.From, Ended: w.Until, Waits: []history.LivenessWait{w}}}
	c.history.Expectations.MaxRecovery = limit
}

// windowOfPoint returns the window of the fault that the point tests: the disk error if there is one, or else the last fault. That window
// gets the ID of the schedule's fault, by a swap with the first window.
func (c *Crash) windowOfPoint(number int) *history.FaultWindow {
	windows := c.history.FaultWindows
	i := slices.IndexFunc(windows, func(w history.FaultWindow) bool { return w.DiskFailed })
	if i < 0 {
		i = len(windows) - 1
	}
	windows[0].ID = cycle.WindowID(number, i)
	windows[i].ID = cycle.WindowID(number, 0)
	return &windows[i]
}

func (c *Crash) result(r *cycle.Runner, info history.CycleInfo) (cycle.Result, error) {
	window := c.windowOfPoint(info.Cycle)
	if planned := r.Schedule.Faults()[0]; planned.Spec.Name == window.Fault {
		window.Fault = planned.String()
	}
	window.Point = c.Point
	ending := &c.history.FaultWindows[len(c.history.FaultWindows)-1] // the same, unless it follows an error
	ending.Point = c.Point
	ending.Unsynced = c.Unsynced
	c.history.Output = outputOfRestart(r.Redactor.Text(string(c.Log)), c.firstLog, window.InjectStarted)
	window.Facts["crash_points_checked"] = int64(c.Checked)
	if c.NeedsTornAppend {
		window.Limit = "the failure needs a torn append, as ext4 can leave with data=writeback"
	}
	h := secret.Fields(r.Redactor, &c.history)
	verdict, findings := check.EvaluateWith(r.Checkers, h)
	if c.Verdict == metrics.Fail && verdict != metrics.Fail { // see Test.judge
		verdict = metrics.Fail
		unreadable := c.Findings[0]
		unreadable.Reason = r.Redactor.Text(unreadable.Reason)
		findings = slices.DeleteFunc(findings, func(f metrics.Finding) bool { return f.Checker == unreadable.Checker })
		findings = append(findings, unreadable)
	}
	var encoded bytes.Buffer
	err := history.Encode(&encoded, info, h)
	return cycle.Result{Record: metrics.NewRecord(info, h, verdict, findings), History: encoded.Bytes()}, err
}

// outputOfRestart selects the unusual lines from the log of a crash point's restart. Lines like those of the healthy log are left out.
func outputOfRestart(log, healthy string, at time.Duration) []history.OutputLine {
	selection := output.Selection{Redact: func(text string) string { return text }}
	for line := range strings.Lines(healthy) {
		selection.AddHealthy("", line)
	}
	for line := range strings.Lines(log) {
		selection.Add(output.Log{}, line, at+time.Millisecond)
	}
	return selection.Lines()
}

// idleRecord is the record of a cycle whose fault had no effect, if its policy allows that. Its pass does not count.
func idleRecord(r *cycle.Runner, info history.CycleInfo, reason string) metrics.Record {
	h := r.NewHistory(info.Cycle)
	h.Expectations.Writes = 0
	finding := metrics.Finding{Checker: metrics.FaultEffectCheck, Verdict: metrics.Inconclusive, Reason: r.Redactor.Text(reason)}
	record := metrics.NewRecord(info, &h, metrics.Pass, []metrics.Finding{finding})
	clear(record.Guarantees)
	record.Profile = &profile.Profile{Gaps: []string{finding.Reason}}
	return record
}
