package lease

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"chaosctl/metrics/history"
)

const (
	tick     = time.Millisecond
	ttl      = 12 * tick
	recovery = 3 * tick
)

type noFaults struct{}

func (noFaults) RemembersUntil(time.Duration) time.Duration                 { return history.Unbounded }
func (noFaults) ClockError(_, _ time.Duration) time.Duration                { return 0 }
func (noFaults) ServiceTime(_ int, from, until time.Duration) time.Duration { return until - from }

// simulate returns the requests to a service that, unless it is correct, sometimes decides wrongly.
func simulate(r *rand.Rand, isCorrect bool) (all []Request) {
	errs := func() bool { return !isCorrect && r.IntN(12) == 0 }
	var holder string
	var owners []string
	var expiry time.Duration
	var token int64
	now := 5 * tick
	for i := range 14 {
		now += time.Duration(r.IntN(7)) * tick
		q := Request{
			&history.Operation{Index: i, Invoked: now - time.Duration(r.IntN(4))*tick, Returned: now + time.Duration(r.IntN(4))*tick},
			history.LockEvent{Type: history.Acquire, Owner: fmt.Sprint(i), TTLMS: ttl.Milliseconds()},
		}
		isGranted := now >= expiry
		if len(owners) > 0 && r.IntN(2) == 0 {
			q.Type = []history.LockEventType{history.Renew, history.Renew, history.Release}[r.IntN(3)]
			q.Owner = owners[max(0, len(owners)-1-r.IntN(2))]
			isGranted = now < expiry && holder == q.Owner
		}
		q.Outcome = history.OK
		switch {
		case isGranted == errs():
			q.Outcome = history.Refused
			q.Mismatch = true
		case q.Type == history.Release:
			expiry = 0
		case q.Type == history.Renew:
			expiry = now + ttl
		default:
			if errs() {
				token -= 1 + r.Int64N(2)
			}
			token++
			q.Token = new(token)
			holder = q.Owner
			owners = append(owners, holder)
			expiry = now + ttl
		}
		if r.IntN(8) == 0 {
			q.Outcome = history.Unknown
			q.Mismatch = false
		}
		all = append(all, q)
	}
	return all
}

// bruteForce applies the definition to each pair of requests at each instant.
func bruteForce(all []Request) map[Rule]bool {
	holds := func(q Request, at time.Duration) bool {
		return q.isGranted() && q.Returned <= at && at < q.Invoked+ttl-resolution && !slices.ContainsFunc(all, func(other Request) bool {
			return other.Type == history.Release && other.Owner == q.Owner && other.Invoked <= at
		})
	}
	first := slices.MinFunc(all, func(a, b Request) int { return int(a.Invoked - b.Invoked) })
	broken := map[Rule]bool{}
	for _, a := range all {
		mayBeHeld := false
		for _, b := range all {
			for at := a.Invoked; at < a.Invoked+ttl; at += tick {
				if a.Owner != b.Owner && holds(a, at) && holds(b, at) {
					broken[Exclusion] = true
				}
			}
			if a.isDenied(history.Renew) && a.Owner == b.Owner && holds(b, a.Invoked) && holds(b, a.Returned) {
				broken[Renewal] = true
			}
			haveTokens := a.Index != b.Index && a.isGranted() && b.isGranted() && a.Token != nil && b.Token != nil
			if haveTokens && (*a.Token == *b.Token || a.Returned < b.Invoked && *a.Token > *b.Token) {
				broken[Tokens] = true
			}
			mayGrant := b.Type != history.Release && b.Outcome != history.Refused || b == first
			if mayGrant && b.Invoked <= a.Returned && a.Invoked <= b.Returned+ttl+recovery {
				mayBeHeld = true
			}
		}
		if a.isDenied(history.Acquire) && !mayBeHeld {
			broken[Expiry] = true
		}
	}
	return broken
}

func TestAgreesWithBruteForce(t *testing.T) {
	t.Parallel()
	counts := map[Rule]int{}
	for seed := range uint64(10_000) {
		isCorrect := seed%3 == 0
		requests := simulate(rand.New(rand.NewPCG(seed, 0)), isCorrect)
		want := bruteForce(requests)
		got := Check(requests, noFaults{}, recovery).Violations
		for rule := range Expiry + 1 {
			v, isBroken := got[rule]
			if isBroken != want[rule] || isBroken && isCorrect {
				t.Fatalf("seed %d, rule %d: broken by brute force: %v; correct service: %v; got %+v", seed, rule, want[rule], isCorrect, v)
			}
			if isBroken {
				counts[rule]++
			}
		}
	}
	if len(counts) != int(Expiry)+1 {
		t.Errorf("some rule was never broken: %v", counts)
	}
}
