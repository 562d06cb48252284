package liveness

import (
	"context"
	"net/http"
	"slices"
	"sync"
	"time"

	"chaosctl/internal/input/message"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// The size of a sample without a suspicion, unless Config.IsThorough.
const (
	cleanSize    = 40 // for all operations and nodes
	minCleanSize = 12 // for each
	maxCleanTime = time.Second
	keysPerShard = 10 // such a sample misses a shard once in 22,000 times
)

const (
	// minFailures after the limit are worth a control. If that has none, the probability of chance is (1/3)^15.
	minFailures = 15
	// pauseDivisor makes the pause after a failure a part of the sample's age. About 30 failures then follow the default limit.
	pauseDivisor = 50
)

// sampleAll looks for operations that succeed, but less often than before the faults. Retries would forgive those.
func (c *check) sampleAll(ctx context.Context, tasks []task) {
	tasks = slices.DeleteFunc(slices.Clone(tasks), func(t task) bool {
		return !t.IsSampled || c.unreliable[t.Operation] || c.evidence.isWaitingFor(t.Operation)
	})
	recent := c.sinceRecovery()
	turns := map[int]chan struct{}{}
	alone := make(chan struct{}, 1)
	var samples []*sample
	var running sync.WaitGroup
	for _, t := range tasks {
		if turns[t.node] == nil {
			turns[t.node] = make(chan struct{}, 1)
		}
		s := newSample(c, t, c.config.Usual[t.Operation])
		s.addLoad(recent)
		if c.wantsSample() {
			s.doubt.owed = max(s.doubt.owed, c.cleanSize(s, tasks))
		}
		samples = append(samples, s)
		turn := turns[t.node]
		running.Go(func() { s.run(ctx, turn, alone) })
	}
	running.Wait()
	for _, s := range samples {
		if s.rate.Failed >= minFailures {
			c.evidence.addWait(s.result())
			c.unreliable[s.wait.Operation] = c.isWhole() // otherwise the model may excuse this period
		}
	}
}

// cleanSize returns the successes that a sample needs although no request has failed.
func (c *check) cleanSize(s *sample, tasks []task) float64 {
	size := max(minCleanSize, cleanSize/len(tasks))
	if c.config.Traits.Sharded {
		size = max(size, keysPerShard*len(c.config.Nodes)/len(c.baseline.debtors(s.step, c.period.owing)))
	}
	if c.config.IsThorough {
		return max(float64(size), s.doubt.full-float64(c.config.LaterChecks))
	}
	return float64(size)
}

// sample repeats an operation until its doubt is cleared, or its failures have outlasted the limit.
type sample struct {
	check *check
	step  load.Step
	nodes []int // the first one gets the next request
	usual usualResults
	doubt doubt

	isSuspect bool
	// refusals count once a success follows. Otherwise the service has run out of something, such as its stock or room in a queue.
	refusals []result
	sent     int

	wait     history.LivenessWait
	rate     history.Rate // after the limit
	errors   message.Tally
	declined []result // those of the failures in rate
}

func newSample(c *check, t task, usual usualResults) *sample {
	now := c.config.Elapsed()
	l := newLane(c, t.node)
	l.lastServer = c.evidence.lastServer(t.Operation)
	return &sample{
		check: c, step: t.Step, nodes: l.candidates(t.Step), usual: usual, doubt: newDoubt(usual.Rate),
		wait: history.LivenessWait{Operation: t.Operation, Node: t.node, From: now, Until: now, Served: true, Sample: &history.Sample{Before: usual.Rate}},
	}
}

// addLoad takes the evidence that the workload has given for free. The sample acts as the user that has failed last, because the others
// may be fine.
func (s *sample) addLoad(operations []history.Operation) {
	for _, op := range operations {
		switch {
		case !isAttemptOf(op, s.step) || !slices.Contains(s.nodes, op.Node):
		case op.IsServerError():
			s.doubt.addFailure(0)
			if s.step.HasUsers && !s.check.config.IsPaced && !op.Probe { // the history has the spare client for each request of a check
				s.wait.Sample.Client = &op.Process
			}
		default:
			s.doubt.addSuccess()
		}
	}
	if s.check.evidence.hasRelapse(s.step.Operation) {
		s.doubt.addFailure(0)
	}
	s.isSuspect = s.doubt.owed > 0
}

// run needs the turn of its node for each request. After the limit, no other request runs beside it, as in the control.
func (s *sample) run(ctx context.Context, turn, alone chan struct{}) {
	config := s.check.config
	counted := s.wait.From + config.Limit + config.Limit/10
	release := func() {}
	defer func() { release() }()
	for s.doubt.owed > 0 && ctx.Err() == nil && config.Elapsed() < s.quietUntil() {
		if s.rate.Failed >= minFailures && s.wait.Until-s.wait.From >= config.longPatience() {
			break
		}
		isCounted := config.Elapsed() >= counted
		if isCounted && turn != alone {
			turn = alone
			release = config.Clients.HoldAll()
		}
		turn <- struct{}{}
		r := s.send(ctx)
		<-turn
		if ctx.Err() != nil {
			break
		}
		pause := s.add(r, isCounted)
		if r.outcome == skipped || r.outcome == throttled && (!s.isSuspect || r.ended+pause > s.quietUntil()) {
			break
		}
		wait.Sleep(ctx, pause)
	}
	s.wait.Served = s.doubt.owed == 0
}

// quietUntil returns the time at which a slow sample ends, unless another request fails.
func (s *sample) quietUntil() time.Duration {
	config := s.check.config
	if s.isSuspect || config.IsThorough || config.Traits.Sharded {
		return s.wait.Until + config.Limit
	}
	return s.wait.Until + maxCleanTime
}

// send asks the next node after a request that was not served, if any node will do. The leader may have changed.
func (s *sample) send(ctx context.Context) result {
	if client := s.wait.Sample.Client; client != nil {
		ctx = load.WithClient(ctx, *client)
	}
	r := attempt(ctx, s.check.config, s.step, s.nodes[0])
	if !r.isFinal() {
		s.nodes = slices.Concat(s.nodes[1:], s.nodes[:1])
	}
	return r
}

// add returns the pause before the next request.
func (s *sample) add(r result, isCounted bool) (pause time.Duration) {
	config := s.check.config
	if r.outcome == throttled {
		return max(r.retryAfter, config.Interval)
	}
	s.sent++
	if isCounted {
		s.rate.Sent++
	}
	var failures []result
	switch {
	case r.outcome == failed:
		failures = []result{r}
	case r.outcome == served:
		failures = s.refusals
		s.refusals = nil
	case s.isUnusualRefusal(r):
		s.refusals = append(s.refusals, r)
	}
	if r.outcome != failed {
		s.doubt.addSuccess()
	}
	for _, failure := range failures {
		s.addFailure(failure, isCounted)
		pause = (r.ended - s.wait.From) / pauseDivisor
	}
	if config.IsPaced {
		return max(pause, config.Interval)
	}
	return pause
}

func (s *sample) isUnusualRefusal(r result) bool {
	isError := r.outcome == refused && r.code >= http.StatusInternalServerError && !isReplica(s.check.config, r.node)
	isDecision := r.outcome == declined && !s.usual.hasRefusal(r)
	return !r.isListed && (isError || isDecision)
}

func (s *sample) addFailure(r result, isCounted bool) {
	s.isSuspect = true
	s.doubt.addFailure(s.sent)
	s.wait.Until = r.ended
	if !isCounted {
		return
	}
	s.rate.Failed = min(s.rate.Failed+1, s.rate.Sent) // a refusal may be older than the count
	s.errors.Add(r.problem)
	s.wait.Attempts = append(s.wait.Attempts, r.began)
	s.wait.Error = r.problem
	s.wait.Slow = r.ended-r.began >= minTimeout
	if r.outcome == declined {
		s.declined = append(s.declined, r)
	}
}

// result returns the wait whose cause FindCauses decides.
func (s *sample) result() history.LivenessWait {
	w := s.wait
	w.Sample.After = s.rate
	w.Problem = s.errors.Commonest()
	if 2*len(s.declined) > s.rate.Failed {
		var tally refusalTally
		for _, r := range s.declined {
			tally.add(&w, r)
		}
	}
	return w
}

// measure sends a number of requests, on a cluster without faults.
func (s *sample) measure(ctx context.Context, requests int) {
	for s.rate.Sent < requests && ctx.Err() == nil {
		r := s.send(ctx)
		if r.outcome == skipped {
			return
		}
		if pause := s.add(r, true); r.outcome == throttled || s.check.config.IsPaced {
			wait.Sleep(ctx, pause)
		}
	}
}
