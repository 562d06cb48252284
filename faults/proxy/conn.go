package proxy

import (
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// conn is a connection that a node, the client, has opened to another one, the server.
type conn struct {
	proxy   *Proxy
	link    Link
	number  int
	client  *side
	dial    Dial
	ended   <-chan struct{}    // closed after a reset
	cancel  context.CancelFunc // closes ended
	opened  time.Time
	hasSent atomic.Bool // see Fault.spares

	connected chan struct{} // closed when server and responses are set
	requests  *requestQueue
	responses *responseReader // nil until the server is connected
	tracker   *requestTracker

	hasStandIns bool // only for the goroutine that relays requests

	openHits     atomic.Int32
	clientClosed chan struct{} // closed when the client sends no more
	closedAt     time.Time     // set before that

	// Guarded by Proxy.mu:
	server     *side // nil until it is connected; effects need no lock for it
	port       int   // of the server; 0 until leadsTo needs it
	isReset    bool
	droppedBy  *Fault        // drops all further answers, and resets the connection later; nil for none
	hasEnded   bool          // the server sends nothing more
	overtaken  chan struct{} // closed with the next answer; nil for none
	isDetached bool          // nothing is relayed any more, and a stage decides what the client learns
	handshake  []*request

	caller       int // see Proxy.IdentifyCallers
	isIdentified bool

	lastLogged *Logged
	unended    []*Logged
	lastChange *Logged

	transcripts []*transcript // that await their responses
	unreported  []byte        // of the client, since the last data of the server, if no transcript has them
}

func (c *conn) relay(ctx context.Context) {
	var directions sync.WaitGroup
	defer directions.Wait()
	directions.Go(func() { c.receiveRequests(ctx) })
	stop := c.requests.readAhead()
	server, err := c.dial(ctx)
	stop()
	if err != nil {
		c.lockedReset()
		return
	}
	c.responses = &responseReader{conn: c, buffer: make([]byte, bufferSize), arrived: make(chan struct{}, 1)}
	c.setServer(server)
	close(c.connected)
	requestsDone := make(chan struct{})
	answersDone := make(chan struct{})
	directions.Go(func() {
		err := c.relayAnswers()
		close(answersDone)
		c.resetAfter(err, requestsDone)
	})
	err = c.relayRequests()
	close(requestsDone)
	c.resetAfter(err, answersDone)
	directions.Wait()
	c.tracker.retractHits()
	_ = c.server.Close()
	_ = c.client.Close()
}

// setServer can also replace a connection that has carried no data.
func (c *conn) setServer(server *net.TCPConn) {
	makeTransparent(server)
	c.proxy.mu.Lock()
	defer c.proxy.mu.Unlock()
	if c.server == nil {
		c.server = &side{}
	}
	c.server.TCPConn = server
	if c.isReset {
		reset(server)
	}
}

// reset resets both sides. It must be called with the lock of the proxy, or before there is a server.
func (c *conn) reset() {
	c.isReset = true
	c.logEnd()
	c.cancel()
	reset(c.client.TCPConn)
	if c.server != nil {
		reset(c.server.TCPConn)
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

func (c *conn) detach() {
	c.proxy.mu.Lock()
	defer c.proxy.mu.Unlock()
	c.isDetached = true
}

func (c *conn) receiveRequests(ctx context.Context) {
	var lastSent time.Time
	reader := clientReader{conn: c, buffer: make([]byte, bufferSize)}
	for {
		data, err := reader.next(ctx)
		if err != nil {
			c.requestsEnded(err, lastSent)
			c.requests.push(chunk{end: err})
			return
		}
		next := c.tracker.fromClient(data, c.openHits.Load() > 0)
		lastSent = next.arrived
		c.proxy.record(c, next)
		if observer := c.proxy.Observer; observer != nil {
			for _, m := range next.marks {
				observer.Request(c.link, c.number, &m.Request)
			}
		}
		c.requests.push(next)
	}
}

// shortestTimeout distinguishes a caller that gives up from one that closes its side of the connection right after its request.
const shortestTimeout = 20 * time.Millisecond

// hasClosedLate reports whether the client has given up a request; clientClosed is closed.
func (c *conn) hasClosedLate(q *request) bool { return c.closedAt.Sub(q.arrived) >= shortestTimeout }

// requestsEnded notifies the stages. The data that arrived before a reset is still delivered, like packets that are on their way.
func (c *conn) requestsEnded(err error, lastSent time.Time) {
	if !errors.Is(err, net.ErrClosed) {
		c.closedAt = time.Now()
		close(c.clientClosed)
	}
	c.proxy.mu.Lock()
	defer c.proxy.mu.Unlock()
	chain := c.proxy.chain(c, toServer)
	if time.Since(lastSent) >= shortestTimeout {
		for _, s := range chain {
			s.effect.onClientEnd(c, lastSent)
		}
	}
	mayBeHeld := c.openHits.Load() > 0 || slices.ContainsFunc(chain, func(s *stage) bool { return !s.isRule })
	switch {
	case errors.Is(err, io.EOF):
	case c.server == nil:
		c.reset()
	case !mayBeHeld:
		_ = c.server.SetWriteDeadline(time.Now().Add(answerTimeout)) // the server may read nothing
	}
}

func (c *conn) relayRequests() error {
	last, err := c.pump(toServer, c.requests, c.server)
	if err != nil {
		return err
	}
	if !errors.Is(last.end, io.EOF) {
		return errReset
	}
	_ = c.server.endLike(c.client)
	return nil
}

func (c *conn) relayAnswers() error {
	last, err := c.pump(toClient, c.responses, c.client)
	if err == nil {
		c.answersEnded(last.end)
	}
	return err
}

// pump leads the chunks of one direction through the stages to their receiver, and returns the one that has an end.
func (c *conn) pump(d direction, from source, to *side) (last chunk, err error) {
	for {
		next, chain := c.take(d, from)
		if next.end != nil {
			return next, nil //nolint:nilerr // the end of the sender is no failure of the relay
		}
		for _, s := range chain {
			if err := s.pass(c, next, d); err != nil {
				return chunk{}, err
			}
			if d == toServer {
				next = next.withStandIn()
			}
		}
		if c.discards(d) {
			continue
		}
		_, err := to.Write(c.outgoing(d, next))
		if err != nil && !c.discards(d) {
			return chunk{}, err
		}
		if err == nil && d == toClient && len(next.marks) > 0 {
			c.logResponses(next)
		}
	}
}

// take returns the next chunk and its stages. They can aim only at its head.
func (c *conn) take(d direction, from source) (chunk, []*stage) {
	next := from.next()
	c.proxy.mu.Lock()
	defer c.proxy.mu.Unlock()
	chain := c.proxy.chain(c, d)
	position, ok := firstCut(chain, next, d)
	if !ok {
		return next, chain
	}
	first, rest := next.cut(position)
	from.putBack(rest)
	return first, chain
}

func (c *conn) discards(d direction) bool {
	c.proxy.mu.Lock()
	defer c.proxy.mu.Unlock()
	return c.isDetached || d == toClient && c.droppedBy != nil
}

func (c *conn) answersEnded(err error) {
	c.proxy.mu.Lock()
	defer c.proxy.mu.Unlock()
	c.hasEnded = true
	switch {
	case c.droppedBy != nil: // the client learns nothing until the connection is reset
	case c.isDetached:
	case errors.Is(err, io.EOF):
		_ = c.client.endLike(c.server)
	default:
		c.reset()
	}
}
