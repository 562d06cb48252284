package callhook

import (
	"slices"
	"sync"

	"chaosctl/cluster/hook/diskcalls"
	"chaosctl/cluster/hook/filecall"
	"chaosctl/cluster/hook/tracer"
	"chaosctl/internal/linux/procs"
)

// Watch is a task on one run of a node.
type Watch struct {
	*tracer.Session
	// IsTraced is set if ptrace serves it. With calls, that slows the node down.
	IsTraced bool
}

// Needs returns the calls that the filter must see to serve a task. One without a place may get any calls later.
func Needs(task tracer.Task) []string {
	if task.StopsOthers {
		return append(filecall.Changes(), filecall.Send)
	}
	if len(task.Calls) == 0 {
		task.Calls = filecall.Changes()
	}
	return task.Needs()
}

// CanListen reports whether the filter of the newest run can serve a task. A nil Node has none.
func (n *Node) CanListen(task tracer.Task) bool { return n != nil && canListen(n.Newest(), task) }

func canListen(run *diskcalls.Run, task tracer.Task) bool {
	return len(task.Hold) == 0 && len(task.Watch) == 0 && run.CanObserve(Needs(task))
}

// Watch begins a task on the processes that run. A nil Node traces them.
func (n *Node) Watch(task tracer.Task) (Watch, error) {
	if n == nil {
		return new(Node).watch(nil, task, false)
	}
	return n.watch(n.Newest(), task, false)
}

// WatchStart begins a task on a run that waits at a gate.
func (n *Node) WatchStart(run *diskcalls.Run, task tracer.Task) (Watch, error) {
	task.Processes = tracer.Identify([]int{run.PID})
	return n.watch(run, task, true)
}

func (n *Node) watch(run *diskcalls.Run, task tracer.Task, isStart bool) (Watch, error) {
	if canListen(run, task) {
		session, err := n.listen(run, task)
		return Watch{Session: session}, err
	}
	if n.avoidsTracer {
		return Watch{Session: refused("it has failed under the tracer")}, nil
	}
	session, err := tracer.Start(task)
	if err != nil {
		return Watch{}, err
	}
	detach := session.Close
	session.Close = sync.OnceValue(func() error {
		hasEnded := slices.ContainsFunc(task.Processes, func(p procs.ID) bool { return !p.Lives() })
		err := detach()
		if !session.HasHit() && (isStart || hasEnded) {
			n.endedTraced.Store(true)
		}
		return err
	})
	return Watch{Session: session, IsTraced: true}, nil
}

func refused(reason string) *tracer.Session {
	events := make(chan tracer.Event, 1)
	events <- tracer.Event{Refusal: reason}
	close(events)
	return &tracer.Session{Events: events, Close: func() error { return nil }, Add: func([]uint64, []string) {}}
}
