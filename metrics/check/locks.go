package check

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"chaosctl/internal/input/clip"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/lease"
	"chaosctl/metrics/internal/model"
)

func lockCheckers() []Checker {
	checker := func(rule lease.Rule, name string, signature metrics.Signature, title, definition, untested string) Checker {
		return Checker{
			Name: name, Definition: definition, Guarantee: "lock", Family: history.Locks,
			Title: title, Signature: signature,
			Check:    func(c *Cycle) metrics.Finding { return Shared(c, analyzeLocks).finding(rule, untested) },
			Decisive: Decisive{Rank: 241 + int(rule)},
		}
	}
	const brokenLease = "broken lease" // chance decides whether the owner or its successor notices first
	return []Checker{
		checker(lease.Exclusion, "lock_exclusion", brokenLease, "A lock has two holders",
			"No two owners certainly hold a lock at the same time.",
			"no acquisition was denied while another owner certainly held the lock"),
		checker(lease.Renewal, "lock_renewal", brokenLease, "A lease is revoked although it was renewed in time",
			"A lease that is renewed in time is not revoked.", "no lease was renewed in time"),
		checker(lease.Tokens, "lock_tokens", "stale fencing token", "Fencing tokens do not grow",
			"Each owner of a lock gets a higher fencing token than the one before.",
			"no lock had two owners with fencing tokens"),
		checker(lease.Expiry, "lock_expiry", "stuck lock", "An abandoned lock does not become free",
			"An abandoned lock is free after its TTL and the recovery limit.", "no abandoned lock was acquired again"),
	}
}

// lockAnalysis is shared by the checkers of locks. It implements lease.Conditions.
type lockAnalysis struct {
	lease.Result
	*model.Coordination
	model *model.Model
	err   error
}

func analyzeLocks(h *history.History) *lockAnalysis {
	m := model.New(h)
	a := &lockAnalysis{model: m, Coordination: model.NewCoordination(m)}
	requests := make([]lease.Request, 0, len(h.Operations))
	for i := range h.Operations {
		r := lease.Request{Operation: &h.Operations[i]}
		if err := json.Unmarshal([]byte(r.Data), &r.LockEvent); err != nil {
			a.err = fmt.Errorf("operation %d: %.80q is no request for a lock: %w", r.Index, r.Data, err)
			return a
		}
		requests = append(requests, r)
	}
	a.Result = lease.Check(requests, a, h.Expectations.MaxRecovery)
	return a
}

// ServiceTime leaves out the time in which the host kept the service waiting.
func (a *lockAnalysis) ServiceTime(node int, from, until time.Duration) time.Duration {
	owed := a.Owed(node, model.Interval{From: from, Until: until})
	return owed.Length() - a.model.Delay(owed)
}

func (a *lockAnalysis) finding(rule lease.Rule, untested string) metrics.Finding {
	v, isBroken := a.Violations[rule]
	hasWrongClock := a.ClockError(0, history.Unbounded) > 0
	hasExcuse := hasWrongClock || a.RemembersUntil(0) != history.Unbounded
	switch {
	case a.err != nil:
		return failure("%v", a.err)
	case rule == lease.Expiry && a.model.Expectations.MaxRecovery == 0:
		return NotTested("there is no recovery limit")
	case isBroken:
		return failSeenAt(v.At, v.Operations, v.Reason)
	case rule == lease.Expiry && !hasWrongClock && a.unavailableLock() != nil:
		op := a.unavailableLock()
		problem := cmp.Or(clip.Line(op.Error, maxError), fmt.Sprint("status ", op.Code))
		return Inconclusive("the lock %.60q could not be acquired at the end: %s", op.Key, problem)
	case a.Tests[rule] > 0:
		return withNumber(Pass(), "tested", a.Tests[rule])
	case rule == lease.Exclusion && !hasExcuse:
		return Inconclusive("%s: list the response for a taken lock under mismatch, and let the TTL exceed the latency", untested)
	}
	return NotTested(untested)
}

// unavailableLock returns the last attempt at a lock that the final wait did not get although service was owed, or nil.
func (a *lockAnalysis) unavailableLock() *history.Operation {
	last := map[string]*history.Operation{}
	for i := range a.model.Operations {
		if op := &a.model.Operations[i]; op.ID == history.FinalRead {
			last[op.Key] = op
		}
	}
	for _, key := range slices.Sorted(maps.Keys(last)) {
		if op := last[key]; op.Outcome != history.OK && a.model.OwesWork(op.Invoked) {
			return op
		}
	}
	return nil
}
