package crashnode

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/disk/durable"
	"chaosctl/cluster/hook/filecall"
	"chaosctl/internal/linux/seccomp"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/crashplan"
	"chaosctl/runner/cycle"
	"chaosctl/runner/load"
	"chaosctl/runner/schedule"
	"chaosctl/runner/tools/crashpoints/calls"
)

const stopFault = "stop"

// defaultStopGrace is the time between SIGTERM and SIGKILL. It equals the default of the fault "stop".
const defaultStopGrace = 10 * time.Second

// lifeDriver leads the node of a crash test through its phases: load, recovery, later load, stop and reopening. It records the node's calls
// on files meanwhile.
type lifeDriver struct {
	node     *cycle.SingleNode
	recorder diskRecorder
	log      *calls.Log
	reader   *crashReader
	elapsed  func() time.Duration
	maxGrace time.Duration // 0 for no limit

	began map[crashplan.Phase]time.Duration
	done  int // the number of operations sent so far

	mu           sync.Mutex // guards the fields below
	marks        []Moment
	followsFirst bool // the previous call was worth a fault, so the next one gets a mark too
}

// observe is a diskcalls.Observer. It marks the moment before each call that is worth a fault; such a call has a Variant. It also marks the
// moment before the next call, because the disk then shows the effect of the first one.
//
// A power cut that keeps only synced data gets no mark. The next flush leaves the same data, and more writes have been acknowledged by
// then, so it is the stricter test.
func (l *lifeDriver) observe(raw seccomp.Call, _ bool) <-chan struct{} {
	o, isStep := l.log.Add(raw)
	if !isStep {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	isWanted := o.Variant != "" || l.followsFirst
	l.followsFirst = o.Variant != ""
	if isWanted {
		l.mark(Moment{Call: o.Call}, raw.PID, func(s durable.State) bool {
			getsPowerCut := s != durable.OnlySynced && o.Number == 1 && o.Name != filecall.Sync
			return s == durable.Killed || getsPowerCut
		})
	}
	return nil
}

// mark records the present moment as a crash point, with those disk states that isWanted accepts. The caller holds mu.
func (l *lifeDriver) mark(m Moment, thread int, isWanted func(durable.State) bool) {
	now := l.recorder.mark(thread)
	m.At = now.At
	m.Events = now.Events
	m.IsMark = true
	m.States = slices.DeleteFunc(now.States, func(s durable.State) bool { return !isWanted(s) })
	if len(m.States) > 0 {
		l.marks = append(l.marks, m)
	}
}

// markEnd records the end of a phase as a crash point. After the reopening it adds only a kill, because the last flush of the recording
// already covers the power cuts there.
func (l *lifeDriver) markEnd(phase crashplan.Phase) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.mark(Moment{Call: crashplan.Call{Phase: phase}, IsEnd: true}, 0, func(s durable.State) bool { return phase != crashplan.Reopening || s == durable.Killed })
}

func (l *lifeDriver) enter(phase crashplan.Phase) {
	l.began[phase] = l.elapsed()
	l.log.Enter(phase)
}

// createClients creates the clients of the workload. It wraps their reads, so that the log knows when a client's read is in flight.
func (l *lifeDriver) createClients(ctx context.Context) {
	workload := l.node.Load()
	begin := workload.Begin
	workload.Begin = func(c load.Call) load.Request {
		r := begin(c)
		if send := r.Send; r.Kind == history.Read && send != nil {
			r.Send = func(ctx context.Context, n cluster.NodeConfig, sent func()) load.Result {
				l.log.ClientReads.Add(1)
				defer l.log.ClientReads.Add(-1)
				return send(ctx, n, sent)
			}
		}
		return r
	}
	l.node.CreateClients(ctx)
}

// send runs at most "most" operations, in batches. It stops early if the node ends, or if wantsMore returns false for the number of
// operations so far.
func (l *lifeDriver) send(ctx context.Context, most, batch int, wantsMore func(done int) bool) {
	end := min(l.done+most, l.node.Settings.Writes)
	l.node.Send(ctx, func() int {
		if l.done >= end || !wantsMore(l.done) {
			return 0
		}
		count := min(batch, end-l.done)
		l.done += count
		return count
	})
}

// endLoad kills the node after its first load.
func (l *lifeDriver) endLoad(ctx context.Context) error {
	from := l.elapsed()
	if err := l.node.Kill(ctx); err != nil {
		return err
	}
	exits := l.node.History().Exits
	for _, e := range exits[max(0, len(exits)-1):] { // the kill may have met a process that was just ending
		hasOwnStatus := strings.HasPrefix(e.Status, "exit status") && e.Status != "exit status 137" // 137 is that of SIGKILL
		if !e.Expected || hasOwnStatus {
			return fmt.Errorf("the node ended during the workload, without a fault: %s", strings.TrimSpace(e.Status+" "+e.Message))
		}
	}
	l.markEnd(crashplan.Load)
	l.node.AddWindow(endWindow(schedule.KillPointFault, from, l.elapsed()))
	return nil
}

// restart starts the node, and polls until it can be read. It returns why the node does not serve, or "". Once isHarmed is closed, a fault
// has hit this start, so restart gives up after the next failed read.
func (l *lifeDriver) restart(ctx context.Context, phase crashplan.Phase, isHarmed <-chan struct{}) (problem string) {
	l.enter(phase)
	ready, cancel := l.node.Settings.RestartContext(ctx)
	defer cancel()
	restart := l.node.Restart(ready)
	if restart.Ready == history.Never {
		return restart.Error
	}
	wait.Poll(ready, func(int) bool {
		problem = l.reader.probe(ready)
		return problem == "" || !l.node.IsRunning() || wait.IsClosed(isHarmed)
	})
	return problem
}

// stop sends SIGTERM, and kills the node after its grace period. It reports whether the node has ended before that.
func (l *lifeDriver) stop(ctx context.Context) (isClean bool, _ error) {
	grace := cmp.Or(cluster.FactsOf(l.node.Server).StopGrace[0], defaultStopGrace)
	patient, cancel := context.WithTimeout(ctx, min(grace, cmp.Or(l.maxGrace, grace)))
	defer cancel()
	from := l.elapsed()
	process := l.node.Node().Process()
	if wait.IsClosed(process.Exited()) {
		return false, l.node.Kill(ctx)
	}
	l.enter(crashplan.Stop)
	_ = process.Signal(syscall.SIGTERM) // it fails for a node that has just ended
	isClean = wait.For(patient, process.Exited())
	err := l.node.Kill(ctx)
	for i, e := range l.node.History().Exits {
		if e.At >= from {
			l.node.History().Exits[i] = history.Exit{At: e.At, Expected: true, Status: e.Status}
		}
	}
	w := endWindow(stopFault, from, l.elapsed())
	w.Facts["signal"] = int64(syscall.SIGTERM)
	w.Facts["shutdown_ms"] = (w.Healed - from).Milliseconds()
	if !isClean {
		w.Facts["killed_after_grace"] = 1
	}
	l.node.AddWindow(w)
	l.markEnd(crashplan.Stop)
	return isClean, err
}

// Load says how many operations a phase of a recording has.
type Load struct {
	Slow      int                 // the number of first operations, during which each flush is delayed
	Most      int                 // the limit on all operations
	WantsMore func(done int) bool // asked before each batch after the slow operations, with the number sent so far
}

// batchPerClient is the number of operations between two decisions to go on.
const batchPerClient = 10

func always(int) bool { return true }

func (l *lifeDriver) run(ctx context.Context, phase crashplan.Phase, load Load) error {
	speedUp, err := l.recorder.delayFlushes()
	if err != nil {
		return err
	}
	l.enter(phase)
	l.send(ctx, load.Slow, load.Slow, always)
	err = speedUp()
	l.send(ctx, load.Most-load.Slow, batchPerClient*l.node.Settings.Clients(), load.WantsMore)
	return errors.Join(context.Cause(ctx), err)
}

// Record completes the Recording with a load, a kill, the recovery, a later load, a clean stop and the reopening. It calls next before the
// kill, with the number of operations so far. next returns the later load, or nil to end the recording with the kill.
func (t *Test) Record(ctx context.Context, first Load, next func(done int) *Load) error {
	ctx, release := t.node.Interruptible(ctx)
	defer release()
	defer t.recorder.watch(ctx)()
	l := t.life
	if err := l.run(ctx, crashplan.Load, first); err != nil {
		return err
	}
	later := next(l.done)
	if err := l.endLoad(ctx); err != nil {
		return err
	}
	if err := t.recorder.save(&t.Recording); err != nil {
		return err
	}
	t.saveLife()
	firstLife := t.Recording
	t.healthyLog = t.node.LogSize()
	var err error
	if later != nil {
		err = t.recordLaterPhases(ctx, *later)
	}
	err = errors.Join(err, l.node.Kill(ctx), t.recorder.end(&t.Recording))
	t.saveLife()
	t.model.Close()
	t.hasRecorded = true
	if gap, hasGap := errors.AsType[*GapError](err); hasGap {
		t.Recording = firstLife
		t.Omission = "the phases after the load are not tested: " + gap.Reason
		err = nil
	}
	return cmp.Or(context.Cause(ctx), err)
}

// ReopeningOperations limits the operations that a reopened node gets. They end at its first acknowledged write.
const ReopeningOperations = 10

func (t *Test) recordLaterPhases(ctx context.Context, later Load) (err error) {
	l := t.life
	if isServing, err := t.recordRestart(ctx, crashplan.Recovery); !isServing {
		return err
	}
	if err := l.run(ctx, crashplan.LaterLoad, later); err != nil {
		return err
	}
	l.markEnd(crashplan.LaterLoad)
	t.HasStopped, err = l.stop(ctx)
	if !t.HasStopped || err != nil {
		t.Omission = "the stop is not tested to its end: SIGTERM did not end the node in time"
		return err
	}
	if isServing, err := t.recordRestart(ctx, crashplan.Reopening); !isServing {
		return err
	}
	acked := t.node.Acked()
	l.send(ctx, ReopeningOperations, 1, func(int) bool { return t.node.Acked() == acked })
	l.markEnd(crashplan.Reopening)
	return nil
}

// recordRestart restarts the node during the recording. If that fails, the recording ends, and the failed start stays out of the history.
// The hook on calls may have caused it, so the verdict is left to the crash points, which restart the node without the hook.
func (t *Test) recordRestart(ctx context.Context, phase crashplan.Phase) (isServing bool, err error) {
	h := t.node.History()
	before := *h
	problem := t.life.restart(ctx, phase, nil)
	if problem == "" {
		return true, nil
	}
	t.Omission = fmt.Sprintf("the recording ends with its %s, which failed: %.200s", phase, t.node.Redactor.Text(problem))
	err = t.node.Kill(ctx)
	*h = before
	return false, err
}

func (t *Test) saveLife() {
	l := t.life
	l.mu.Lock()
	defer l.mu.Unlock()
	t.History = *t.node.History()
	t.Began = l.began
	t.Marks = slices.Clone(l.marks)
	t.Calls = l.log.Firsts()
	if t.disk != nil {
		t.Syncs = l.log.Syncs()
	}
}
