// Package login keeps the cookies and tokens of the clients of one cluster.
package login

import (
	"context"
	"sync"
	"sync/atomic"

	"chaosctl/describe/internal/request"
)

// Credentials are the result of one login. Only the cookies change afterwards.
type Credentials struct {
	Cookies    *request.Jar
	Values     map[string]any
	IsLoggedIn bool
	// Epoch is that of the pool at the login, or at the last attempt to replace it.
	Epoch atomic.Int64
}

// Client is one user of the service. It shows the same credentials to all nodes, until one of them refuses these. So it works with
// sessions in a shared database, and with sessions in the memory of each node. It is safe for concurrent use.
type Client struct {
	// Number returns {{.Client}}.
	Number func() int

	mu     sync.Mutex // guards the fields below
	latest *Credentials
	byNode map[int]*Credentials
	turns  map[int]chan struct{} // by node; has an element during a login
}

func newClient(number func() int, latest *Credentials) *Client {
	return &Client{Number: number, latest: latest, byNode: map[int]*Credentials{}, turns: map[int]chan struct{}{}}
}

// At returns the credentials for a node.
func (c *Client) At(node int) *Credentials {
	c.mu.Lock()
	defer c.mu.Unlock()
	if own := c.byNode[node]; own != nil {
		return own
	}
	return c.latest
}

// Fork returns a client that continues the session at a node, whatever this one does next.
func (c *Client) Fork(node int) *Client {
	own := c.At(node)
	copied := &Credentials{Cookies: own.Cookies.Clone(), Values: own.Values, IsLoggedIn: own.IsLoggedIn}
	copied.Epoch.Store(own.Epoch.Load())
	return newClient(c.Number, copied)
}

// LoggedOut returns the same user without a session. This client keeps its own.
func (c *Client) LoggedOut() *Client {
	return newClient(c.Number, &Credentials{Cookies: &request.Jar{}})
}

// Renew replaces credentials that a node has refused. It prefers those of a later login, because a service may allow each user only
// one session. It reports whether it has called logIn.
func (c *Client) Renew(ctx context.Context, node int, refused *Credentials, logIn func(*Credentials) error) (isNew bool, _ error) {
	turn := c.turnAt(node)
	select {
	case turn <- struct{}{}:
		defer func() { <-turn }()
	case <-ctx.Done():
		return false, context.Cause(ctx)
	}
	if c.adoptLater(node, refused) {
		return false, nil
	}
	fresh := &Credentials{Cookies: &request.Jar{}, Values: map[string]any{}, IsLoggedIn: true}
	if err := logIn(fresh); err != nil {
		return true, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.latest = fresh
	c.byNode[node] = fresh
	return true, nil
}

func (c *Client) turnAt(node int) chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.turns[node] == nil {
		c.turns[node] = make(chan struct{}, 1)
	}
	return c.turns[node]
}

// adoptLater reports whether a node has other credentials than the refused ones now.
func (c *Client) adoptLater(node int, refused *Credentials) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if own := c.byNode[node]; own == nil || own == refused {
		c.byNode[node] = c.latest
	}
	return c.byNode[node] != refused
}

// maxOwn is the number of the workload's clients that have a session of their own. At a fixed rate, each operation is a new client.
const maxOwn = 64

// Pool has all clients of a cluster. It numbers them in the order of their first use. It is safe for concurrent use.
type Pool struct {
	Reader   *Client // of invariants, full reads and drivers
	Operator *Client // of setup, ready, faults and the like

	// Epoch counts the events that may have ended sessions, such as faults and restarts.
	Epoch atomic.Int64

	numbered atomic.Int64
	mu       sync.Mutex // guards the fields below
	own      map[int]*Client
	idle     []*Client
}

// NewPool returns clients without cookies.
func NewPool() *Pool {
	p := &Pool{own: map[int]*Client{}}
	p.Reader = p.add()
	p.Operator = p.add()
	return p
}

func (p *Pool) add() *Client {
	number := sync.OnceValue(func() int { return int(p.numbered.Add(1)) - 1 })
	return newClient(number, &Credentials{Cookies: &request.Jar{}})
}

// Lease returns the session of a client of the workload. Any other caller gets exclusive use of one until release is called.
func (p *Pool) Lease(client int, isOfWorkload bool) (_ *Client, release func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if isOfWorkload && client < maxOwn {
		if p.own[client] == nil {
			p.own[client] = p.add()
		}
		return p.own[client], func() {}
	}
	if len(p.idle) == 0 {
		p.idle = append(p.idle, p.add())
	}
	leased := p.idle[0]
	p.idle = p.idle[1:]
	return leased, func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.idle = append(p.idle, leased)
	}
}
