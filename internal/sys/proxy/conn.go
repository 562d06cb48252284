package proxy

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

const (
	bufferSize  = 64 << 10
	maxBuffered = 64 // chunks of a connection that are received and not delivered
)

// conn is a connection that a node, the client, has opened to another one, the server.
type conn struct {
	proxy   *Proxy
	link    Link
	client  *net.TCPConn
	dial    Dial
	ended   <-chan struct{}    // closed after a reset
	cancel  context.CancelFunc // closes ended
	opened  time.Time
	hasSent atomic.Bool // see Fault.spares

	requests chan chunk
	wasReset bool // by the client; set before requests is closed

	tracker      requestTracker
	openHits     atomic.Int32
	clientClosed chan struct{} // closed when the client sends no more
	closedAt     time.Time     // set before that

	// Changed by deliverRequests only:
	inspected bool
	isStream  bool        // the messages are not HTTP requests; changed with Proxy.mu
	upgrade   requestLine // of the request that has made it a stream; changed with Proxy.mu
	discards  bool        // a fault has answered a request, so the server gets nothing more

	// Guarded by Proxy.mu:
	server       *net.TCPConn // nil until it is connected
	port         int          // of the server; 0 until leadsTo needs it
	isReset      bool
	droppedBy    *Fault        // drops all further answers, and resets the connection later; nil for none
	answered     bool          // the server has sent something
	hasEnded     bool          // the server sends nothing more
	overtaken    chan struct{} // closed with the next answer; nil for none
	pendingError []byte        // replaces the next answer; nil for none
	failedBy     *Fault        // of pendingError, which ends with it
	hasFailed    bool          // the client gets an error instead of anything that the server still sends
	isDetached   bool          // a rule has ended the server's side
	handshake    []string      // the names of its requests
}

// chunk is data that arrived at once.
type chunk struct {
	data     []byte
	arrived  time.Time
	requests []request // that it completes or begins
}

func (c *conn) relay(ctx context.Context) {
	var directions sync.WaitGroup
	defer directions.Wait()
	directions.Go(c.receiveRequests)
	server, err := c.dial(ctx)
	if err != nil {
		c.lockedReset()
		return
	}
	stopProbes(server)
	c.proxy.mu.Lock()
	c.server = server
	if c.isReset {
		reset(server)
	}
	c.proxy.mu.Unlock()
	requestsDone := make(chan struct{})
	answersDone := make(chan struct{})
	directions.Go(func() {
		err := c.relayAnswers(server)
		close(answersDone)
		c.resetAfter(err, requestsDone)
	})
	err = c.deliverRequests(server)
	close(requestsDone)
	c.resetAfter(err, answersDone)
	directions.Wait()
	_ = server.Close()
	_ = c.client.Close()
}

// reset resets both sides. It must be called with the lock of the proxy, or before there is a server.
func (c *conn) reset() {
	c.isReset = true
	c.cancel()
	reset(c.client)
	if c.server != nil {
		reset(c.server)
	}
}

func (c *conn) lockedReset() {
	c.proxy.mu.Lock()
	defer c.proxy.mu.Unlock()
	c.reset()
}

// resetAfter passes on a failed write, once the other direction has delivered its data. A server may respond to an upload with
// status 413, and close without reading the rest. Its client must still get that response.
func (c *conn) resetAfter(err error, otherDirection <-chan struct{}) {
	if err == nil {
		return
	}
	if !errors.Is(err, errReset) {
		select {
		case <-otherDirection:
		case <-c.ended:
		case <-time.After(answerTimeout):
		}
	}
	c.lockedReset()
}

// unlessDetached returns nil if a rule has ended the server's side, which explains the error.
func (c *conn) unlessDetached(err error) error {
	c.proxy.mu.Lock()
	defer c.proxy.mu.Unlock()
	if c.isDetached {
		return nil
	}
	return err
}

func (c *conn) receiveRequests() {
	defer close(c.requests)
	var lastRequest time.Time
	defer func() { c.requestsEnded(lastRequest) }()
	buffer := make([]byte, bufferSize)
	for {
		n, err := c.client.Read(buffer)
		if n > 0 {
			lastRequest = time.Now()
			next := chunk{bytes.Clone(buffer[:n]), lastRequest, c.tracker.fromClient(buffer[:n], lastRequest, c.openHits.Load() > 0)}
			c.proxy.record(c, next.requests)
			select {
			case c.requests <- next:
			case <-c.ended:
				return
			}
		}
		if err != nil && !errors.Is(err, net.ErrClosed) {
			c.closedAt = time.Now()
			close(c.clientClosed)
		}
		if errors.Is(err, io.EOF) {
			return
		}
		if err != nil {
			c.wasReset = true
			c.clientReset()
			return
		}
	}
}

// shortestTimeout distinguishes a caller that gives up from one that closes its side of the connection right after its request.
const shortestTimeout = 20 * time.Millisecond

// requestsEnded notifies the faults that have kept the client waiting.
func (c *conn) requestsEnded(lastRequest time.Time) {
	c.proxy.mu.Lock()
	defer c.proxy.mu.Unlock()
	if time.Since(lastRequest) < shortestTimeout {
		return
	}
	for _, f := range c.proxy.faultsOn(c) {
		isHeld := f.Kind == DelayRequests && lastRequest.After(f.began) && time.Since(lastRequest) < f.Delay
		if isHeld || f.Kind == DropAcks && c.droppedBy == f {
			f.callerGaveUp()
		}
	}
}

// clientReset passes on a reset by the client. The data that arrived before the reset is delivered first, like packets that are on their
// way.
func (c *conn) clientReset() {
	c.proxy.mu.Lock()
	defer c.proxy.mu.Unlock()
	switch {
	case c.server == nil:
		c.reset()
	case len(c.proxy.faultsOn(c)) == 0 && c.openHits.Load() == 0:
		_ = c.server.SetWriteDeadline(time.Now().Add(answerTimeout)) // the server may read nothing
	}
}

func (c *conn) deliverRequests(server *net.TCPConn) error {
	for next := range c.requests {
		c.proxy.mu.Lock()
		c.proxy.messages[c.link]++
		faults := c.proxy.faultsOn(c)
		isDetached := c.isDetached
		c.proxy.mu.Unlock()
		if isDetached {
			continue
		}
		c.inspect(next.data)
		err := passRequests(c, next, func(data []byte) error { return c.deliver(server, chunk{data: data, arrived: next.arrived}, faults) })
		if err != nil && c.unlessDetached(err) != nil {
			return err
		}
	}
	if c.wasReset {
		return errReset
	}
	_ = server.CloseWrite()
	return nil
}

func (c *conn) deliver(server *net.TCPConn, next chunk, faults []*Fault) error {
	if c.discards {
		return nil
	}
	for _, f := range faults {
		if !f.beginDelivery() {
			continue
		}
		var err error
		next.data, err = f.affect(c, server, next)
		f.deliveries.Done() // the server may read the data much later, without any fault
		if err != nil || c.discards {
			return err
		}
	}
	_, err := server.Write(next.data)
	return err
}

func (c *conn) relayAnswers(server *net.TCPConn) error {
	buffer := make([]byte, bufferSize)
	for {
		n, err := server.Read(buffer)
		responses := c.tracker.fromServer(buffer[:n])
		if n > 0 && !c.replacesAnswer(buffer[:n]) && !c.dropsAnswer(n) {
			if err := passResponses(c, buffer[:n], responses); err != nil {
				return c.unlessDetached(err)
			}
		}
		if err != nil {
			c.answersEnded(err)
			return nil
		}
	}
}

// dropsAnswer registers an answer and reports whether the client must not get it.
func (c *conn) dropsAnswer(size int) bool {
	c.proxy.mu.Lock()
	defer c.proxy.mu.Unlock()
	if c.overtaken != nil {
		close(c.overtaken)
		c.overtaken = nil
	}
	for _, f := range c.proxy.faultsOn(c) {
		if c.droppedBy == nil && f.Kind == DropAcks {
			c.droppedBy = f
		}
		f.answered(c, size)
	}
	c.answered = true
	return c.droppedBy != nil
}

func (c *conn) answersEnded(err error) {
	c.proxy.mu.Lock()
	defer c.proxy.mu.Unlock()
	c.hasEnded = true
	switch {
	case c.droppedBy != nil: // the client learns nothing until the connection is reset
	case c.hasFailed: // the client closes the connection when it has read the error
	case errors.Is(err, io.EOF):
		_ = c.client.CloseWrite()
	default:
		c.reset()
	}
}
