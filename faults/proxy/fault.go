package proxy

import (
	"context"
	"maps"
	"math/rand/v2"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/metrics/history"
)

// Kind is the effect of a Fault on messages. A message is an HTTP/1 request. On other connections, which are called
// streams here, it is any data that arrives at once.
type Kind int

const (
	// DropAcks delivers all messages and drops everything that is sent back. It resets the connections at its end.
	DropAcks Kind = iota
	// DelayRequests delivers each message after a delay.
	DelayRequests
	// DuplicateRequests delivers requests a second time, on another connection and later. It resets a stream after it
	// has delivered a message and dropped the answer, so that the client must send the message again.
	DuplicateRequests
	// Reorder delivers a request after the answer to a later one. It resets a stream, and delivers the data that it has
	// received there after the client has connected again.
	Reorder
	// ResetConnections resets all connections at its start and after each interval, if possible while a message is on its way.
	ResetConnections
	// HTTPError answers a share of the HTTP/1 requests with an error.
	HTTPError
)

// answerTimeout bounds each wait for a node that may neither read nor answer.
const answerTimeout = time.Second

// The facts about a fault.
const (
	AnswersDropped      = "answer_bytes_dropped"
	ConnectionsReset    = "connections_reset"
	MessagesDelayed     = "messages_delayed"
	RequestsDuplicated  = history.RequestsDuplicated
	MessagesReordered   = "messages_reordered"
	lateMessagesRefused = "late_messages_refused"
	RequestsHeldInVain  = "requests_not_overtaken"
	RequestsFailed      = "requests_failed"
	requestsSpared      = "requests_spared"
	RequestsUnfinished  = "requests_unfinished"
	RefusalsPassed      = "refusals_passed"
	CallersGaveUp       = "callers_gave_up"
)

// Settings describe a fault.
type Settings struct {
	Kind     Kind
	Links    map[Link]bool // the affected ones
	Ports    fault.PortSet // see SplitPorts
	Delay    time.Duration // of DelayRequests
	Interval time.Duration // of ResetConnections
	Failure  Failure       // of HTTPError
	Rand     *rand.Rand    // used by nothing else
}

// Fault is an active fault.
type Fault struct {
	Settings
	*stage
	began     time.Time
	abandoned chan struct{}    // see Abandoned
	facts     map[string]int64 // guarded by Proxy.mu
}

// Inject starts a fault. On a link with several faults, a message passes them in the order of their injection.
func (p *Proxy) Inject(s Settings) *Fault {
	p.mu.Lock()
	defer p.mu.Unlock()
	f := &Fault{Settings: s, began: time.Now(), abandoned: make(chan struct{}), facts: map[string]int64{}}
	f.stage = p.addStage(s.Links, s.Ports, newEffect(f))
	if starter, ok := f.effect.(interface{ start() }); ok {
		starter.start()
	}
	return f
}

func newEffect(f *Fault) effect {
	switch f.Kind {
	case DropAcks:
		return ackDropper{Fault: f}
	case DelayRequests:
		return delayer{Fault: f}
	case DuplicateRequests:
		return duplicator{Fault: f}
	case Reorder:
		return reorderer{Fault: f, held: map[Link]chan struct{}{}, reconnected: map[Link]chan struct{}{}}
	case ResetConnections:
		return resetter{Fault: f, isDue: map[Link]bool{}}
	}
	return &httpFailer{Fault: f}
}

// Heal ends the fault. It returns when the fault holds no message any more, and every connection that has lost data is
// reset. It can be called again.
func (f *Fault) Heal(ctx context.Context) error {
	if err := f.remove(ctx); err != nil {
		return err
	}
	f.proxy.mu.Lock()
	defer f.proxy.mu.Unlock()
	for c := range f.proxy.conns {
		if c.droppedBy == f && !c.isReset {
			c.reset()
			f.facts[ConnectionsReset]++
		}
	}
	return nil
}

// reactionTime lets a caller act on its timeout while the fault still lasts.
const reactionTime = 200 * time.Millisecond

// Abandoned is closed shortly after a client has closed a connection on which it was waiting for a response.
func (f *Fault) Abandoned() <-chan struct{} { return f.abandoned }

// callerGaveUp must be called with the lock of the proxy.
func (f *Fault) callerGaveUp() {
	f.facts[CallersGaveUp]++
	if f.facts[CallersGaveUp] == 1 {
		time.AfterFunc(reactionTime, func() { close(f.abandoned) })
	}
}

// Facts returns the effects of the fault so far.
func (f *Fault) Facts() map[string]int64 {
	f.proxy.mu.Lock()
	defer f.proxy.mu.Unlock()
	return maps.Clone(f.facts)
}

// HadEffect reports whether the fault has affected a message in the way of its kind.
func (f *Fault) HadEffect() bool {
	facts := f.Facts()
	switch f.Kind {
	case DropAcks:
		return facts[AnswersDropped] > 0
	case DelayRequests:
		return facts[MessagesDelayed] > 0
	case DuplicateRequests:
		return facts[RequestsDuplicated]+facts[AnswersDropped] > 0
	case ResetConnections:
		return facts[ConnectionsReset] > 0
	case HTTPError:
		return facts[RequestsFailed] > 0
	}
	return facts[MessagesReordered]+facts[lateMessagesRefused] > 0
}

func (f *Fault) count(fact string) {
	f.proxy.mu.Lock()
	defer f.proxy.mu.Unlock()
	f.facts[fact]++
}

func (f *Fault) randomDelay(limit time.Duration) time.Duration {
	f.proxy.mu.Lock()
	defer f.proxy.mu.Unlock()
	return time.Duration(f.Rand.Int64N(int64(limit)))
}
