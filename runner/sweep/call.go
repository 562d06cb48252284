package sweep

import (
	"context"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/network/reply"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
	"chaosctl/runner/suite"
)

// mostRetries allows for the connections that a fault has broken, which a pool finds one at a time.
const mostRetries = 4

// Tests is a suite whose calls wait until they get a response.
type Tests interface {
	Begin(ctx context.Context)
	// Next waits for some time. It returns a call, or the result of tests that have ended, or neither.
	Next(limit time.Duration) (*suite.Call, *suite.Tests)
	Stop()
}

// SuiteResult is the result of sweeping a test suite on one cluster.
type SuiteResult struct {
	history.Suite
	// Recording lets the stage of the next cluster go on. It has values of the application, so it must not be stored.
	Recording []byte
	// FirstRun is the result of the first recording, if this stage has made that.
	FirstRun *suite.Tests
}

// calls is the part of a stage whose subjects are the calls of tests. It cannot send one when it likes, so it gives each call that comes
// the first plan that fits. At the end of the tests, it begins another pass, on the same data as long as that works.
type calls struct {
	*stage
	*recording
	tests Tests
	// rounds are those of a schedule.
	rounds []Round

	subjects []*subject
	plans    map[string]*plan
	pass     *pass
	passes   int // It counts those on this cluster.
	// isSpent is set if the rest needs a new cluster.
	isSpent bool

	present *call
	// recent has the runs that may still get changes, and unsettled the undisturbed ones that may become references.
	recent, unsettled []*run
	// watched is the run whose late work the stage waits for.
	watched *run
	credit  time.Duration
	strays  []stray

	found SuiteResult
}

// call is one of a test, with all its attempts.
type call struct {
	*suite.Call
	// If the script lacks the call, its subject has no recording, and its variant is empty.
	subject *subject
	variant *variant
	entry   *entry
	began   time.Duration

	isUndisturbed, isSlow, hasLostTurn bool
	// chain has the plans that have left no trace, so that the next one has followed in place of a retry.
	chain []*plan
	// response is the one for the test, once isAnswered is set.
	response                   suite.Response
	isAnswered, isAcknowledged bool
}

func (c *call) latency() time.Duration {
	if c.subject.recorded == nil {
		return 0
	}
	return c.subject.Latency
}

// callClients sends the present call whenever the stage asks for an operation.
type callClients struct {
	Service
	calls *calls
	// turn lets one of two racing attempts store its response.
	turn chan struct{}
}

// Calls is Search for the calls of tests, or Run if it gets no order. It may get the recording of an earlier stage.
func Calls(ctx context.Context, service Service, c Config, tests Tests, order *Order, rounds []Round, recorded []byte) (Result, SuiteResult, error) {
	s := &calls{tests: tests, rounds: rounds, plans: map[string]*plan{}, credit: mostCredit}
	s.stage = newStage(callClients{service, s, make(chan struct{}, 1)}, c)
	s.calls = s
	s.order = order
	s.hasRead = true
	s.ledger.hasCalls = true
	if err := s.load(recorded); err != nil {
		return Result{}, SuiteResult{}, err
	}
	result, err := s.run(ctx)
	return result, s.found, err
}

func (callClients) NewUser() int   { return 0 }
func (callClients) ExcuseUser(int) {}

func (c callClients) Send(ctx context.Context, _ int, _ string, cue *load.Cue) history.Operation {
	r := c.calls.ledger.latest
	if cue.Before != nil && !cue.Before() {
		return history.Operation{Outcome: history.Refused}
	}
	op := c.attempt(ctx, r)
	if cue.After != nil {
		result := cluster.WriteResult{Outcome: cluster.Unknown, Code: op.Code}
		if op.Outcome == history.OK {
			result.Outcome = cluster.Acknowledged
		}
		cue.After(result, "")
	}
	return op
}

// Retry goes on while it gets server errors.
func (c callClients) Retry(ctx context.Context, failed history.Operation) (op history.Operation) {
	r := c.calls.ledger.byKey[failed.Index]
	for i := range mostRetries {
		op = c.attempt(ctx, r)
		isDown, _ := c.FindExit()
		if op.Outcome == history.OK || !r.call.response.IsServerError() || isDown || op.Latency() > c.calls.Limit || !wait.Sleep(ctx, minPause<<i) {
			break
		}
	}
	return op
}

func (c callClients) attempt(ctx context.Context, r *run) history.Operation {
	own := r.call
	op := history.Operation{ID: own.Route, Index: r.index, Invoked: c.Elapsed(), Outcome: history.Unknown}
	var got suite.Response
	if own.isUndisturbed && len(r.attempts) == 0 {
		var hasTurn bool
		got, hasTurn = own.Pass(ctx)
		own.hasLostTurn = !hasTurn
	} else {
		limited, cancel := context.WithTimeout(ctx, c.calls.Limit+idleWindow+2*own.latency())
		defer cancel()
		got = own.Send(limited)
	}
	op.Returned = c.Elapsed()
	op.Code = max(0, got.Status)
	switch {
	case c.calls.isAcknowledgement(own, got.Shape):
		op.Outcome = history.OK
	case !got.IsServerError():
		op.Outcome = history.Refused
	}
	c.turn <- struct{}{}
	defer func() { <-c.turn }()
	if !own.isAcknowledged {
		own.response = got
		own.isAcknowledged = op.Outcome == history.OK
	}
	return op
}

// isAcknowledgement reports whether a response resembles the recorded one, or another success of its route. Tests repeat a read until
// they see a result, so that may get any recorded response.
func (s *calls) isAcknowledgement(c *call, got reply.Shape) bool {
	if c.subject.recorded == nil {
		return got.Class != history.NoResponse
	}
	for _, o := range s.subjects {
		if o.Name == c.Route && o.Shape == got && (o == c.subject || c.subject.IsRead || !got.HasError) {
			return true
		}
	}
	return false
}
