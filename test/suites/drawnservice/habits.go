package main

import (
	"context"
	"math/rand/v2"
	"net/http"
	"sync"
	"time"
)

// habit is a behavior of a correct service that resembles an outage.
type habit string

const (
	slowFirstRequests habit = "slow-first-requests"
	rateLimit         habit = "rate-limit"
	readOnlyReplica   habit = "read-only-replica"
	soldOut           habit = "sold-out"
	boundedQueue      habit = "bounded-queue"
	emptyPolls        habit = "empty-polls"
	slowStart         habit = "slow-start"
	warmUp            habit = "warm-up"
	oneStuckRequest   habit = "one-stuck-request"
	rareErrors        habit = "rare-errors"
	shortStalls       habit = "short-stalls"
	noKeepAlive       habit = "no-keep-alive"

	slowJobs             habit = "slow-jobs"              // so the backlog is never empty under load
	exitsWithoutDatabase habit = "exits-without-database" // a worker, whose description says so
)

const (
	stock            = 25 // orders per front end
	maxBacklog       = 8  // records per partition
	changesPerError  = 50
	changesPerSecond = 25
	burst            = 10
)

func habits() []habit {
	return []habit{
		slowFirstRequests, rateLimit, readOnlyReplica, soldOut, boundedQueue, emptyPolls,
		slowStart, warmUp, oneStuckRequest, rareErrors, shortStalls, noKeepAlive, slowJobs, exitsWithoutDatabase,
	}
}

func (h habit) fits(s shape) bool {
	switch h {
	case readOnlyReplica:
		return s.topology == replicated && !s.hasLeader
	case slowJobs:
		return s.jobs != ""
	case exitsWithoutDatabase:
		return s.jobs != "" && afterDatabaseLoss.fits(s)
	case soldOut:
		return s.kind == application
	case boundedQueue, emptyPolls:
		return s.kind == queue
	case slowStart, warmUp, oneStuckRequest:
		return s.fault.restartsServer()
	default:
		return true
	}
}

func (s shape) isReadOnly(node int) bool { return s.has(readOnlyReplica) && node == len(s.roles)-1 }

// shows reports whether the node has a habit whose occasion has come, and records that.
func (n *node) shows(h habit, isOccasion bool) bool {
	if !isOccasion || !n.shape.has(h) {
		return false
	}
	n.recorder.once(event{Habit: h})
	return true
}

// applyHabits may delay a client's request. It returns a response if the request must not be executed.
func (n *node) applyHabits(ctx context.Context, r request) (_ response, isFinal bool) {
	count := n.requests.add(string(r.operation))
	age := time.Since(n.started)
	if n.shows(slowFirstRequests, count == 1) {
		wait(ctx, harmlessDelay)
	} else if rest := harmlessDelay/2 - age%time.Second; n.shows(shortStalls, rest > 0) {
		wait(ctx, rest)
	}
	switch {
	case n.shows(emptyPolls, r.operation == opPoll && rand.IntN(4) == 0):
		return success("[]"), true
	case !r.operation.isChange():
		return response{}, false
	case n.shows(oneStuckRequest, n.isRestart && n.requests.add("changes") == 1):
		return noResponse.respond(ctx), true
	case n.shows(warmUp, n.isRestart && age < 2*harmlessDelay):
		return unavailable("warming up"), true
	case n.shows(rareErrors, count%changesPerError == 0):
		return serverError.respond(ctx), true
	case n.shows(rateLimit, !n.limiter.take()):
		return throttling.respond(ctx), true
	case n.shows(soldOut, r.operation == opOrder && n.requests.add("sales") > stock):
		return response{http.StatusConflict, "sold out"}, true
	}
	return response{}, false
}

type tokenBucket struct {
	mu      sync.Mutex
	tokens  float64
	updated time.Time
}

func (b *tokenBucket) take() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.tokens = min(burst, b.tokens+time.Since(b.updated).Seconds()*changesPerSecond)
	b.updated = time.Now()
	if b.tokens < 1 {
		return false
	}
	b.tokens--
	return true
}
