package race

import (
	"context"
	"errors"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/effects"
	"chaosctl/runner/load"
)

// leastPatience is added to the time after which the second step counts as blocked.
const leastPatience = 100 * time.Millisecond

// errDeclined ends a run in which an operation has not reached its step.
var errDeclined = errors.New("an earlier step of the operation was not acknowledged")

// side is an operation that waits before one of its steps, and again after it.
type side struct {
	history.Racer

	request   string
	operation history.Operation

	start                          chan bool // whether to send the step
	ready, responded, resume, done chan struct{}
}

// begin starts an operation, and returns once that waits before its step or has ended.
func (r *Round) begin(ctx context.Context, step history.OperationStep, cue *load.Cue) *side {
	s := &side{start: make(chan bool, 1)}
	s.ready = make(chan struct{})
	s.responded = make(chan struct{})
	s.resume = make(chan struct{})
	s.done = make(chan struct{})
	cue.Step = step.Number - 1
	cue.Shared = r.Shared
	cue.Grace = r.patience() + r.latency // a blocked second step waits for the hold, and then for the first step
	cue.Before = func() bool {
		if wait.IsClosed(s.resume) { // it is a retry after the run
			return true
		}
		close(s.ready)
		return <-s.start
	}
	cue.After = func(result cluster.WriteResult, request string) {
		if wait.IsClosed(s.resume) {
			return
		}
		s.IsAcknowledged = result.Outcome == cluster.Acknowledged
		s.Code = result.Code
		s.Ended = r.Elapsed()
		s.request = request
		close(s.responded)
		<-s.resume
	}
	go func() {
		defer close(s.done)
		s.operation = r.Send(ctx, step.Operation, cue)
	}()
	select {
	case <-s.ready:
	case <-s.done:
	}
	return s
}

func (s *side) send(now time.Duration) {
	s.Began = now
	s.start <- true
}

// finish lets the operation send its later steps, and waits for its end.
func (s *side) finish() {
	if s.Began == 0 {
		s.start <- false
	}
	close(s.resume)
	<-s.done
	s.Key = s.operation.Key
	s.Index = s.operation.Index
}

// run takes both operations up to their steps, and calls a function that sends those. It reads the database before and after that.
func (r *Round) run(ctx context.Context, order string, send func(first, second *side)) (effects.PairRun, error) {
	cue := &load.Cue{}
	first := r.begin(ctx, r.First, cue)
	if !wait.IsClosed(first.ready) {
		first.finish()
		return effects.PairRun{}, errDeclined
	}
	second := r.begin(ctx, r.Second, &load.Cue{First: cue, IsOtherClient: r.IsOtherClient})
	finish := sync.OnceFunc(func() {
		first.finish()
		second.finish()
	})
	defer finish()
	if !wait.IsClosed(second.ready) {
		return effects.PairRun{}, errDeclined
	}
	run := effects.PairRun{Order: order, Before: r.Database.Settle(ctx)}
	send(first, second)
	run.After = r.Database.Settle(ctx)
	finish()
	run.Racers = [2]history.Racer{first.Racer, second.Racer}
	run.Operations = [2]history.Operation{first.operation, second.operation}
	run.IsSameRequest = first.request == second.request
	r.replaceBlockedLoser(ctx, run)
	return run, context.Cause(ctx)
}

// replaceBlockedLoser keeps a race from getting the blame for a consequence that a serial order has too.
//
// Suppose that two customers put the last item into their baskets, and one buys it. The other is rightly refused, and stays so until they
// empty their basket, which the description never does. So each run of that pair needs a new customer in their place.
func (r *Round) replaceBlockedLoser(ctx context.Context, run effects.PairRun) {
	hasSerialLoser := run.Order != "" && r.IsOtherClient && run.Racers[0].IsAcknowledged != run.Racers[1].IsAcknowledged
	switch {
	case r.blocksLoser:
		r.WarmUp(ctx, true)
	case hasSerialLoser && !r.hasAskedLoser:
		r.hasAskedLoser = true
		r.blocksLoser = r.WarmUp(ctx, true)
	}
}

// The serial orders. A is the first step of the pair, and B the second.
const (
	firstBefore  = "AB"
	secondBefore = "BA"
	onlyFirst    = "A"
	onlySecond   = "B"
)

// runSerial sends the steps one after the other, and learns from that.
func (r *Round) runSerial(ctx context.Context, order string) error {
	var trace []Request
	run, err := r.run(ctx, order, func(first, second *side) {
		for i, letter := range order {
			s := first
			if letter == 'B' {
				s = second
			}
			s.send(r.Elapsed())
			<-s.responded
			r.latency = max(r.latency, s.Ended-s.Began)
			if i == 0 && s.IsAcknowledged {
				trace = r.RequestsSince(s.Began)
			}
		}
	})
	if err != nil {
		return err
	}
	if trace != nil {
		r.traces[order] = append(r.traces[order], trace)
	}
	r.serial[order]++
	r.hasSerialError = r.hasSerialError || run.Racers[0].HasError() || run.Racers[1].HasError()
	r.Database.AddSerial(run)
	return nil
}

// patience returns the time after which the second step counts as blocked.
func (r *Round) patience() time.Duration { return 2*r.latency + leastPatience }

// runRace holds the first step at a request until the second has ended or is blocked. The hit is nil if the request has not come.
//
// The second step counts as blocked once it takes much longer than in a serial order. That needs no knowledge of the lock, which may be
// in a database, in Redis or in the process. A release that comes too early only gives the two steps another legal order.
func (r *Round) runRace(ctx context.Context, at Request) (_ effects.PairRun, hit *history.RequestHit, _ error) {
	race := history.Race{Pair: r.Pair, Request: at.From + " → " + at.To + ": " + at.Name}
	run, err := r.run(ctx, "", func(first, second *side) {
		held, release := r.Hold(at)
		first.send(r.Elapsed())
		select {
		case <-held:
		case <-first.responded:
		}
		race.Held = r.Elapsed()
		second.send(race.Held)
		select {
		case <-second.responded:
		case <-time.After(r.patience()):
		}
		race.Released = r.Elapsed()
		hit = release()
		<-first.responded
		<-second.responded
	})
	race.Racers = run.Racers
	run.Race = race
	return run, hit, err
}
