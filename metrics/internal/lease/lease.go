// Package lease checks locks against one definition.
//
// A granted acquisition or renewal makes its owner hold the lock certainly: from the response until the owner sends a release, or until
// the TTL has passed since the request began. Any such request that was not refused makes its owner hold the lock possibly: from its
// start until the service has had the TTL and the recovery limit after its end.
//
// While an owner certainly holds a lock, no other one does, and its renewals are not denied. An acquisition is denied only while another
// owner possibly holds the lock. A later grant has a higher fencing token.
package lease

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"chaosctl/metrics/history"
)

// Request is an operation on a lock.
type Request struct {
	*history.Operation
	history.LockEvent
}

func (r Request) ttl() time.Duration { return time.Duration(r.TTLMS) * time.Millisecond }

func (r Request) isGranted() bool { return r.Type != history.Release && r.Outcome == history.OK }

func (r Request) isDenied(t history.LockEventType) bool { return r.Type == t && r.Mismatch }

// Conditions are the effects of faults.
type Conditions interface {
	// RemembersUntil returns until when the service must remember a request that began at a time.
	RemembersUntil(began time.Duration) time.Duration
	// ClockError returns by how much the service may have mismeasured an interval.
	ClockError(from, until time.Duration) time.Duration
	// ServiceTime returns for how much of the end of an interval a node had to serve without an interruption.
	ServiceTime(node int, from, until time.Duration) time.Duration
}

// Rule is a part of the definition.
type Rule int

// The rules.
const (
	Exclusion Rule = iota
	Renewal
	Tokens
	Expiry
)

// Violation is the earliest proof that a rule is broken.
type Violation struct {
	Reason     string
	Operations []int // the decisive one first
	At         time.Duration

	contradicted Request
}

// Result is the outcome of Check.
type Result struct {
	Violations map[Rule]Violation
	Tests      map[Rule]int // the requests that could have broken each rule
}

// Check returns the violations among some requests. It takes O(n log n) time.
func Check(requests []Request, conditions Conditions, recovery time.Duration) Result {
	byLock := map[string][]Request{}
	for _, r := range requests {
		byLock[r.Key] = append(byLock[r.Key], r)
	}
	result := Result{Violations: map[Rule]Violation{}, Tests: map[Rule]int{}}
	for _, name := range slices.Sorted(maps.Keys(byLock)) {
		l := lock{Conditions: conditions, result: result, byStart: byLock[name], byEnd: slices.Clone(byLock[name])}
		slices.SortStableFunc(l.byStart, func(a, b Request) int { return cmp.Compare(a.Invoked, b.Invoked) })
		slices.SortStableFunc(l.byEnd, func(a, b Request) int { return cmp.Compare(a.Returned, b.Returned) })
		holds := l.certainHolds()
		l.checkExclusion(holds)
		l.checkRenewals(holds)
		l.checkTokens()
		l.checkExpiry(recovery)
	}
	for _, rule := range []Rule{Exclusion, Renewal} {
		if v, isBroken := result.Violations[rule]; isBroken {
			v.Operations = append(v.Operations, foreignReleases(byLock[v.contradicted.Key], v.contradicted, v.At)...)
			result.Violations[rule] = v
		}
	}
	return result
}

// foreignReleases returns the acknowledged releases of other owners between a grant and the loss of its lease, which they may have caused.
func foreignReleases(requests []Request, grant Request, lost time.Duration) (operations []int) {
	for _, r := range requests {
		isForeignRelease := r.Type == history.Release && r.Outcome == history.OK && r.Owner != grant.Owner
		if isForeignRelease && r.Overlaps(grant.Invoked, lost) {
			operations = append(operations, r.Index)
		}
	}
	return operations
}

// report keeps the earliest violation of each rule.
func (r Result) report(rule Rule, decisive, contradicted Request, format string, args ...any) {
	if earlier, isBroken := r.Violations[rule]; isBroken && earlier.At <= decisive.Returned {
		return
	}
	r.Violations[rule] = Violation{
		Reason:     fmt.Sprintf("the lock %.60q ", decisive.Key) + fmt.Sprintf(format, args...),
		Operations: slices.Compact([]int{decisive.Index, contradicted.Index}),
		At:         decisive.Returned,

		contradicted: contradicted,
	}
}
