package describe

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"chaosctl/cluster"
	"chaosctl/describe/internal/request"
	"chaosctl/internal/input/clip"
	"chaosctl/internal/input/unreadable"
	"chaosctl/metrics/history"
)

// auditor evaluates the invariants of an application.
type auditor struct {
	*session

	lists *pager
}

// Invariants implements cycle.Auditor.
func (a auditor) Invariants() (all []history.Invariant) {
	for _, name := range slices.Sorted(maps.Keys(a.requests.invariants)) {
		i := a.requests.invariants[name]
		all = append(all, history.Invariant{Name: name, Condition: i.Condition(), Eventually: i.isEventual, Each: i.each, At: i.Spec().At})
	}
	return all
}

// Evaluate implements cycle.Auditor.
func (a auditor) Evaluate(ctx context.Context, n cluster.NodeConfig, name string) history.Evaluation {
	return a.EvaluateSince(ctx, n, name, time.Time{})
}

// EvaluateSince is Evaluate, but an invariant with each reads back only the operations that began since a time, until one fails.
func (a auditor) EvaluateSince(ctx context.Context, n cluster.NodeConfig, name string, since time.Time) history.Evaluation {
	i := a.requests.invariants[name]
	if i.each != "" {
		return a.readBack(ctx, n, i, since)
	}
	return a.evaluateLists(ctx, n, i, time.Time{})
}

// EvaluateWithOffenders is Evaluate, but a broken invariant without each also names its operations.
func (a auditor) EvaluateWithOffenders(ctx context.Context, n cluster.NodeConfig, name string) history.Evaluation {
	i := a.requests.invariants[name]
	if i.each != "" {
		return a.Evaluate(ctx, n, name)
	}
	call := a.callWithLists(n, time.Time{})
	e, got := a.evaluateCall(ctx, i, call)
	if !e.IsBroken() || !request.IsFailure(got.Rejection) {
		return e
	}
	if keys := i.Offenders(ctx, got, call); len(keys) > 0 {
		e.Offenders = &history.Missing{Count: len(keys), Keys: keys[:min(len(keys), maxMissingKeys)]}
	}
	return e
}

// EvaluateWithout is EvaluateSince, but the lists also have the operations that began before the time in $unknown instead of $acked.
func (a auditor) EvaluateWithout(ctx context.Context, n cluster.NodeConfig, name string, before time.Time) history.Evaluation {
	i := a.requests.invariants[name]
	if i.each != "" {
		return a.readBack(ctx, n, i, before)
	}
	return a.evaluateLists(ctx, n, i, before)
}

// EvaluateBetween is EvaluateWithout, but an invariant with each also leaves out the operations that began after a time.
func (a auditor) EvaluateBetween(ctx context.Context, n cluster.NodeConfig, name string, since, until time.Time) history.Evaluation {
	i := a.requests.invariants[name]
	if i.each != "" {
		return a.readBackBetween(ctx, n, i, since, until)
	}
	return a.evaluateLists(ctx, n, i, since)
}

// evaluateLists evaluates an invariant without each. The operations that began before a time do not count as acknowledged.
func (a auditor) evaluateLists(ctx context.Context, n cluster.NodeConfig, i invariantRequest, since time.Time) history.Evaluation {
	e, _ := a.evaluateCall(ctx, i, a.callWithLists(n, since))
	return e
}

// callWithLists returns the call for a request that is sent now.
func (a auditor) callWithLists(n cluster.NodeConfig, since time.Time) request.Call {
	asked := a.ledger.now()
	return request.Call{
		Variables: a.variables(n),
		Lists:     func(condition string) (map[string]string, error) { return a.ledger.lists(condition, asked, since) },
	}
}

func (a auditor) evaluateCall(ctx context.Context, i invariantRequest, call request.Call) (history.Evaluation, request.Response) {
	got, size := a.fetch(ctx, sender{session: a.session, client: a.state.pool().Reader}, i.Request, call)
	e := a.evaluationOf(ctx, i, got, i.Condition() == "")
	e.Pages = size.pages
	e.Items = size.items
	return e, got
}

// listSize is zero unless a list was read to its end.
type listSize struct{ pages, items int }

// fetch returns the judged response to an invariant's request. That of a list has the items of all pages.
func (a auditor) fetch(ctx context.Context, from sender, r *request.Request, c request.Call) (request.Response, listSize) {
	if !r.JoinsItems() {
		return from.do(ctx, r, c), listSize{}
	}
	var first, last request.Response
	items := []any{}
	send := func(ctx context.Context, r *request.Request, c request.Call) request.Response {
		last = from.do(ctx, r, c)
		return last
	}
	take := func(got request.Response, page int) (int, error) {
		if !got.IsOK() {
			return 0, got.Err()
		}
		if page == 1 {
			first = got
		}
		found, err := got.Items(ctx, page == 1)
		items = append(items, found...)
		return len(found), err
	}
	pages, err := a.lists.walk(ctx, listing{request: r, send: send, take: take}, c.Variables)
	switch {
	case err == nil:
		return r.JudgeItems(ctx, first, items, c), listSize{pages, len(items)}
	case last.IsOK(): // the service has responded, but its pages make no list
		last.Rejection = err
		last.Result = cluster.WriteResult{Outcome: cluster.Unknown, Code: last.Code, Err: err}
	}
	return last, listSize{}
}

// evaluationOf says what a response means for an invariant. With mustSucceed, an error status breaks it too.
func (a auditor) evaluationOf(ctx context.Context, i invariantRequest, got request.Response, mustSucceed bool) history.Evaluation {
	shown := cmp.Or(strings.TrimSpace(got.Text), strings.TrimSpace(got.Stderr), got.Result.Body)
	shown = a.redactor.LearnedText(shown[:min(len(shown), 2*maxShownResponse)]) // a secret that is cut would not be found later
	e := history.Evaluation{Holds: got.IsOK(), Detail: clip.Head(shown, maxShownResponse)}
	if e.Holds && i.Condition() == "" && mayReportDamage(got) {
		return history.Evaluation{Problem: fmt.Sprintf(unjudgedOutput, clip.Line(shown, maxShownAnswer), i.Path())}
	}
	isBroken := request.IsFailure(got.Rejection) || mustSucceed && request.IsFailure(got.Err())
	if e.Holds || isBroken {
		return e
	}
	isUndecidable := got.Rejection != nil && ctx.Err() == nil
	if isUndecidable || unreadable.Is(got.Result.Err) {
		e.Problem = got.Result.Err.Error()
		return e
	}
	return history.Evaluation{Error: failureOf(got.Result).Error()}
}

const (
	unjudgedOutput = "nothing judges its output %q: add %s.result, such as . == 0, or result: true if success is all that counts"
	maxShownAnswer = 60
)

// mayReportDamage reports whether a successful response may say that an invariant is broken. A query that finds damage still
// exits with 0, so any output of a command may say that. An HTTP service reports damage with its status, or with the body false.
func mayReportDamage(got request.Response) bool {
	text := strings.TrimSpace(got.Text)
	if got.Header != nil {
		return text == "false"
	}
	return text != "" && text != "true" && text != "null"
}

// Excuse implements cycle.Auditor.
func (a auditor) Excuse(until time.Time) { a.ledger.excuse(until) }

// EvaluateUnexcused is like EvaluateWithOffenders, but excuses no lost operation after a time. No other evaluation may run meanwhile.
func (a auditor) EvaluateUnexcused(ctx context.Context, n cluster.NodeConfig, name string, since time.Time) history.Evaluation {
	defer a.ledger.excuse(a.ledger.replaceExcuse(since))
	return a.EvaluateWithOffenders(ctx, n, name)
}

// Rewind makes the evaluations see the operations as they were at the time of a crash point.
func (a auditor) Rewind(to time.Time) { a.ledger.rewind(to) }

// Remembered implements cycle.Auditor.
func (a auditor) Remembered() int { return a.ledger.size() }

// Forget implements cycle.Auditor.
func (a auditor) Forget() { a.ledger.clear() }
