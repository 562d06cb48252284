package sweep

import (
	"context"
	"slices"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
	"chaosctl/runner/race"
)

const (
	// lockTime is the time without a response after which a request of the second step waits for a lock of the first.
	lockTime = 30 * time.Millisecond
	// leastPatience is added to the time after which the second step counts as blocked in any case, as by a lock in its process.
	leastPatience = 100 * time.Millisecond
)

// timing has what the serial runs of a pair have shown about its steps.
type timing struct {
	latency        time.Duration
	statuses       []int
	hasSerialError bool
}

func (t timing) patience() time.Duration { return 2*t.latency + leastPatience }

// side is an operation that waits before one of its steps, and again after it.
type side struct {
	history.Racer
	request   string
	operation history.Operation

	start                          chan bool // It says whether to send the step.
	ready, responded, resume, done chan struct{}
}

// beginSide starts an operation, and returns once that waits before its step or has ended.
func (s *stage) beginSide(ctx context.Context, p *pair, step history.OperationStep, user int, cue *load.Cue) *side {
	own := &side{
		start: make(chan bool, 1),
		ready: make(chan struct{}), responded: make(chan struct{}), resume: make(chan struct{}), done: make(chan struct{}),
	}
	cue.Step = step.Number - 1
	cue.Shared = p.Shared
	cue.Grace = p.patience() + p.latency // A blocked second step waits for the hold, and then for the first step.
	cue.Before = func() bool {
		if wait.IsClosed(own.resume) { // It is a retry after the run.
			return true
		}
		close(own.ready)
		return <-own.start
	}
	cue.After = func(result cluster.WriteResult, request string) {
		if wait.IsClosed(own.resume) {
			return
		}
		own.IsAcknowledged = result.Outcome == cluster.Acknowledged
		own.Code = result.Code
		own.Ended = s.Elapsed()
		own.request = request
		close(own.responded)
		<-own.resume
	}
	go func() {
		defer close(own.done)
		own.operation = s.Send(ctx, user, step.Operation, cue)
	}()
	select {
	case <-own.ready:
	case <-own.done:
	}
	return own
}

func (own *side) send(now time.Duration) {
	own.Began = now
	own.start <- true
}

// finish lets the operation send its later steps, and waits for its end.
func (own *side) finish() {
	if own.Began == 0 {
		own.start <- false
	}
	close(own.resume)
	<-own.done
	own.Key = own.operation.Key
	own.Index = own.operation.Index
}

func (s *stage) usersOf(p *pair) []int {
	if p.IsOtherClient {
		return []int{s.user, s.spareUser}
	}
	return []int{s.user, s.user}
}

// warmUpPair lets both users run their operations once.
func (s *stage) warmUpPair(ctx context.Context, p *pair) bool {
	if !s.warmUpRacer(ctx, s.subjectOf(p.First.Operation)) {
		return false
	}
	if p.IsOtherClient {
		s.user, s.spareUser = s.spareUser, s.user
		defer func() { s.user, s.spareUser = s.spareUser, s.user }()
	}
	return s.warmUpRacer(ctx, s.subjectOf(p.Second.Operation)) && s.goesOn(ctx)
}

// warmUpRacer replaces a user whom an earlier run of the pair has blocked: of two customers with the last item in their baskets, one is
// rightly refused for good.
func (s *stage) warmUpRacer(ctx context.Context, o *subject) bool {
	if s.hasRun(o) {
		return true
	}
	s.prepare(ctx, o)
	r := s.send(ctx, o, nil)
	s.awaitAnonymousWork(ctx, o, r, false)
	if r.isAcknowledged() {
		return true
	}
	s.ExcuseUser(s.user)
	s.user = s.NewUser()
	return s.awaitService(ctx, o)
}

// coolUsers makes the next operation of each user a first run, which takes up what a step has left.
func (s *stage) coolUsers(p *pair) {
	for _, user := range s.usersOf(p) {
		delete(s.isWarm, warmth{user, p.First.Operation})
		delete(s.isWarm, warmth{user, p.Second.Operation})
	}
}

// runPair takes both operations up to their steps, and calls a function that sends those. It returns nil if an earlier step was declined.
func (s *stage) runPair(ctx context.Context, p *pair, send func(first, second *side)) (r *run, isSameRequest bool) {
	one, other := s.subjectOf(p.First.Operation), s.subjectOf(p.Second.Operation)
	s.prepare(ctx, one)
	r = s.newRun(ctx, one, other)
	cue := s.cueOf(r, one)
	sides := []*side{s.beginSide(ctx, p, p.First, s.user, cue)}
	if wait.IsClosed(sides[0].ready) {
		second := s.cueOf(r, one)
		second.First = cue
		second.IsOtherClient = p.IsOtherClient
		sides = append(sides, s.beginSide(ctx, p, p.Second, s.spareUser, second))
	}
	isReady := len(sides) == 2 && wait.IsClosed(sides[1].ready)
	if isReady {
		send(sides[0], sides[1])
	}
	for i, own := range sides {
		own.finish()
		r.racers[i] = own.Racer
		r.attempts = append(r.attempts, own.operation)
	}
	r.ended = s.Elapsed()
	s.collect(ctx, r)
	if one.anonymous+other.anonymous > 0 {
		s.idle(ctx, min(idleWindow, 2*max(one.workTime(), other.workTime())), nil)
	}
	hasFailed := slices.ContainsFunc(r.attempts, func(op history.Operation) bool { return op.Outcome != history.OK })
	if p.IsOtherClient && hasFailed || !isReady || sides[0].Began == 0 || sides[1].Began == 0 {
		s.coolUsers(p)
	}
	if !isReady {
		return nil, false
	}
	return r, sides[0].request == sides[1].request
}

// runSerial sends the steps one after the other, and learns their requests and their times.
func (s *stage) runSerial(ctx context.Context, p *pair, order string) *run {
	if !s.warmUpPair(ctx, p) {
		return nil
	}
	r, _ := s.runPair(ctx, p, func(first, second *side) {
		for i, letter := range order {
			own := first
			if letter == 'B' {
				own = second
			}
			own.send(s.Elapsed())
			<-own.responded
			p.latency = max(p.latency, own.Ended-own.Began)
			p.statuses = each.AppendNew(p.statuses, own.Code)
			p.hasSerialError = p.hasSerialError || own.HasError()
			if i == 0 && own.IsAcknowledged {
				trace := each.Filter(s.RequestsSince(own.Began), canBeHeld)
				p.traces[order] = append(p.traces[order], each.Map(trace, func(q Request) race.Request { return q.Request }))
			}
		}
	})
	return r
}

// canBeHeld is false for a COMMIT of SQLite, which has the only write lock.
func canBeHeld(q Request) bool {
	return !q.IsOfWorker && !q.IsHandshake && (!q.isOfSQLite() || q.IsInTransaction)
}

// runRace holds the first step at a request until the second has ended or is blocked. It returns nil if the request has not come.
// A release that comes too early only gives the two steps another legal order.
func (s *stage) runRace(ctx context.Context, p *pair, at race.Request, window RaceWindow) (_ *try, hit *history.RequestHit) {
	evidence := history.Race{Pair: p.Pair, Request: at.From + " → " + at.To + ": " + at.Name}
	r, isSameRequest := s.runPair(ctx, p, func(first, second *side) {
		held, release := window.Hold(at)
		first.send(s.Elapsed())
		isLockstep := at.Nth == 0
		if isLockstep {
			second.send(s.Elapsed())
		}
		select {
		case <-held:
		case <-first.responded:
		}
		evidence.Held = s.Elapsed()
		if !isLockstep {
			second.send(evidence.Held)
		}
		waitsForLock := func(q Request) bool { return q.IsOpen && !q.IsOfWorker && s.Elapsed()-q.Sent > lockTime }
		for !wait.Within(second.responded, lockTime/2) {
			if s.Elapsed()-evidence.Held > p.patience() || slices.ContainsFunc(s.RequestsSince(evidence.Held), waitsForLock) {
				break
			}
		}
		isAnswered := func(q Request) bool { return !q.IsOpen && canBeHeld(q) && !q.isOfSQLite() }
		p.sharesThread = p.sharesThread || !wait.IsClosed(second.responded) && !slices.ContainsFunc(s.RequestsSince(evidence.Held), isAnswered)
		evidence.Released = s.Elapsed()
		hit = release()
		<-first.responded
		<-second.responded
	})
	if r == nil || hit == nil {
		return nil, nil
	}
	evidence.Racers = r.racers
	lacksBusyTimeout := at.To == history.SQLite && !r.racers[0].IsAcknowledged
	p.sharesThread = p.sharesThread || lacksBusyTimeout
	sawError := !r.racers[0].IsAcknowledged || !r.racers[1].IsAcknowledged
	return &try{run: r, user: s.user, race: &evidence, sawError: sawError, isSameRequest: isSameRequest}, hit
}
