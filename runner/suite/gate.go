package suite

import (
	"context"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"chaosctl/internal/input/clip"
	"chaosctl/internal/network/relay"
	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/wait"
)

const (
	// longestTurn is the time after which an undisturbed call lets the next one begin. It may be a long poll that waits for that one.
	longestTurn = 2 * time.Second
	// maxCalls bounds a run. Later calls, as of a load test, pass unseen.
	maxCalls = 5000
)

// dialFunc connects to the application.
type dialFunc = func(context.Context) (*net.TCPConn, error)

// Interceptor is a lab that can stand between its clients and some nodes.
type Interceptor interface {
	InterceptClients(ctx context.Context, nodes []int, handle func(*net.TCPConn, dialFunc)) (stop func(context.Context) error, _ error)
}

// Gate runs the commands of a suite, and holds each of their calls until it has been given a response.
type Gate struct {
	commands        func(context.Context) Tests
	mask            func(string) string
	intercept, lift func(context.Context) error
	err             error // It is set if one of those has failed.

	run     atomic.Pointer[testRun]
	waiting atomic.Int32

	mu        sync.Mutex // It guards the fields below.
	unseen    []string
	longPolls []string
}

// testRun is one run of the commands.
type testRun struct {
	ctx    context.Context //nolint:containedctx // Connections arrive without one, and end with their run.
	cancel context.CancelFunc
	calls  chan *exchange
	ended  chan struct{}
	tests  Tests // It is set before ended is closed.

	count  int
	naming naming
}

// Open puts a gate before some nodes. The function mask removes secrets from a route.
func Open(ctx context.Context, lab Interceptor, nodes []int, commands func(context.Context) Tests, mask func(string) string) (*Gate, error) {
	g := &Gate{commands: commands, mask: mask}
	g.intercept = func(ctx context.Context) (err error) {
		g.lift, err = lab.InterceptClients(ctx, nodes, func(conn *net.TCPConn, dial dialFunc) {
			if r := g.run.Load(); r != nil {
				g.serve(r, conn, dial)
			} else {
				relay.Reset(conn)
			}
		})
		return err
	}
	if err := g.intercept(ctx); err != nil {
		return nil, err
	}
	return g, nil
}

// Close ends the commands, and removes the gate.
func (g *Gate) Close(ctx context.Context) error {
	g.Stop()
	if g.err != nil {
		return g.err
	}
	return g.lift(context.WithoutCancel(ctx))
}

// Without calls a function while new connections go straight to the nodes. The request of an invariant would otherwise count as a call
// of the tests, and a node would seem ready before it listens.
func (g *Gate) Without(ctx context.Context, do func()) {
	ctx = context.WithoutCancel(ctx)
	if g.err == nil {
		g.err = g.lift(ctx)
	}
	do()
	if g.err == nil {
		g.err = g.intercept(ctx)
	}
}

// Begin starts the commands.
func (g *Gate) Begin(ctx context.Context) {
	r := &testRun{calls: make(chan *exchange), ended: make(chan struct{}), naming: newNaming()}
	r.ctx, r.cancel = context.WithCancel(ctx)
	g.run.Store(r)
	go func() {
		defer close(r.ended)
		r.tests = g.commands(r.ctx)
	}()
}

// Stop ends the commands if they still run.
func (g *Gate) Stop() {
	if r := g.run.Swap(nil); r != nil {
		r.cancel()
		<-r.ended
	}
}

// Next waits for some time. It returns a call, or the result of the commands once they have ended, or neither.
func (g *Gate) Next(limit time.Duration) (*Call, *Tests) {
	r := g.run.Load()
	select {
	case x := <-r.calls:
		c := r.naming.describe(x)
		c.Route = g.mask(c.Route)
		x.route = c.Route
		r.count++
		if r.count > maxCalls {
			g.noteUnseen(fmt.Sprintf("the calls after the first %d of a run", maxCalls))
		}
		if r.count > maxCalls || g.isLongPoll(c.Route) {
			go func() { x.responses <- x.Send(r.ctx) }()
			return nil, nil
		}
		return c, nil
	case <-r.ended:
		g.Stop()
		return nil, &r.tests
	case <-time.After(limit):
		return nil, nil
	}
}

// hand waits until a call has had its turn.
func (g *Gate) hand(x *exchange) Response {
	g.waiting.Add(1)
	select {
	case x.run.calls <- x:
	case <-x.run.ctx.Done():
	}
	g.waiting.Add(-1)
	select {
	case got := <-x.responses:
		return got
	case <-x.run.ctx.Done():
		return none()
	}
}

// Pass implements Exchange.
func (x *exchange) Pass(ctx context.Context) (_ Response, hasTurn bool) {
	responded := make(chan Response, 1)
	go func() { responded <- x.Send(x.run.ctx) }()
	for {
		select {
		case got := <-responded:
			return got, true
		case <-time.After(longestTurn):
		}
		if x.gate.waiting.Load() > 0 || ctx.Err() != nil || wait.IsClosed(x.run.ended) {
			x.gate.noteLongPoll(x)
			go func() { x.responses <- <-responded }()
			return Response{}, false
		}
	}
}

// noteLongPoll lets the later calls of a reading route pass at once. A change may only have been slow.
func (g *Gate) noteLongPoll(x *exchange) {
	g.noteUnseen(x.route + ", which has kept other calls waiting")
	g.mu.Lock()
	defer g.mu.Unlock()
	if x.isRead {
		g.longPolls = each.AppendNew(g.longPolls, x.route)
	}
}

func (g *Gate) isLongPoll(route string) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.Contains(g.longPolls, route)
}

func (g *Gate) noteUnseen(calls string) {
	const longest, most = 200, 10
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(g.unseen) < most {
		g.unseen = each.AppendNew(g.unseen, clip.Line(calls, longest))
	}
}

// Unseen describes the calls that could get no fault.
func (g *Gate) Unseen() []string {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.Clone(g.unseen)
}
