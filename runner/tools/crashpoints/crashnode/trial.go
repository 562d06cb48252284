package crashnode

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"chaosctl/cluster/disk/durable"
	"chaosctl/cluster/hook/diskcalls"
	"chaosctl/cluster/hook/filecall"
	"chaosctl/internal/input/faultexpr"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/crashplan"
	"chaosctl/runner/cycle"
	"chaosctl/runner/cycle/nodelog"
	"chaosctl/runner/schedule"
	"chaosctl/runner/tools/crashpoints/calls"
)

// Trial is a fault at one call of a running node, such as an error from a write. Each trial needs a new node, because a recording cannot
// tell how the node would react.
type Trial struct {
	calls.Occurrence
	crashplan.Fault
	IsControl bool // the call succeeds, and only the ending follows
	IsOnModel bool // the disk model can follow the node
	CutsPower bool // the trial ends in a power cut, and not in a kill; this needs IsOnModel

	Before   int           // operations of the first load, if the call is in a later phase
	Within   int           // the number of operations within which the call must come
	Patience time.Duration // how long the call may take to come, if that is longer
	After    int           // the number of operations after the fault
	AfterFor time.Duration // the time limit for the operations after the fault
}

// IsKill reports whether the node is killed at the call, in place of an error.
func (t Trial) IsKill() bool { return t.Kind == crashplan.Kill }

// ErrNotReached says that the node of a trial has not made the call.
var ErrNotReached = errors.New("the node did not make the call again")

// reactionTime is how long a node may hang after an error before it is killed. Only its next start must work.
const reactionTime = 2 * time.Second

// trialRun is a Trial on the node of a crash test.
type trialRun struct {
	Trial
	test *Test
	life *lifeDriver
	node *cycle.SingleNode

	hit      chan struct{} // closed once the fields below are set
	hitAt    time.Duration
	logAtHit int64
}

// Try runs a new node until it makes the call of a trial, injects the fault, and ends the node as the trial says. Then it calls
// beforeRestart, restarts the node, and judges it.
func (t *Test) Try(ctx context.Context, trial Trial, beforeRestart func()) (Crash, error) {
	if t.hook == nil {
		return Crash{}, ErrNotReached
	}
	r := &trialRun{Trial: trial, test: t, life: t.life, node: t.node, hit: make(chan struct{})}
	rule := t.hook.Apply(r.rule())
	hasExited, err := r.run(ctx)
	beforeRestart()
	hits := rule.Remove()
	if err != nil {
		return Crash{}, err
	}
	hasMissed := len(hits.Calls) == 0 && !r.IsControl
	if !wait.IsClosed(r.hit) || hasMissed || hits.Err != nil {
		return Crash{}, ErrNotReached
	}
	h, err := r.history(hits)
	if err != nil {
		return Crash{}, err
	}
	t.model.Close()
	t.hasRecorded = true
	t.healthyLog = r.logAtHit
	crash, err := t.restart(ctx, h, t.Elapsed(), r.logAtHit)
	crash.HasExited = hasExited
	if trial.IsControl {
		crash.Ending = h.FaultWindows[len(h.FaultWindows)-1].Fault
	}
	crash.Unsynced = h.FaultWindows[len(h.FaultWindows)-1].Unsynced
	return crash, err
}

func (r *trialRun) rule() diskcalls.Rule {
	rule := diskcalls.Rule{Calls: []string{r.Name}, Files: filecall.Files{Pattern: filecall.AnyFile}, First: 1, IsShort: r.IsShort}
	onHit := func() {
		r.hitAt = r.life.elapsed()
		r.logAtHit, _ = nodelog.Size(r.node.Node()) // the kill reports a log that cannot be read
		close(r.hit)
	}
	rule.When = r.life.log.Aim(r.Occurrence, r.IsShort, onHit)
	if r.Kind == crashplan.DiskFull {
		rule.When = r.life.log.AimFrom(r.Occurrence, onHit)
	}
	if r.IsKill() {
		rule.Delay = time.Hour
	} else if !r.IsControl {
		rule.Errno = crashplan.Errno(r.Kind)
	}
	return rule
}

// run reaches the call, ends the trial, and kills the node. It reports whether the error has made the node exit at once.
func (r *trialRun) run(ctx context.Context) (hasExited bool, err error) {
	ctx, release := r.node.Interruptible(ctx)
	defer release()
	limited, stop := r.limit(ctx)
	if r.reach(limited) {
		hasExited = !r.node.IsRunning()
		err = r.end(limited)
	}
	stop()
	return hasExited, errors.Join(err, r.node.Kill(ctx), context.Cause(ctx))
}

// limit returns a context that ends soon after the hit.
func (r *trialRun) limit(ctx context.Context) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var watcher sync.WaitGroup
	watcher.Go(func() {
		defer cancel()
		if wait.For(ctx, r.hit) && !r.IsKill() {
			wait.Sleep(ctx, reactionTime+r.AfterFor)
		}
	})
	return ctx, func() {
		cancel()
		watcher.Wait()
	}
}

// reach leads the node to the phase of the trial, and reports whether the node has made the call there. For the stop and the reopening, it
// skips the kill and the recovery that a recording has before them.
func (r *trialRun) reach(ctx context.Context) bool {
	l := r.life
	l.enter(crashplan.Load)
	l.send(ctx, r.Before, r.Before, always)
	isServing := true
	switch r.Phase {
	case crashplan.Stop, crashplan.Reopening:
		isClean, _ := l.stop(ctx) // the kill after it meets the same error
		isServing = isClean && r.Phase == crashplan.Reopening && l.restart(ctx, r.Phase, r.hit) == ""
	case crashplan.Recovery, crashplan.LaterLoad:
		isServing = l.endLoad(ctx) == nil && l.restart(ctx, crashplan.Recovery, r.hit) == ""
	default:
	}
	if isServing {
		l.enter(r.Phase)
		patient, cancel := context.WithTimeout(ctx, r.Patience)
		defer cancel()
		l.send(ctx, r.Within, l.node.Settings.Clients(), func(int) bool { return !wait.IsClosed(r.hit) })
		wait.For(patient, r.hit) // a timer may cause the call
	}
	return wait.IsClosed(r.hit)
}

func (r *trialRun) end(ctx context.Context) (err error) {
	switch r.Ending {
	case crashplan.GoesOn:
		r.life.send(ctx, r.After, batchPerClient*r.node.Settings.Clients(), always)
	case crashplan.Stops:
		_, err = r.life.stop(ctx)
	default:
	}
	return err
}

// history cuts the power if the trial asks for that, and returns the history with all faults.
func (r *trialRun) history(hits diskcalls.Hits) (history.History, error) {
	t := r.test
	t.History = *t.node.History()
	if r.IsKill() && r.Phase == crashplan.Stop { // the kill has interrupted the stop
		t.History.FaultWindows = nil
	}
	now := t.Elapsed()
	h := t.until(now)
	wasKilled := len(h.Exits) < len(t.History.Exits) // until has left out the exit that no window explains yet
	if !r.IsKill() && !r.IsControl {
		w := r.errorWindow(hits, now)
		h.FaultWindows = append(h.FaultWindows, w)
		slices.SortStableFunc(h.FaultWindows, func(a, b history.FaultWindow) int { return cmp.Compare(a.InjectStarted, b.InjectStarted) })
	}
	if r.CutsPower {
		loss, err := t.model.Cut(durable.Cut{})
		if err != nil || loss.Blindness == "" {
			addCrash(&h, schedule.CrashPointFault, now, true, t.Limit())
			h.FaultWindows[len(h.FaultWindows)-1].Unsynced = loss.Unsynced(0)
			return h, err
		}
	}
	if wasKilled || r.IsKill() || len(h.FaultWindows) == 0 {
		addCrash(&h, schedule.KillPointFault, now, false, "")
	}
	return h, nil
}

// errorWindow returns the evidence that the fault disk_error or disk_full would have. A full disk lasts until now.
func (r *trialRun) errorWindow(hits diskcalls.Hits, now time.Duration) history.FaultWindow {
	w := history.FaultWindow{
		Fault: fmt.Sprintf("%s(call=%s,file=%s,count=1)", r.Kind, r.Name, faultexpr.Quote(r.File)),
		Nodes: []int{0}, DiskFailed: true, Effective: true, Facts: map[string]int64{history.OperationsAffected: int64(hits.Affected)},
	}
	for _, call := range hits.Calls {
		call.At = call.Time.Sub(r.node.Began)
		w.Calls = append(w.Calls, call.HinderedCall)
	}
	w.InjectStarted = min(r.hitAt, w.Calls[0].At)
	w.ActiveFrom = w.InjectStarted
	w.HealStarted = w.Calls[len(w.Calls)-1].At
	if r.Kind == crashplan.DiskFull {
		w.Fault = r.Kind + "(call=write)"
		w.HealStarted = now
	}
	w.Healed = w.HealStarted
	if r.Name == filecall.Read || r.IsLookup {
		w.Facts[history.ReadsFail] = 1
	}
	return w
}
