package diskcalls

import (
	"cmp"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/hook/filecall"
	"chaosctl/internal/linux/seccomp"
)

// Run is one start of a node.
type Run struct {
	PID int // of its first process, once it waits at a gate

	filter    *Filter
	ended     chan struct{}
	calls     []string        // that its filter sees
	matches   []seccomp.Match // of those calls
	guard     Guard           // nil unless the filter also serves one
	canHold   bool
	decoder   *filecall.Decoder
	observers []*Observer
	handlers  signalSet // without SA_RESTART
}

// Observer sees a call before it runs, and learns whether a rule makes it fail. The call waits until the result is closed, unless that
// is nil. An observer must not block, nor use the Filter.
type Observer func(call seccomp.Call, fails bool) (hold <-chan struct{})

// CanObserve reports whether observers see some calls of the run, and can hold them. A nil Run has no filter.
func (r *Run) CanObserve(calls []string) bool {
	if r == nil {
		return false
	}
	r.filter.mu.Lock()
	defer r.filter.mu.Unlock()
	isMissing := func(call string) bool { return !slices.Contains(r.calls, call) }
	return r.canHold && !slices.ContainsFunc(calls, isMissing)
}

// Observe adds an observer, until stop is called.
func (r *Run) Observe(o Observer) (stop func()) {
	r.filter.mu.Lock()
	defer r.filter.mu.Unlock()
	r.observers = append(r.observers, &o)
	return func() {
		r.filter.mu.Lock()
		defer r.filter.mu.Unlock()
		r.observers = slices.DeleteFunc(r.observers, func(other *Observer) bool { return other == &o })
	}
}

// Ended is closed when the last process of a run with a filter has ended.
func (r *Run) Ended() <-chan struct{} { return r.ended }

func (r *Run) decide(call seccomp.Call) seccomp.Decision {
	var guarded seccomp.Decision
	if r.guard != nil {
		guarded = r.guard.Decide(call)
	}
	d := r.filter
	d.mu.Lock()
	defer d.mu.Unlock()
	r.watchSignals(call)
	if call.Number == unix.SYS_IO_URING_SETUP && d.refusesRing {
		d.ringRefusedAt = cmp.Or(d.ringRefusedAt, time.Now())
		return seccomp.Decision{Errno: unix.ENOSYS}
	}
	if guarded.IsFinal() || !slices.ContainsFunc(r.matches, func(m seccomp.Match) bool { return m.Selects(call) }) {
		return guarded
	}
	decision := d.decide(r.decoder, call)
	for _, observe := range r.observers {
		if hold := (*observe)(call, decision.Errno != 0); hold != nil {
			decision.Hold = hold
		}
	}
	decision.Admit = r.admission(call, decision)
	return decision
}
