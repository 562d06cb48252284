// Package proxy relays TCP connections between nodes. A Fault can reset them, or lose, delay, repeat, reorder or fail
// the messages on them. A Rule does that to the requests with one name. Both are stages of one chain.
package proxy

import (
	"context"
	"net"
	"sync"
	"time"

	"chaosctl/internal/network/keyring"
	"chaosctl/internal/network/protocol"
)

// Link is one direction between two nodes: the connections that From opens to To.
type Link struct{ From, To int }

// Dial connects to the node at the other end of a link.
type Dial func(context.Context) (*net.TCPConn, error)

// Observer sees requests and responses before any stage does, and delays each until it returns. The number tells connections apart.
type Observer interface {
	Request(link Link, connection int, q *protocol.Request)
	// Response gets the ID of a request whose response is complete.
	Response(connection, id int)
}

// Proxy relays connections, unchanged unless it has a Fault or a Rule. Its zero value is ready for use.
type Proxy struct {
	Observer Observer // may be nil; it must not change after the first connection
	// Keyring lets it end TLS. It may be nil, and must not change after the first connection.
	Keyring  *keyring.Keyring
	bypassed Bypassed // nil if all connections pass

	mu       sync.Mutex // guards the fields below and those of connections and faults that say so
	stages   []*stage   // the active ones, oldest first
	conns    map[*conn]struct{}
	messages map[Link]int64 // that clients have sent
	opened   int            // connections so far
	closed   bool
	tasks    sync.WaitGroup // one for each connection

	catalogs map[Link]*protocol.Catalog
	topics   protocol.Topics
	openHits int
	lastHit  time.Time // the end of the last one
	followed []*hit    // that wait for the next requests of their callers

	tlsServers map[tlsRoute]*tlsServer

	isLogging bool
	log       []*Logged
	sources   map[string]bool // see TakeSources

	isTranscribed func(Link) bool // nil for none
	transcripts   []*transcript

	// See IdentifyCallers:
	identified int
	identify   func(*net.TCPConn) int
	byCaller   map[int]int64
	lastCaller int // that has sent data
}

// Relay relays a connection to the node that dial connects to. It returns when the connection has ended.
func (p *Proxy) Relay(client *net.TCPConn, link Link, dial Dial) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	c := &conn{
		proxy: p, link: link, client: &side{TCPConn: client}, connected: make(chan struct{}),
		dial: dial, ended: ctx.Done(), cancel: cancel, opened: time.Now(),
		requests: newRequestQueue(ctx.Done()), tracker: newRequestTracker(p.topics.NewConversation()), clientClosed: make(chan struct{}),
	}
	makeTransparent(client)
	p.mu.Lock()
	if p.closed {
		p.mu.Unlock()
		reset(client)
		return
	}
	if p.conns == nil {
		p.conns, p.messages = map[*conn]struct{}{}, map[Link]int64{}
		p.catalogs = map[Link]*protocol.Catalog{}
		p.tlsServers = map[tlsRoute]*tlsServer{}
	}
	if p.catalogs[link] == nil {
		p.catalogs[link] = &protocol.Catalog{}
	}
	p.opened++
	c.number = p.opened
	p.conns[c] = struct{}{}
	p.tasks.Add(1)
	p.mu.Unlock()
	defer p.tasks.Done()
	c.relay(ctx)
	p.mu.Lock()
	defer p.mu.Unlock()
	c.logEnd()
	delete(p.conns, c)
}

// Messages returns how often data has arrived from the clients of some links, with or without a fault.
func (p *Proxy) Messages(links map[Link]bool) (sum int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for l := range links {
		sum += p.messages[l]
	}
	return sum
}

// Close resets all connections and waits until they have ended.
func (p *Proxy) Close() {
	p.mu.Lock()
	p.closed = true
	for c := range p.conns {
		c.reset()
	}
	p.mu.Unlock()
	p.tasks.Wait()
}

func awaitGroup(ctx context.Context, group *sync.WaitGroup) error {
	ended := make(chan struct{})
	go func() {
		group.Wait()
		close(ended)
	}()
	select {
	case <-ended:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
