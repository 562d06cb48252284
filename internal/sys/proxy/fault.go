package proxy

import (
	"context"
	"maps"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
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

const (
	maxRepeatDelay = 100 * time.Millisecond // between a request and its duplicate
	maxHold        = 200 * time.Millisecond // of a request, until another one overtakes it
	answerTimeout  = time.Second            // for a duplicate
)

// The facts about a fault.
const (
	AnswersDropped      = "answer_bytes_dropped"
	ConnectionsReset    = "connections_reset"
	MessagesDelayed     = "messages_delayed"
	RequestsDuplicated  = history.RequestsDuplicated
	MessagesReordered   = "messages_reordered"
	LateMessagesRefused = "late_messages_refused"
	RequestsHeldInVain  = "requests_not_overtaken"
	RequestsFailed      = "requests_failed"
	RequestsSpared      = "requests_spared"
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
	proxy      *Proxy
	began      time.Time
	healed     chan struct{}
	abandoned  chan struct{}  // see Abandoned
	deliveries sync.WaitGroup // messages that the fault holds; added with the proxy's lock

	// Guarded by Proxy.mu:
	facts       map[string]int64
	held        map[Link]chan struct{} // closed when a later request has overtaken the held one
	reconnected map[Link]chan struct{} // closed when a new stream works
	resetDue    map[Link]bool          // the next message resets the connections of the link
	hasChosen   bool                   // a request was chosen to fail
}

// Inject starts a fault. On a link with several faults, a message passes them in the order of their injection.
func (p *Proxy) Inject(s Settings) *Fault {
	p.mu.Lock()
	defer p.mu.Unlock()
	f := &Fault{
		Settings: s, proxy: p, began: time.Now(), healed: make(chan struct{}), abandoned: make(chan struct{}), facts: map[string]int64{},
		held: map[Link]chan struct{}{}, reconnected: map[Link]chan struct{}{}, resetDue: map[Link]bool{},
	}
	p.faults = append(p.faults, f)
	switch s.Kind {
	case ResetConnections:
		f.startResets()
	case HTTPError:
		f.resetUpgraded()
	}
	return f
}

// faultsOn returns the active faults of a connection; mu is held.
func (p *Proxy) faultsOn(c *conn) []*Fault {
	return slices.DeleteFunc(slices.Clone(p.faults), func(f *Fault) bool { return !f.Links[c.link] || !c.leadsTo(f.Ports) })
}

// Heal ends the fault. It returns when the fault holds no message any more, and every connection that has lost data is
// reset. It can be called again.
func (f *Fault) Heal(ctx context.Context) error {
	f.proxy.mu.Lock()
	if i := slices.Index(f.proxy.faults, f); i >= 0 {
		f.proxy.faults = slices.Delete(f.proxy.faults, i, i+1)
		close(f.healed)
	}
	f.proxy.mu.Unlock()
	if err := awaitGroup(ctx, &f.deliveries); err != nil {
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
	return facts[MessagesReordered]+facts[LateMessagesRefused] > 0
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

// beginDelivery reports whether the fault is still active. The caller must then call deliveries.Done when the fault no longer
// holds the message.
func (f *Fault) beginDelivery() bool {
	f.proxy.mu.Lock()
	defer f.proxy.mu.Unlock()
	isActive := slices.Contains(f.proxy.faults, f)
	if isActive {
		f.deliveries.Add(1)
	}
	return isActive
}

// wait returns true if the event happens within a time and before the fault is healed.
func (f *Fault) wait(limit time.Duration, event <-chan struct{}) bool {
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case <-event:
		return true
	case <-timer.C:
	case <-f.healed:
	}
	return false
}

// affect applies the fault to a message. It returns the data to deliver, or an error to reset the connection.
func (f *Fault) affect(c *conn, server *net.TCPConn, next chunk) ([]byte, error) {
	switch f.Kind {
	case DelayRequests:
		f.wait(time.Until(next.arrived.Add(f.Delay)), nil)
		if time.Since(next.arrived) >= time.Millisecond { // otherwise the heal has released it at once
			f.count(MessagesDelayed)
		}
	case DuplicateRequests:
		if c.isStream {
			return f.repeatStream(c, server, next.data)
		}
		return f.repeatRequest(c, next.data), nil
	case Reorder:
		if c.isStream {
			return f.reorderStream(c, server, next.data)
		}
		return f.reorderRequest(c, next.data), nil
	case ResetConnections:
		return f.resetIfDue(c, server, next.data)
	case HTTPError:
		return f.failRequest(c, server, next.data), nil
	}
	return next.data, nil
}

// answered must be called with the lock of the proxy.
func (f *Fault) answered(c *conn, size int) {
	if f.Kind == DropAcks || c.droppedBy == f && f.Kind != ResetConnections {
		f.facts[AnswersDropped] += int64(size)
	}
	if reconnected := f.reconnected[c.link]; reconnected != nil && c.isStream && !c.answered {
		close(reconnected)
		delete(f.reconnected, c.link)
	}
}
