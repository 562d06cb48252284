package liveness

import (
	"cmp"
	"context"
	"slices"
	"sync/atomic"
	"time"

	"chaosctl/cluster"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// readyOperation is owed by each node itself, also by one that serves no clients. No operation of an application has a space in its name.
const readyOperation = "its ready check"

const (
	// firstWarmUpTry is beyond the numbers of the warm-up, so that the keys differ.
	firstWarmUpTry = 10_000_000
	// maxReads bounds the wait for a change from a workload without Probe.
	maxReads = 20
)

// newView returns a check as the workload sees it. Requests of the history end only with the cycle, because an abandoned one would
// have an unknown outcome.
func newView(cycle context.Context, c *Config, occasion load.Occasion) load.Check {
	view := load.Check{Occasion: occasion, Namespace: c.Namespace, IsBrief: c.IsBrief}
	view.Do = func(ctx context.Context, node int, next func(load.Call) (load.Request, bool)) load.Attempt {
		if ctx.Err() != nil {
			return FromError(ctx.Err())
		}
		lasting, cancel := context.WithCancel(context.WithoutCancel(ctx))
		defer cancel()
		defer context.AfterFunc(cycle, cancel)()
		return c.Clients.Do(lasting, node, next)
	}
	var tries atomic.Int64
	view.Probe = func(ctx context.Context, node int) load.Attempt {
		switch {
		case occasion != load.BeforeLoad:
			return probe(ctx, c.Workload, view, node)
		case c.Workload.WarmUp == nil || len(c.Writers) > 0: // the warm-up has asked each node
			return load.Attempt{IsSkipped: true}
		}
		limited, cancel := context.WithTimeout(ctx, c.Limit)
		defer cancel()
		return load.Attempt{WriteResult: c.Workload.WarmUp(limited, c.Nodes[node], c.Namespace, firstWarmUpTry+int(tries.Add(1)))}
	}
	return view
}

// probe sends probes until one is a change.
func probe(ctx context.Context, w load.Workload, view load.Check, node int) (last load.Attempt) {
	next := w.Probe
	if next == nil {
		next = w.Begin
	}
	if next == nil { // drivers send all requests
		return load.Attempt{IsSkipped: true}
	}
	for range maxReads {
		var r load.Request
		last = view.Do(ctx, node, func(call load.Call) (load.Request, bool) {
			r = next(call)
			return r, true
		})
		if r.Kind != history.Read || last.Outcome != cluster.Acknowledged {
			break
		}
	}
	return last
}

func writeStep(view load.Check) load.Step {
	return load.Step{Operation: "write", Try: view.Probe, IsProven: true, IsSampled: true}
}

// anyChange tries the steps that are no reads in turn.
func anyChange(steps []load.Step) func(context.Context, int) load.Attempt {
	changes := slices.DeleteFunc(steps, func(step load.Step) bool { return step.IsRead })
	var tries atomic.Int64
	return func(ctx context.Context, node int) load.Attempt {
		if len(changes) == 0 {
			return load.Attempt{IsSkipped: true}
		}
		return changes[int(tries.Add(1))%len(changes)].Try(ctx, node)
	}
}

func listStep(c *Config) load.Step {
	return load.Step{Operation: "read_all", IsRead: true, IsPatient: true, Try: func(ctx context.Context, node int) load.Attempt {
		return FromError(c.List(ctx, node))
	}}
}

func readyStep(c *Config, usual time.Duration) load.Step {
	return load.Step{Operation: readyOperation, IsRead: true, Try: func(ctx context.Context, node int) load.Attempt {
		limited, cancel := context.WithTimeout(ctx, c.Limit+usual)
		defer cancel()
		return FromError(c.Ready(limited, node))
	}}
}

// defaultChecklist serves workloads without one: it has their probe, and Recheck of each kind of request that the service has served.
func defaultChecklist(c *Config, view load.Check) load.Checklist {
	list := load.Checklist{Steps: []load.Step{writeStep(view)}}
	if c.Workload.Recheck == nil || view.Occasion == load.AfterRead {
		return list
	}
	var kinds []history.Operation
	for _, op := range c.Clients.Ended(0) {
		if kind := kindOf(op); op.Outcome == history.OK && !slices.Contains(kinds, kind) {
			kinds = append(kinds, kind)
			list.Steps = append(list.Steps, recheckStep(c, view, kind))
		}
	}
	list.Retry = func(failed history.Operation) (load.Step, bool) {
		return recheckStep(c, view, failed), slices.Contains(kinds, kindOf(failed))
	}
	return list
}

// kindOf returns the part of an operation that selects its kind of request.
func kindOf(op history.Operation) history.Operation {
	kind := history.Operation{Kind: op.Kind}
	if op.Expected != "" {
		kind.Expected = "any"
	}
	return kind
}

// recheckStep shows Recheck its last failure, so that it can keep the key, or accept a refusal.
func recheckStep(c *Config, view load.Check, like history.Operation) load.Step {
	lastAt := map[int]history.Operation{} // by node; Do guards it
	try := func(ctx context.Context, node int) load.Attempt {
		return view.Do(ctx, node, func(load.Call) (load.Request, bool) {
			last := cmp.Or(lastAt[node], like)
			last.Node = node
			last.ID = like.ID
			r, ok := c.Workload.Recheck(last)
			done := r.Done
			r.Done = func(op history.Operation) {
				lastAt[node] = op
				if done != nil {
					done(op)
				}
			}
			return r, ok
		})
	}
	return load.Step{Operation: like.Kind.String(), Key: like.Key, Try: try, MayMiss: true, IsProven: true}
}
