package operations

import (
	"context"
	"net/http"
	"sync"
	"sync/atomic"

	"chaosctl/cluster"
	"chaosctl/runner/load"
	"chaosctl/runner/load/application"
)

const (
	// maxDeclined bounds the tries for the first acknowledgement of a check. Random values may be declined most of the time.
	maxDeclined = 30
	// firstTrial is beyond the index of any operation of the history, so that the random values differ.
	firstTrial = 1 << 30
)

// checker tries the operations in one liveness check.
type checker struct {
	workload        *workload
	check           load.Check
	trials          atomic.Int64 // before the load
	declined        atomic.Int64
	hasAcknowledged atomic.Bool
	newSessions     sync.Map // the clients that have had one
}

func newChecklist(w *workload, check load.Check) load.Checklist {
	c := &checker{workload: w, check: check}
	var changes, reads []load.Step
	for _, o := range w.all {
		step := load.Step{Operation: o.Name, IsRead: o.IsRead, IsRequired: true, IsSampled: true, IsIndependent: true, HasUsers: true}
		step.Try = func(ctx context.Context, node int) load.Attempt { return c.try(ctx, o, node) }
		step.Prepare = func(ctx context.Context, node int) { c.send(ctx, w.changes, node, false) }
		switch {
		case o.Weight == 0:
		case o.IsRead:
			reads = append(reads, step)
		default:
			changes = append(changes, step)
		}
	}
	return load.Checklist{Steps: append(changes, reads...)}
}

func (c *checker) try(ctx context.Context, o application.Operation, node int) load.Attempt {
	for {
		a := c.send(ctx, []application.Operation{o}, node, false)
		if c.mayNeedLogin(ctx, a.WriteResult) {
			if again := c.send(ctx, []application.Operation{o}, node, true); again.Outcome == cluster.Acknowledged {
				a = again
			}
		}
		if a.Outcome == cluster.Acknowledged {
			c.hasAcknowledged.Store(true)
		}
		a.IsDeclined = isDecision(a.WriteResult)
		_, isOfUser := load.ClientOf(ctx)
		if !a.IsDeclined || isOfUser || c.hasAcknowledged.Load() || c.declined.Add(1) > maxDeclined {
			return a
		}
	}
}

// mayNeedLogin reports, once for each user, whether an unexpected response may only ask for a login. Some services send their form
// with status 200. The adapter knows the usual ways to ask.
func (c *checker) mayNeedLogin(ctx context.Context, r cluster.WriteResult) bool {
	client, isOfUser := load.ClientOf(ctx)
	isUnexpected := r.Outcome == cluster.Unknown && r.Code >= http.StatusOK && r.Code < http.StatusBadRequest
	if !isOfUser || !isUnexpected || c.check.Occasion == load.BeforeLoad {
		return false
	}
	_, hasHadOne := c.newSessions.LoadOrStore(client, true)
	return !hasHadOne
}

// send sends one of some operations, as the client of the context if it has one.
func (c *checker) send(ctx context.Context, from []application.Operation, node int, hasNewSession bool) load.Attempt {
	w := c.workload
	if c.check.Occasion == load.BeforeLoad {
		call := w.draw(from, c.check.Namespace, firstTrial+int(c.trials.Add(1))).Call
		result := w.perform(ctx, w.nodes[node], call, func() {})
		return load.Attempt{WriteResult: result.WriteResult, IsListed: result.IsListed}
	}
	return c.check.Do(ctx, node, func(call load.Call) (load.Request, bool) {
		a := w.draw(from, w.namespace, call.Index)
		a.HasNewSession = hasNewSession
		r := w.request(a)
		if client, isOfUser := load.ClientOf(ctx); isOfUser {
			send := r.Send
			r.Send = func(ctx context.Context, n cluster.NodeConfig, sent func()) load.Result {
				return send(load.WithClient(ctx, client), n, sent)
			}
		}
		return r, true
	})
}

// isDecision reports whether the application has refused an operation for a reason of its own.
func isDecision(r cluster.WriteResult) bool {
	isRefusal := r.Outcome == cluster.Refused || r.Mismatch
	return isRefusal && !r.NotLeader && r.Code != 0 && r.Code < http.StatusInternalServerError && r.Code != http.StatusTooManyRequests
}
