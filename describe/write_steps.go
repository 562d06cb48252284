package describe

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"chaosctl/cluster"
	"chaosctl/describe/internal/expand"
	"chaosctl/describe/internal/request"
	"chaosctl/internal/stdlib/wait"
)

// pollInterval is the time between two attempts of a step that waits for the result of a write.
const pollInterval = 20 * time.Millisecond

// writeOperation is one request, or has several steps.
type writeOperation struct {
	Operation

	steps stepList
}

// write compiles the request of a write, or its steps.
func (c *requestCompiler) write(w *writeOperation) (first *request.Request, later []*request.Request) {
	if w == nil {
		return nil, nil
	}
	if w.steps == nil {
		return c.one(request.Write, "write", &w.Operation), nil
	}
	var all []*request.Request
	for i, step := range w.steps {
		all = append(all, c.one(request.WriteStep, fmt.Sprint("write.", i+1), &step))
	}
	return all[0], all[1:]
}

func (r *requests) writeSteps() []*request.Request { return append(present(r.write), r.afterWrite...) }

// sendWrite acknowledges a write once all its steps have succeeded. After the first step, no failure shows that it had no effect.
func (s *session) sendWrite(ctx context.Context, v expand.Variables, sent func()) cluster.WriteResult {
	got := s.exchange(ctx, s.requests.write, v, sent)
	result := versioned(ctx, got)
	for _, step := range s.requests.afterWrite {
		if !got.IsOK() {
			break
		}
		v = v.WithSaved(got.Saved)
		got = s.poll(ctx, step, v)
		if !got.IsOK() {
			return cluster.WriteResult{Outcome: cluster.Unknown, Code: got.Code, Err: fmt.Errorf("%s: %w", step.Path(), failureOf(got.Result))}
		}
		earlier := result.Version
		result = versioned(ctx, got)
		result.Version = cmp.Or(result.Version, earlier)
	}
	return result
}

// poll repeats a GET until its response meets expect, within one timeout. It sends any other step once, because that may change data.
func (s *session) poll(ctx context.Context, step *request.Request, v expand.Variables) (got request.Response) {
	if !step.IsRead() {
		return s.exchange(ctx, step, v, nil)
	}
	ctx, cancel := wait.ResponseTimeout(ctx, cmp.Or(step.Timeout(), s.timeout))
	defer cancel()
	_ = cluster.Await(ctx, pollInterval, func(ctx context.Context) error { // got has the reason
		attempt := s.exchange(ctx, step, v, nil)
		wasCutOff := ctx.Err() != nil && !attempt.IsOK()
		if !wasCutOff || got.Rejection == nil { // the response before says more than a timeout
			got = attempt
		}
		return attempt.Rejection
	})
	return got
}
