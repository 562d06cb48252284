package callhook

import (
	"sync"
	"time"

	"chaosctl/cluster/hook/diskcalls"
	"chaosctl/cluster/hook/filecall"
	"chaosctl/cluster/hook/tracer"
	"chaosctl/internal/linux/seccomp"
)

// listener serves a task through the filter of a run. A filter sees no results, so a call counts unless it is known to fail.
type listener struct {
	node    *Node
	task    tracer.Task
	holder  *tracer.Holder // nil unless the task holds a thread after its call
	events  chan tracer.Event
	closed  chan struct{}
	holding sync.WaitGroup // the work of the holder

	mu      sync.Mutex // guards the fields below
	steps   *filecall.Steps
	skipped int
	// pending is closed when the other threads may go on. It is nil until a thread is held, or may be held once its call has succeeded.
	pending chan struct{}
	isHeld  bool // in the filter
}

// otherEvents is the number of events without steps: armed, sent, and a hit or a refusal.
const otherEvents = 3

func (n *Node) listen(run *diskcalls.Run, task tracer.Task) (_ *tracer.Session, err error) {
	l := &listener{
		node: n, task: task, events: make(chan tracer.Event, otherEvents), closed: make(chan struct{}), steps: filecall.NewSteps(task.Query),
	}
	if task.HoldsAfter {
		if l.holder, err = tracer.StartHolder(); err != nil {
			return nil, err
		}
	}
	l.events <- tracer.Event{Armed: true}
	stop := run.Observe(l.observe)
	var serving sync.WaitGroup
	serving.Go(func() {
		l.reportUntilEnd(run)
		stop()
		l.release()
		l.report()
		close(l.events)
	})
	finish := sync.OnceValue(func() error {
		close(l.closed)
		serving.Wait()
		return nil
	})
	return &tracer.Session{Events: l.events, Close: finish, Add: l.add}, nil
}

func (l *listener) add(_ []uint64, calls []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.steps.Calls = append(l.steps.Calls, calls...)
}

func (l *listener) reportUntilEnd(run *diskcalls.Run) {
	var reports <-chan time.Time
	if l.task.ReportsSteps {
		reports = time.Tick(tracer.ReportInterval)
	}
	for {
		select {
		case <-reports:
			l.report()
		case <-run.Ended():
			return
		case <-l.closed:
			return
		}
	}
}

func (l *listener) report() {
	l.mu.Lock()
	steps := l.steps.Report()
	l.mu.Unlock()
	if len(steps) > 0 {
		l.events <- tracer.Event{Steps: steps}
	}
}

// release lets all threads go on.
func (l *listener) release() {
	if l.holder != nil {
		l.holder.Close()
	}
	l.holding.Wait()
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.pending != nil {
		close(l.pending)
	}
	if l.isHeld {
		l.node.holds.Add(-1)
	}
}

// observe is a diskcalls.Observer.
func (l *listener) observe(raw seccomp.Call, fails bool) (hold <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.pending != nil {
		if l.task.StopsOthers {
			return l.pending
		}
		return nil
	}
	call := l.steps.Enter(raw.PID, raw.Number, raw.Args)
	succeeds := !fails && !call.IsFutile
	var hit *tracer.Hit
	if !l.task.HoldsAfter {
		hit = l.match(call)
	}
	if succeeds && hit == nil {
		l.assume(call)
	}
	if succeeds && l.task.HoldsAfter {
		hit = l.match(call)
	}
	if hit == nil {
		return nil
	}
	l.pending = make(chan struct{})
	if l.task.HoldsAfter {
		return l.holdAfter(hit)
	}
	l.isHeld = true
	l.node.holds.Add(1)
	l.events <- tracer.Event{Hit: hit}
	return l.pending
}

func (l *listener) assume(call filecall.Call) {
	hadSent := l.steps.HasSent
	l.steps.Assume(call)
	if l.task.ReportsSend && l.steps.HasSent && !hadSent {
		l.events <- tracer.Event{Sent: true}
	}
}

// match returns nil unless a call is a hit that is not skipped.
func (l *listener) match(call filecall.Call) *tracer.Hit {
	file, isHit := l.steps.Match(call)
	if !isHit {
		return nil
	}
	if l.skipped < l.task.Skip {
		l.skipped++
		return nil
	}
	return &tracer.Hit{Thread: call.Thread, Call: call.Name, File: file}
}

// holdAfter lets the holder stop a thread at the end of its call. If the call fails, the next one takes its place.
func (l *listener) holdAfter(hit *tracer.Hit) (seized <-chan struct{}) {
	proceed := make(chan struct{})
	l.holding.Go(func() {
		isHeld, err := l.holder.Hold(hit.Thread, func() { close(proceed) })
		switch {
		case err != nil:
			l.events <- tracer.Event{Refusal: err.Error()}
		case isHeld:
			l.events <- tracer.Event{Hit: hit}
		default:
			l.mu.Lock()
			defer l.mu.Unlock()
			close(l.pending)
			l.pending = nil
			l.holder.Dismiss() // only now, so that the thread's next call counts
		}
	})
	return proceed
}
