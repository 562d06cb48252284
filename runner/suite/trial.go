package suite

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"chaosctl/cluster/sqlstate"
	"chaosctl/faults/proxy"
	"chaosctl/internal/network/protocol"
	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/effects"
)

const (
	// maxMisses is the number of calls at which a fault waits for its request.
	maxMisses = 3
	// maxHits is the number of calls that a fault hits in its own run, if only a test can judge its effect.
	maxHits = 3
	// chainTime bounds the time for the faults that share a call, because its client has a timeout.
	chainTime = 700 * time.Millisecond
	// maxRetries allows for the connections that a fault has broken, which a pool finds one at a time.
	maxRetries = 4
	// longestLease outlasts the time after which common queues give the job of a silent worker to another one.
	longestLease = 70 * time.Second
)

// Try is a fault that waits for a call.
type Try struct {
	Position int    // in the schedule
	Window   string // its ID
	Route    string
	Request  string   // a pattern
	Ends     []string // roles, each of which is its caller or its server
	IsRace   bool

	misses int
	hits   int
	hasHit bool // and needs no further call
}

func (t *Try) isOver() bool { return t.hasHit || t.misses >= maxMisses }

// aim returns the request of a variant that a try would hit.
func (t *Try) aim(v *variant) (_ request, isFound bool) {
	isIt := func(q request) bool {
		return len(each.Without(t.Ends, []string{q.From, q.To})) == 0 && protocol.Matches(t.Request, q.Name)
	}
	for _, c := range v.calls {
		if i := slices.IndexFunc(c.Requests, isIt); i >= 0 {
			return c.Requests[i], true
		}
	}
	return request{}, false
}

// awaitsSuccess reports whether a try should leave out a call that gets an error anyway. A declined order puts its stock back, and so
// shows less than one that succeeds.
func (r *Run) awaitsSuccess(t *Try, v *variant) bool {
	return v.isError() && slices.ContainsFunc(r.Known.variants[t.Route], func(other *variant) bool {
		_, isFound := t.aim(other)
		return isFound && !other.isError()
	})
}

// nextTry prefers the faults that leave no trace, because the same call can then take another one.
func (r *Run) nextTry(route string, variants []*variant) (next *Try) {
	for _, t := range r.Tries {
		if t.Route != route || t.isOver() || r.IsControl && !t.IsRace {
			continue
		}
		for _, v := range variants {
			q, isFound := t.aim(v)
			switch {
			case r.awaitsSuccess(t, v):
			case t.IsRace && v.raceHold() != nil, !t.IsRace && isFound && v.precedesWrites(q):
				return t
			case !t.IsRace && isFound && next == nil:
				next = t
			}
		}
	}
	return next
}

// trial is a call that gets faults.
type trial struct {
	*Run

	call             *call
	likely, possible []*variant // as in variantsOf

	before      *sqlstate.Sample
	began       time.Time // of the attempt with the last fault
	retried     time.Time // zero unless the gate has repeated that attempt
	transcripts []proxy.Transcript
}

func (t *trial) changes() effects.Changes {
	return effects.ChangesBetween(t.before, t.Read(t.ctx)).Without(t.Known.restless)
}

func (t *trial) send() response { return t.sendPatiently(t.call) }

// sendPatiently gives an attempt the recovery limit on top of its usual time.
func (r *Run) sendPatiently(c *call) response {
	usual := longestTurn
	for _, v := range r.Known.variants[c.route] {
		usual = max(usual, v.calls[0].Latency)
	}
	limited, cancel := context.WithTimeout(r.ctx, r.Patience+usual)
	defer cancel()
	return c.send(limited)
}

// retry repeats a call until it gets no server error.
func (r *Run) retry(c *call) (got response) {
	for i := range maxRetries {
		got.discard()
		began := time.Now()
		got = r.sendPatiently(c)
		if !got.isServerError() || time.Since(began) > r.Patience || r.HasCrashed() || !wait.Sleep(r.ctx, briefQuiet<<i) {
			break
		}
	}
	return got
}

// run injects a fault, and returns the response for the client. While a screening run gets errors that leave no trace, it repeats the
// call with the next fault. Only the last one then needs a retry.
func (t *trial) run(try *Try) response {
	t.before = t.Read(t.ctx)
	if try.IsRace {
		return t.race(try)
	}
	for first := time.Now(); ; {
		variants := each.Filter(t.possible, func(v *variant) bool { _, isFound := try.aim(v); return isFound })
		t.began = time.Now()
		heal, err := t.Inject(t.ctx, try)
		if err != nil {
			try.misses = maxMisses
			return t.send()
		}
		a := attempts{first: t.send()}
		t.call.wasTooSlow = t.call.client.hasClosed()
		a.last = a.first
		a.isRetried = a.first.isError() && slices.ContainsFunc(variants, func(v *variant) bool { return v.status() != a.first.status })
		if a.isRetried {
			t.settle(t.began, briefQuiet)
		} else {
			t.awaitUsualWork(t.began, variants)
		}
		if try.hasHit = heal(); !try.hasHit {
			return t.afterMiss(try, a.first)
		}
		if a.isRetried {
			a.stored, a.delivered = t.awaitFirst(variants)
			a.first.discard()
			next := t.nextTry(t.call.route, t.likely)
			if t.Screens && next != nil && a.leftNoTrace() && time.Since(first) < chainTime && !t.HasCrashed() {
				t.add(try, a, verdict{result: cleanUnless(slices.ContainsFunc(a.delivered, request.isInsert))})
				try = next
				continue
			}
			t.retried = time.Now()
			a.last = t.retry(t.call)
		}
		return t.conclude(try, a, variants)
	}
}

func (t *trial) afterMiss(try *Try, got response) response {
	if got.isServerError() && !hasStatus(t.possible, got.status) { // an earlier fault has kept it from the request
		got.discard()
		return t.retry(t.call)
	}
	try.misses++
	return got
}

// awaitFirst returns what a failed attempt has done, once the workers have had their usual time for that.
func (t *trial) awaitFirst(variants []*variant) (effects.Changes, []request) {
	a := attempts{stored: t.changes(), delivered: t.deliveredSince(t.began)}
	if lag := lagOf(variants); lag > 0 && !a.leftNoTrace() {
		t.settle(t.began, quietAfter(lag, t.Known.hasPolls))
		return t.changes(), t.deliveredSince(t.began)
	}
	return a.stored, a.delivered
}

// conclude waits for the work of the call, and for repairs. A retry that has failed gets another chance after that wait, because the
// first attempt may have held a lock with a lease.
func (t *trial) conclude(try *Try, a attempts, variants []*variant) response {
	var v verdict
	judge := func() {
		v = a.judge(variants, t.changes(), t.deliveredSince(t.began))
		if duplicate := t.duplicate(variants); duplicate != "" && !v.result.IsBad() {
			v = verdict{result: history.CallDuplicated, difference: duplicate}
		}
	}
	limit := t.patienceFor(variants)
	began := time.Now()
	t.await(limit, func() bool {
		judge()
		awaitsWork := v.awaitsWork && time.Since(began) < max(limit/2, timerTime) // the client must still be there to miss that work
		return !v.result.IsBad() && !awaitsWork || t.IsOverdue()
	})
	if v.result.IsBad() && !t.Screens && a.isRetried && a.last.isError() {
		a.last.discard()
		a.last = t.retry(t.call)
		t.awaitUsualWork(t.began, variants)
		t.isVoid.Store(true)
	}
	t.settle(t.began, briefQuiet)
	judge()
	v.isProven = v.result.IsBad() && !t.Screens && time.Since(began) >= limit
	if !v.result.IsBad() && time.Since(began) > t.Patience {
		t.isVoid.Store(true)
	}
	t.add(try, a, v)
	return a.last
}

// patienceFor returns the time for repairs. A worker whose connection to its queue has broken may keep a job until its lease ends.
func (t *trial) patienceFor(variants []*variant) time.Duration {
	lag := lagOf(variants)
	isAtQueue := slices.ContainsFunc(t.requestsSince(t.began), func(s sent) bool {
		to := t.Roles.Of(s.Link.To)
		return s.Outcome != "" && !t.Roles.Of(s.Link.From).Serves && !s.IsSQL && !to.External && !to.Serves
	})
	switch {
	case t.Screens && lag == 0:
		return 0
	case t.Screens:
		return lag + timerTime
	case isAtQueue:
		return t.Patience + longestLease
	}
	return t.Patience + 2*lag
}

func (t *trial) add(try *Try, a attempts, v verdict) {
	result := history.CallTry{
		Window: try.Window, Route: try.Route, Status: a.first.status, Result: v.result, Difference: strings.TrimSpace(v.difference),
		AtProvider: v.atProvider, IsProven: v.isProven,
	}
	if a.isRetried {
		result.Retry = a.last.status
	}
	t.results = append(slices.DeleteFunc(t.results, func(earlier history.CallTry) bool { return earlier.Window == try.Window }), result)
	try.hits++
	if v.atProvider && !v.result.IsBad() && !t.Screens && try.hits < maxHits { // the test of this call may not look at that provider
		try.hasHit = false
	}
	if v.effect.Kind() != "" && (v.isProven || len(v.effect.Damage) == 0 && !t.Screens) {
		v.effect.Window = try.Window
		t.effects = append(t.effects, v.effect)
	}
	if v.isDoubled {
		t.notes = each.AppendNew(t.notes, fmt.Sprintf("%s stores its rows again if it is repeated after an error: it needs a key for idempotency", try.Route))
	}
	for _, s := range t.requestsSince(t.began) {
		if !s.isDelivered() && s.IsSQL && a.first.isError() && !a.first.isServerError() && a.last.status != a.first.status {
			t.notes = each.AppendNew(t.notes, fmt.Sprintf("a failure of %v gets status %d, as if the client had made a mistake", s.request, a.first.status))
		}
	}
}
