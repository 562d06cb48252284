// Package lock is the workload lock: clients compete for locks, and renew, release or abandon their leases.
package lock

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync/atomic"

	"chaosctl/cluster"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// briefLocks is the number of locks for which the planned operations compete. Each is released at once.
const briefLocks = 4

// Kind returns the workload for a registry.
func Kind() load.Kind {
	return load.Kind{
		Name: "lock", Summary: "clients that compete for locks, to check leases and fencing tokens", Family: history.Locks,
		Spread: true, New: newWorkload,
	}
}

type workload struct {
	*requests
	workers *workers

	// Only Begin and Request.Done use these, which never overlap.
	random *rand.Rand
	held   []*lease // by planned operations, the oldest first
}

func newWorkload(env load.Env) (load.Workload, error) {
	locker, ok := env.Server.(cluster.Locker)
	if !ok || locker.LockSettings().TTL == 0 {
		return load.Workload{}, errors.New("it has no locks")
	}
	if len(env.Serving) == 0 {
		env.Serving = history.Roles(nil).Serving(len(env.Nodes))
	}
	seed := env.Rand.Uint64()
	r := &requests{Env: env, LockSettings: locker.LockSettings(), locker: locker}
	w := &workload{requests: r, workers: newWorkers(r, seed), random: rand.New(rand.NewPCG(seed, 0))}
	return load.Workload{
		Begin: w.begin, Probe: w.probe, WarmUp: w.warmUp, Background: w.workers.run, Liveness: w.checklist, Finish: w.workers.finish,
		Digest: fmt.Sprintf("%016x", seed),
	}, nil
}

func briefLock(number int) string { return fmt.Sprint("brief", number) }

// begin releases a lock if it has one, and otherwise tries to acquire one.
func (w *workload) begin(call load.Call) load.Request {
	if len(w.held) > 0 {
		oldest := w.held[0]
		w.held = w.held[1:]
		return w.request(history.Release, oldest)
	}
	// A fault leaves the brief locks taken for a whole TTL, and later faults wait for acknowledgements.
	choice := w.random.IntN(briefLocks + 1)
	if choice == briefLocks {
		return w.probe(call)
	}
	l := w.newLease(w.Namespace, briefLock(choice), call.Client)
	r := w.request(history.Acquire, l)
	r.Done = func(op history.Operation) {
		if op.Outcome == history.OK && w.CanRelease {
			w.held = append(w.held, l)
		}
	}
	return r
}

func (w *workload) probe(call load.Call) load.Request {
	return w.request(history.Acquire, w.uncontested(w.Namespace, call.Client))
}

func (w *workload) warmUp(ctx context.Context, n cluster.NodeConfig, namespace string, _ int) cluster.WriteResult {
	return w.request(history.Acquire, w.uncontested(namespace, 0)).Send(ctx, n, func() {}).WriteResult
}

// requests makes leases and their requests. It is safe for concurrent use.
type requests struct {
	load.Env
	cluster.LockSettings
	locker cluster.Locker
	owners atomic.Int64
}

// lease belongs to one client, because a service may tie it to a login.
type lease struct {
	cluster.Lease
	client int
}

func (r *requests) newLease(namespace, lock string, client int) *lease {
	owner := fmt.Sprintf("c%d-owner%d", r.Cycle, r.owners.Add(1))
	return &lease{cluster.Lease{Namespace: namespace, Lock: lock, Owner: owner}, client}
}

// uncontested returns a lease of a lock that no other owner asks for.
func (r *requests) uncontested(namespace string, client int) *lease {
	l := r.newLease(namespace, "", client)
	l.Lock = "of-" + l.Owner
	return l
}

func (r *requests) request(t history.LockEventType, l *lease) load.Request {
	describe := func() string {
		return history.LockEvent{Type: t, Owner: l.Owner, TTLMS: r.TTL.Milliseconds(), Token: l.Token}.String()
	}
	request := load.Request{Kind: history.Write, Key: l.Lock, Data: describe()}
	send := r.locker.Acquire
	switch t {
	case history.Renew:
		send = r.locker.Renew
	case history.Release:
		send = r.locker.Release
		request.Kind = history.Delete
	}
	request.Send = func(ctx context.Context, n cluster.NodeConfig, sent func()) load.Result {
		result := send(load.WithClient(ctx, l.client), n, &l.Lease, sent)
		return load.Result{WriteResult: result, Data: describe()}
	}
	return request
}
