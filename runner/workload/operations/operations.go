// Package operations is the workload that runs the operations of an application.
package operations

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
	"chaosctl/runner/load/application"
)

// Kind returns the workload.
func Kind() load.Kind {
	return load.Kind{Name: application.Workload, Summary: "the operations of a description, to check its invariants", Family: history.Applications, Spread: true, New: start}
}

type workload struct {
	application.Server

	nodes        []cluster.NodeConfig
	namespace    string
	seed         uint64
	all, changes []application.Operation
	turns        sync.Map // a channel for each client, which has an element during its operation

	// A retry waits until the service has acknowledged a later request. In an outage, all would be used up at once.
	waiting, due []attempt

	begun   map[string]attempt // the last attempt with each key
	leading application.Call   // the first operation of the last race
}

type attempt struct {
	application.Call

	isRead, isRetry bool
	retries         int           // that are left
	failedAt        time.Duration // the one before
}

func start(env load.Env) (load.Workload, error) {
	app, ok := env.Server.(application.Server)
	if !ok || len(app.Operations()) == 0 {
		return load.Workload{}, errors.New("the system has no operations")
	}
	w := &workload{Server: app, nodes: env.Nodes, namespace: env.Namespace, seed: env.Rand.Uint64(), all: app.Operations()}
	if w.changes = slices.DeleteFunc(slices.Clone(w.all), func(o application.Operation) bool { return o.IsRead }); len(w.changes) == 0 {
		for i := range w.all { // faults and recovery are measured by changes
			w.all[i].IsRead = false
		}
		w.changes = w.all
	}
	all := load.Workload{
		Begin: w.begin, WarmUp: w.warmUp, Recheck: w.reread, Finish: w.finish, Digest: fmt.Sprintf("%016x", w.seed),
		Liveness: func(check load.Check) load.Checklist { return newChecklist(w, check) },
		Probe:    func(c load.Call) load.Request { return w.request(w.draw(w.changes, w.namespace, c.Index)) },
		IsRead:   func(index int) bool { return w.draw(w.all, w.namespace, index).isRead },
	}
	all.BeginOperation = w.beginOperation
	all.BeginRetry = w.beginRetry
	if _, followsCues := app.(application.Pairer); followsCues {
		all.BeginCued = w.beginCued
	}
	for _, o := range w.all {
		if o.Weight > 0 {
			all.Operations = append(all.Operations, o.Name)
		}
	}
	if mostlyReads := 2*totalWeight(w.changes) < totalWeight(w.all); mostlyReads {
		all.BeginChange = all.Probe
	}
	return all, nil
}

func totalWeight(operations []application.Operation) (total int) {
	for _, o := range operations {
		total += o.Weight
	}
	return total
}

// draw depends only on its arguments and the seed, whichever client comes first.
func (w *workload) draw(from []application.Operation, namespace string, index int) attempt {
	random, total := rand.New(rand.NewPCG(w.seed, uint64(max(index, 0)))), 0
	var o application.Operation
	for _, candidate := range from {
		if total += candidate.Weight; random.IntN(total) < candidate.Weight {
			o = candidate
		}
	}
	return attempt{Call: application.Call{Name: o.Name, Key: fmt.Sprintf("%s.%d", namespace, index), Seed: random.Uint64() | 1}, isRead: o.IsRead, retries: o.Retries}
}

func (w *workload) begin(c load.Call) load.Request {
	a := w.draw(w.all, w.namespace, c.Index)
	if len(w.due) > 0 && !a.isRead {
		a, w.due = w.due[0], w.due[1:]
	}
	return w.request(a)
}

// beginOperation is Workload.BeginOperation.
func (w *workload) beginOperation(name string, c load.Call) load.Request {
	return w.request(w.draw(w.named(name), w.namespace, c.Index))
}

// beginRetry is Workload.BeginRetry. Its retry comes on top of those of the description, which end once it is acknowledged.
func (w *workload) beginRetry(earlier history.Operation) load.Request {
	a := w.begun[earlier.Key]
	hasKey := func(other attempt) bool { return other.Key == a.Key }
	w.waiting = slices.DeleteFunc(w.waiting, hasKey)
	w.due = slices.DeleteFunc(w.due, hasKey)
	return w.request(a)
}

// beginCued is Workload.BeginCued.
func (w *workload) beginCued(name string, c load.Call, cue *load.Cue) load.Request {
	a := w.draw(w.named(name), w.namespace, c.Index)
	a.Cue = cue
	a.Choices = cue.Choices
	cue.Began(c.Index)
	switch {
	case cue.First == nil:
		w.leading = a.Call
	case cue.IsOtherClient:
		a.Choices = cmp.Or(cue.Choices, w.leading.Seed)
	default:
		a.Key = w.leading.Key
		a.Seed = w.leading.Seed
	}
	return w.request(a)
}

// named returns the operation with a name, as a list to draw from.
func (w *workload) named(name string) []application.Operation {
	return slices.DeleteFunc(slices.Clone(w.all), func(o application.Operation) bool { return o.Name != name })
}

// reread is Workload.Recheck. Only an operation that reads is safe to send again.
func (w *workload) reread(like history.Operation) (load.Request, bool) {
	if like.Kind != history.Read || like.ID == "" {
		return load.Request{}, false
	}
	a := w.draw(w.all, w.namespace, like.Index)
	if a.Name != like.ID { // it was not drawn
		a = w.draw(w.named(like.ID), w.namespace, like.Index)
	}
	return w.request(a), a.isRead
}

func (w *workload) request(a attempt) load.Request {
	r := load.Request{Key: a.Key, ID: a.Name, Done: func(op history.Operation) { w.done(a, op) }}
	r.Send = func(ctx context.Context, n cluster.NodeConfig, sent func()) load.Result {
		result := w.perform(ctx, n, a.Call, sent)
		if a.isRead && result.Outcome == cluster.Unknown && result.Code < http.StatusInternalServerError { // the history would take it for a decision
			result.Code, result.Err = 0, cmp.Or(result.Err, fmt.Errorf("status %d: %s", result.Code, result.Body))
		}
		return result
	}
	if a.isRead {
		r.Kind, r.Route = history.Read, load.OwnNode
	}
	return r
}

// perform keeps the operations of a user apart, because the liveness check also acts as that user. Two checkouts of one cart may break it.
func (w *workload) perform(ctx context.Context, n cluster.NodeConfig, c application.Call, sent func()) load.Result {
	if client, isOfUser := load.ClientOf(ctx); isOfUser {
		stored, _ := w.turns.LoadOrStore(client, make(chan struct{}, 1))
		turn := stored.(chan struct{})
		turn <- struct{}{} // the other operation has a timeout
		defer func() { <-turn }()
	}
	return w.Perform(ctx, n, c, sent)
}

func (w *workload) done(a attempt, op history.Operation) {
	if w.begun == nil {
		w.begun = map[string]attempt{}
	}
	w.begun[a.Key] = a
	switch {
	case a.isRead:
	case op.Outcome == history.OK:
		for len(w.waiting) > 0 && w.waiting[0].failedAt <= op.Invoked {
			w.due, w.waiting = append(w.due, w.waiting[0]), w.waiting[1:]
		}
	case a.retries > 0 && (op.Outcome == history.Unknown && !op.Mismatch || a.isRetry && op.Code == 0):
		a.retries, a.isRetry, a.failedAt = a.retries-1, true, op.Returned
		w.waiting = append(w.waiting, a)
	}
}

func (w *workload) warmUp(ctx context.Context, n cluster.NodeConfig, namespace string, try int) cluster.WriteResult {
	return w.Perform(ctx, n, w.draw(w.changes, namespace, try).Call, func() {}).WriteResult
}

// maxFailures in a row end the last retries. A service that hangs would cost a timeout for each.
const maxFailures = 3

// finish sends the retries for which the load ended too early.
func (w *workload) finish(ctx context.Context, do func(load.Request) history.Operation) error {
	for failures := 0; len(w.due)+len(w.waiting) > 0 && failures < maxFailures && ctx.Err() == nil; {
		w.due, w.waiting = append(w.due, w.waiting...), nil
		r := w.request(w.due[0])
		w.due, r.Route = w.due[1:], load.NextNode
		if failures++; do(r).Outcome != history.Unknown {
			failures = 0
		}
	}
	return nil
}
