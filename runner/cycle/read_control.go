package cycle

import (
	"context"
	"slices"

	"chaosctl/cluster"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/clients"
	"chaosctl/runner/load"
)

// readControl shows that a description reads real data back, although the control for losses cannot take that data.
//
// Take a shop that writes to /var/lib/shop. Resetting its node's folder loses nothing, and other files belong to the user. But a shop
// that only logs there, with an invariant that selects no order, looks the same. So one invariant must pass three tests:
//
//  1. It does not hold while the nodes with data are dead. Otherwise a cache or a local file responds in their place.
//  2. It holds after their return. Otherwise the reset did lose data, and later operations hid that.
//  3. It breaks if it gets acknowledged orders that were never sent.
//
// The checkers of rows and queues compare every change, so those workloads need only the first test.
type readControl struct {
	scope
	load     *loadDriver
	observer *observer

	dependent []history.Invariant // they have passed the first test
	isReal    *bool               // gets the result
}

// unsentAuditor can show its invariants operations that the service has never got.
type unsentAuditor interface {
	Auditor
	WithUnsent(do func())
}

// readWhileDead is the first test.
func (r *readControl) readWhileDead(ctx context.Context) error {
	if auditor, isAudited := r.plan.Server.(unsentAuditor); isAudited {
		r.dependent = slices.DeleteFunc(auditor.Invariants(), func(v history.Invariant) bool { return r.evaluate(ctx, auditor, v).Holds })
	}
	switch workload := r.load.workload; {
	case r.plan.Workload.Family == history.Applications:
	case workload.Read != nil:
		readings := r.observer.read(ctx, history.DuringLoad, r.nodes.readable())
		*r.isReal = !slices.ContainsFunc(readings, func(o history.Observation) bool { return len(o.Rows) > 0 })
	case workload.Probe != nil:
		probe := func(call load.Call) (load.Request, bool) { return workload.Probe(call), true }
		attempt := clients.Direct{Load: r.load.clients}.Do(ctx, r.nodes.readable()[0], probe)
		r.load.recordOperations()
		*r.isReal = attempt.Outcome != cluster.Acknowledged
	}
	return nil
}

// readAfterReturn is the second and the third test.
func (r *readControl) readAfterReturn(ctx context.Context) error {
	auditor, _ := r.plan.Server.(unsentAuditor) // only it has dependent invariants
	deadline := r.rec.elapsed() + r.plan.Settings.RecoveryLimit()
	for _, v := range r.dependent {
		holds := false
		wait.Poll(ctx, func(int) bool {
			holds = r.evaluate(ctx, auditor, v).Holds
			return holds || r.rec.elapsed() > deadline
		})
		if holds && !*r.isReal {
			auditor.WithUnsent(func() { *r.isReal = r.evaluate(ctx, auditor, v).IsBroken() })
		}
	}
	return nil
}

func (r *readControl) evaluate(ctx context.Context, auditor Auditor, v history.Invariant) history.Evaluation {
	nodes := r.nodes.readable()
	if v.At != "" {
		nodes = r.plan.System.Roles.Members(v.At)
	}
	return auditor.Evaluate(ctx, r.nodes.node(nodes[0]).Config(), v.Name)
}
