package liveness

import (
	"context"
	"net/http"
	"slices"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/input/message"
	"chaosctl/metrics/history"
	"chaosctl/metrics/owed"
	"chaosctl/runner/load"
)

// minTimeout is the default quorum timeout. A faster failure is no timeout.
const minTimeout = 200 * time.Millisecond

// stepRetrier repeats one step until it is served, or has had its time. A new attempt does not wait for one that hangs.
type stepRetrier struct {
	errors message.Tally
	check  *check
	step   load.Step
	nodes  []int // to try in turn
	wait   history.LivenessWait
	// insists is set if only a refusal that the description lists ends the retries.
	insists bool

	hasProblem  bool // other than that of a node that does not lead
	hasFailed   bool // other than by a refusal
	isThrottled bool // the last failure had status 429
	isRefused   bool // the last failure was a refusal
	refusals    int
	declined    refusalTally
	retryAfter  time.Duration // the longest so far
	releaseLoad func()        // nil unless the other clients wait
}

func newStepRetrier(c *check, t task, from time.Duration, nodes []int) *stepRetrier {
	hasServed := c.evidence.hasServedAt(nodes) || c.view.Occasion == load.AfterRead
	return &stepRetrier{check: c, step: t.Step, nodes: nodes, wait: history.LivenessWait{
		Operation: t.Operation, Key: t.Key, Node: t.node, From: from, Until: from,
		Allowance: t.Allowance + c.baseline.latency(t.Step), Error: "no response", Total: !hasServed,
	}}
}

// run returns the attempt that has ended the retries, or false if there was none.
func (t *stepRetrier) run(ctx context.Context) (last result, isServed bool) {
	last, t.wait.Served = t.repeat(ctx)
	if t.releaseLoad != nil {
		t.releaseLoad()
	}
	if !t.step.IsPatient {
		t.wait.Until = t.check.config.Elapsed()
	}
	return last, t.wait.Served
}

// record adds the result of run to the evidence.
func (t *stepRetrier) record(last result) {
	if t.wait.Served {
		t.check.evidence.addResult(t.step, last)
	}
	if t.isThrottled && !t.wait.Served && t.step.HasUsers { // a control tells a quota from a slot that a fault has leaked
		t.wait.Declined = true
		t.wait.Status = http.StatusTooManyRequests
		t.wait.Words = ""
	}
	if len(t.wait.Attempts) >= owed.MinAttempts && last.outcome != skipped {
		t.check.evidence.addWait(t.wait)
	}
}

func (t *stepRetrier) repeat(ctx context.Context) (last result, isServed bool) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results := make(chan result)
	next := t.launch(ctx, results)
	for {
		select {
		case <-ctx.Done():
			return result{}, false
		case <-next:
			t.renew()
			if t.hasHadItsTime() {
				return result{}, false
			}
			next = t.launch(ctx, results)
		case r := <-results:
			if ctx.Err() != nil {
				return result{}, false
			}
			if t.isExcused(r) {
				r.outcome = skipped
			}
			if t.isEndedBy(r) {
				return r, true
			}
			t.addFailure(r)
			if r.began >= t.lastLaunch() {
				next = time.After(t.pauseAfter(r))
			}
		}
	}
}

func (t *stepRetrier) isEndedBy(r result) bool {
	isInsisting := t.insists && r.outcome == declined && !r.isListed
	return r.isFinal() && !isInsisting
}

// launch starts an attempt, and returns a channel that fires when the next one must start although this one hangs.
func (t *stepRetrier) launch(ctx context.Context, results chan<- result) <-chan time.Time {
	config := t.check.config
	node := t.nodes[len(t.wait.Attempts)%len(t.nodes)]
	t.wait.Attempts = append(t.wait.Attempts, config.Elapsed())
	t.check.requests.Go(func() {
		select {
		case results <- attempt(ctx, config, t.step, node):
		case <-ctx.Done():
		}
	})
	if t.step.IsPatient {
		return nil
	}
	return time.After(t.untilLimit(max(config.Limit/5, t.check.baseline.latency(t.step))))
}

func (t *stepRetrier) lastLaunch() time.Duration { return t.wait.Attempts[len(t.wait.Attempts)-1] }

// untilLimit shortens a pause, so that a service that recovers just in time gets an attempt.
func (t *stepRetrier) untilLimit(pause time.Duration) time.Duration {
	left := t.wait.From + t.check.config.Limit + t.step.Allowance - t.check.config.Elapsed()
	if left <= 0 {
		return pause
	}
	return min(pause, left)
}

func (t *stepRetrier) pauseAfter(r result) time.Duration {
	config := t.check.config
	switch {
	case r.outcome == throttled:
		return max(r.retryAfter, min(config.Limit/5, time.Duration(t.refusals)*config.Interval))
	case len(t.wait.Attempts)%len(t.nodes) != 0: // another node is next
		return 0
	case t.wait.Declined:
		return max(config.Interval, config.Limit/declinedPerLimit)
	case t.step.IsPatient:
		return min(config.Limit/10, time.Duration(len(t.wait.Attempts))*config.Interval)
	}
	return t.untilLimit(min(config.Limit/5, config.Interval))
}

func (t *stepRetrier) hasHadItsTime() bool {
	until := t.check.config.Elapsed()
	if t.step.IsPatient {
		until = t.wait.Until
	}
	needed := owed.MinAttempts
	patience := t.check.patience
	if t.wait.Declined {
		needed = minDeclined
		patience = t.check.config.shortPatience()
	}
	first, _ := slices.BinarySearch(t.wait.Attempts, t.wait.From)
	hasTriedEnough := len(t.wait.Attempts[first:]) >= max(needed, len(t.nodes))
	return hasTriedEnough && until-t.wait.From-t.wait.Allowance >= patience
}

// isExcused reports whether a refusal ends the retries without a result. A throttled user is left to a check that insists.
func (t *stepRetrier) isExcused(r result) bool {
	if t.wait.OfUser {
		return r.outcome == throttled && !t.insists || (r.outcome == refused || r.outcome == throttled) && r.isListed
	}
	return t.hasLostToOthers(r)
}

// hasLostToOthers reports whether a node refuses the check while it serves the workload, as a rate limit does. The check after the
// load has no such competition.
func (t *stepRetrier) hasLostToOthers(r result) bool {
	isRefusal := r.outcome == refused || r.outcome == throttled
	if !isRefusal || t.check.view.Occasion != load.DuringLoad || t.isOverdue(r.began) {
		return false
	}
	return t.hasServedOthers(r.node)
}

// hasServedOthers reports whether one of some nodes has acknowledged a change of the history during the retries.
func (t *stepRetrier) hasServedOthers(nodes ...int) bool {
	return slices.ContainsFunc(t.check.config.Clients.Ended(t.wait.Attempts[0]), func(op history.Operation) bool {
		return slices.Contains(nodes, op.Node) && op.Kind != history.Read && op.Outcome == history.OK && op.Invoked >= t.wait.From
	})
}

func (t *stepRetrier) isOverdue(at time.Duration) bool {
	return at-t.wait.From-t.wait.Allowance > t.check.config.Limit
}

func (t *stepRetrier) addFailure(r result) {
	isByDesign := r.outcome == redirected || !t.step.IsRead && isReplica(t.check.config, r.node)
	if !isByDesign || !t.hasProblem {
		t.wait.Error = r.problem
		t.errors.Add(r.problem)
		t.wait.Problem = t.errors.Commonest()
		t.wait.Slow = t.step.IsPatient && !t.wait.OfUser && r.ended-r.began >= minTimeout
		if t.wait.Node == cluster.AnyNode {
			t.wait.Error = t.check.config.Nodes[r.node].Roles.Label(r.node) + ": " + r.problem
		}
	}
	if r.outcome == declined {
		t.declined.add(&t.wait, r)
	}
	t.isThrottled = r.outcome == throttled
	t.hasProblem = t.hasProblem || !isByDesign
	t.hasFailed = t.hasFailed || !isByDesign && r.outcome == failed
	t.wait.Until = max(t.wait.Until, r.began)
	t.isRefused = t.isRefused && isByDesign
	switch {
	case r.outcome == redirected && t.wait.Node != cluster.AnyNode: // clients would look for the leader too
		t.wait.Node = cluster.AnyNode
		t.nodes = t.check.servers()
	case r.outcome == throttled, r.outcome == refused && !isByDesign && !t.wait.OfUser:
		t.yieldToLimiter(r)
	}
}

// refusalTally counts the refusals of one wait by their words.
type refusalTally struct {
	counts map[string]int
	total  int
}

// add marks a wait as declined. It gets the words of most refusals, so that a few usual ones do not excuse the others.
func (t *refusalTally) add(w *history.LivenessWait, r result) {
	if t.counts == nil {
		t.counts = map[string]int{}
	}
	t.counts[wordsOf(r.problem)]++
	t.total++
	w.Declined = true
	w.Status = r.code
	w.Words = ""
	for words, count := range t.counts {
		if 2*count > t.total {
			w.Words = words
		}
	}
}

// yieldToLimiter keeps the harness from using up the allowance that the step waits for: the other clients pause.
func (t *stepRetrier) yieldToLimiter(r result) {
	t.refusals++
	t.isRefused = true
	t.renew()
	if t.isOverdue(r.began) {
		return
	}
	if r.retryAfter > t.retryAfter {
		t.wait.Allowance += r.retryAfter - t.retryAfter
		t.retryAfter = r.retryAfter
	}
	// A cluster without a leader refuses too, and the workload must go on to expose the writes that an election loses.
	mayBeLimiter := r.outcome == throttled || t.hasServedOthers(t.check.period.owing...)
	mayHold := t.check.view.Occasion != load.DuringLoad || mayBeLimiter && t.refusals > 1
	if mayHold && t.releaseLoad == nil {
		t.releaseLoad = t.check.config.Clients.HoldAll()
		if r.outcome == throttled {
			t.wait.From = r.ended
		}
	}
}

// renew restarts the limit of a refused step with each success of the check, which may have taken its allowance.
func (t *stepRetrier) renew() {
	if !t.isRefused {
		return
	}
	for _, success := range t.check.evidence.successes() {
		if !t.isOverdue(success) {
			t.wait.From = max(t.wait.From, success)
		}
	}
}
