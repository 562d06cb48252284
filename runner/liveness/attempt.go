package liveness

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/input/message"
	"chaosctl/internal/network/throttle"
	"chaosctl/runner/load"
)

// outcome is the meaning of an attempt for the check.
type outcome uint8

const (
	failed     outcome = iota
	refused            // by a node that was reached
	throttled          // with status 429
	redirected         // another node leads
	declined           // by an application, which is a response
	skipped
	served
)

// result is an attempt that has ended.
type result struct {
	outcome      outcome
	node         int
	began, ended time.Duration
	retryAfter   time.Duration
	problem      string
	code         int
	isListed     bool // as in load.Attempt
}

// isFinal reports whether the step needs no further attempt.
func (r result) isFinal() bool {
	return r.outcome == served || r.outcome == skipped || r.outcome == declined
}

func attempt(ctx context.Context, c *Config, step load.Step, node int) result {
	r := result{node: node, began: c.Elapsed()}
	ctx, throttling := throttle.Watch(ctx)
	a := step.Try(ctx, node)
	r.ended = c.Elapsed()
	r.problem = describe(a.WriteResult)
	r.code = a.Code
	r.isListed = a.IsListed
	retryAfter, isThrottled := throttling()
	switch {
	case a.IsSkipped:
		r.outcome = skipped
	case a.Outcome == cluster.Acknowledged:
		r.outcome = served
	case isThrottled || a.Code == http.StatusTooManyRequests:
		r.outcome = throttled
		r.retryAfter = retryAfter
	case a.Code == http.StatusRequestTimeout:
		r.outcome = failed
	case a.NotLeader:
		r.outcome = redirected
	case a.IsDeclined && (step.IsRead || !isReplica(c, node)): // a replica declines every change
		r.outcome = declined
	case step.MayMiss && (a.NotFound || a.Mismatch):
		r.outcome = served
	case a.Outcome == cluster.Refused && a.Code != 0:
		r.outcome = refused
	case a.Code >= http.StatusOK && a.Code < http.StatusMultipleChoices && !a.QuorumNotMet: // it says no in the body
		r.outcome = refused
	}
	return r
}

func describe(r cluster.WriteResult) string {
	switch {
	case r.Outcome == cluster.Acknowledged:
		return ""
	case r.Err != nil:
		return r.Err.Error()
	case r.Code <= 0:
		return cmp.Or(r.Body, "no acknowledgement")
	case r.Body == "":
		return fmt.Sprintf("status %d", r.Code)
	}
	return fmt.Sprintf("status %d: %s", r.Code, r.Body)
}

// wordsOf returns the part of a problem that tells refusals apart, such as "sold out" for {"error": "sold out", "item": 7}.
func wordsOf(problem string) string {
	text, _ := message.OfResponse(problem)
	return message.Normalize(cmp.Or(text, problem))
}

// FromError returns the result of a request that has only an error to show.
func FromError(err error) load.Attempt {
	if err != nil {
		return load.Attempt{WriteResult: cluster.WriteResult{Err: err, NotLeader: errors.Is(err, cluster.ErrNotLeader)}}
	}
	return load.Attempt{WriteResult: cluster.WriteResult{Outcome: cluster.Acknowledged}}
}
