package suite

import (
	"context"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"chaosctl/cluster/sqlstate"
	"chaosctl/faults/proxy"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
)

const (
	// longestTurn is the time after which an undisturbed call lets the next one begin. It may be a long poll that waits for that one.
	longestTurn = 2 * time.Second
	// maxCalls bounds a recording. Later calls, as of a load test, pass unseen.
	maxCalls = 5000
)

// Service is the cluster of a run.
type Service interface {
	// Read returns the data of its SQL databases, or nil.
	Read(ctx context.Context) *sqlstate.Sample
	// Inject begins the fault of a try. The function heals it, and reports whether it has hit a request.
	Inject(ctx context.Context, try *Try) (heal func() (hasHit bool), _ error)
	// Hold holds a request of a race. The function releases it, and reports whether it has come.
	Hold(try *Try, at Hold) (held <-chan struct{}, release func() (hasHit bool))
	// HasCrashed reports whether a node has ended by itself.
	HasCrashed() bool
	// IsOverdue reports whether the search has no time left.
	IsOverdue() bool
}

// Config describes a run.
type Config struct {
	Service

	Roles    history.Roles
	SQLNodes []int
	Proxy    *proxy.Proxy // nil if the service has one role
	// HasWorkers is set if a role may do work long after a response.
	HasWorkers bool
	Patience   time.Duration // the time in which the service must have got over a fault

	Known *Known // nil for a recording
	Tries []*Try
	// Screens leaves the waits for repairs to a later run.
	Screens bool
	// IsControl injects no fault, and sends the copies of a race one after the other.
	IsControl bool
}

// Run is one run of a suite.
type Run struct {
	Config

	ctx  context.Context //nolint:containedctx // calls come from the gate; it ends when the rest of the suite is of no use
	end  context.CancelFunc
	turn chan struct{} // has a value while a call runs; it guards the fields below

	calls    int
	names    names
	recorder recorder
	next     int  // in Known.order
	isAstray bool // a call of that order was left out or added
	results  []history.CallTry
	effects  []history.Effect
	notes    []string
	// isVoid is set once the tests may fail because of the gate.
	isVoid  atomic.Bool
	waiting atomic.Int32 // calls that wait for their turn
}

// Result is what a run has shown.
type Result struct {
	history.Suite

	Effects []history.Effect
	Tests   Tests
	// Suspects has the tests that may have failed because of a fault.
	Suspects  []string
	Recording Recording // of a run without Known
}

// Sweep runs some commands while their calls to some nodes pass the gate.
func Sweep(ctx context.Context, c Config, lab Interceptor, nodes []int, commands func(context.Context) Tests) (Result, error) {
	r := &Run{Config: c, turn: make(chan struct{}, 1), names: names{}}
	r.ctx, r.end = context.WithCancel(ctx)
	defer r.end()
	stop, err := lab.InterceptClients(ctx, nodes, func(conn *net.TCPConn, dial dialFunc) { serve(r.ctx, conn, dial, r.handle) })
	if err != nil {
		return Result{}, err
	}
	r.transcribeProviders()
	r.turn <- struct{}{}
	go func() {
		defer r.release()
		if r.Known == nil {
			r.watchIdle()
		}
	}()
	tests := commands(r.ctx)
	r.turn <- struct{}{} // a call is judged even if its client has given up
	result := r.result(tests)
	r.end()
	return result, stop(context.WithoutCancel(ctx))
}

func (r *Run) release() { <-r.turn }

func (r *Run) result(tests Tests) Result {
	result := Result{Suite: history.Suite{Calls: r.calls, Tries: r.results, Notes: r.notes}, Effects: r.effects, Tests: tests}
	for _, t := range r.Tries {
		if t.misses > 0 && t.hits == 0 {
			result.Missed = append(result.Missed, t.Window)
		}
	}
	if r.Known == nil {
		result.Recording = r.finishRecording(tests)
		result.Broken = describeBroken(tests)
		return result
	}
	result.Broken = describeBroken(Tests{Failed: r.Known.broken, Output: tests.Output})
	isExcused := slices.ContainsFunc(r.results, func(t history.CallTry) bool { return t.Result == history.CallExcused })
	isVoid := r.ctx.Err() != nil || slices.Contains(r.Known.broken, unnamed) || !r.Screens && (isExcused || r.isVoid.Load())
	if !isVoid && !slices.ContainsFunc(r.Tries, func(t *Try) bool { return t.IsRace }) {
		result.Suspects = each.Without(tests.Failed, r.Known.broken)
	}
	result.Suspected = len(result.Suspects) > 0
	return result
}

// handle gives a call its turn.
func (r *Run) handle(c *call) response {
	r.waiting.Add(1)
	select {
	case r.turn <- struct{}{}:
		r.waiting.Add(-1)
	case <-r.ctx.Done():
		return response{status: history.NoResponse}
	}
	var got response
	release := sync.OnceFunc(func() {
		r.names.learn(c.raw, got.raw)
		r.release()
	})
	defer release()
	r.calls++
	c.route = r.names.mask(c.route)
	switch {
	case r.calls > maxCalls:
		release()
		return c.send(r.ctx)
	case r.Known == nil:
		got = r.record(c, release)
	default:
		got = r.disturb(c, release)
	}
	if !c.wasTooSlow && c.client.hasClosed() {
		r.isVoid.Store(true)
	}
	return got
}

// pass sends a call without a fault. It reports false if that has taken so long that the call has given up its turn.
func (r *Run) pass(c *call, giveUp func()) (_ response, hasTurn bool) {
	responded := make(chan response, 1)
	go func() { responded <- c.send(r.ctx) }()
	for {
		select {
		case got := <-responded:
			return got, true
		case <-time.After(longestTurn):
			if r.waiting.Load() > 0 {
				giveUp()
				return <-responded, false
			}
		}
	}
}

// disturb gives a call the faults that wait for its route.
func (r *Run) disturb(c *call, release func()) response {
	if r.HasCrashed() || r.Screens && r.IsOverdue() {
		r.end()
		return response{status: history.NoResponse}
	}
	likely, possible := r.variantsOf(c)
	if try := r.nextTry(c.route, likely); try != nil {
		t := &trial{Run: r, call: c, likely: likely, possible: possible}
		got := t.run(try)
		isDone := !slices.ContainsFunc(r.Tries, func(t *Try) bool { return !t.isOver() })
		if r.HasCrashed() || len(r.results) > 0 && r.results[len(r.results)-1].IsProven || try.IsRace && isDone {
			r.end()
		}
		return got
	}
	began := time.Now()
	got, hasTurn := r.pass(c, release)
	if !hasTurn {
		return got
	}
	if len(r.results) > 0 && got.isServerError() && !hasStatus(possible, got.status) { // a pool may still have a broken connection
		got.discard()
		got = r.retry(c)
	}
	r.awaitUsualWork(began, each.Filter(likely, func(v *variant) bool { return v.status() == got.status }))
	return got
}

// variantsOf returns those that a call would probably have had without a fault, and those that it could have had.
func (r *Run) variantsOf(c *call) (likely, possible []*variant) {
	all := r.Known.variants[c.route]
	if c.isRead {
		return all, all
	}
	skipped := slices.IndexFunc(r.Known.order[r.next:], func(v []*variant) bool { return routeOf(v[0]) == c.route })
	r.isAstray = r.isAstray || skipped != 0
	if skipped < 0 {
		return all, all
	}
	r.next += skipped + 1
	likely = r.Known.order[r.next-1]
	if r.isAstray {
		return likely, all
	}
	return likely, likely
}

func hasStatus(variants []*variant, status int) bool {
	return slices.ContainsFunc(variants, func(v *variant) bool { return v.status() == status })
}

// sent is a request that the proxy has seen.
type sent struct {
	request
	proxy.Logged
}

// isDelivered reports whether its server has got it.
func (s sent) isDelivered() bool {
	switch s.Outcome {
	case "", proxy.RequestHeld, proxy.RequestRaced, proxy.ResponseLost, proxy.ResponseHalved, proxy.ResponseHeld, proxy.ResponseSilent, proxy.ResponseFailed:
		return true
	default:
		return false
	}
}

// requestsSince leaves out those of the background, and those between replicas.
func (r *Run) requestsSince(since time.Time) (all []sent) {
	if r.Proxy == nil {
		return nil
	}
	background := r.recorder.Background
	if r.Known != nil {
		background = r.Known.background
	}
	for _, l := range proxy.WithoutHandshakes(r.Proxy.LogSince(since)) {
		from := r.Roles.Of(l.From)
		to := r.Roles.Of(l.To)
		q := request{From: from.Name, To: to.Name, Name: l.Name, IsRead: l.IsRead, IsExternal: to.External, IsSQL: slices.Contains(r.SQLNodes, l.To)}
		if !from.CanReplace(to) && !slices.Contains(background, q) {
			all = append(all, sent{q, l})
		}
	}
	return all
}

func (r *Run) deliveredSince(since time.Time) []request {
	return each.Map(each.Filter(r.requestsSince(since), sent.isDelivered), func(s sent) request { return s.request })
}
