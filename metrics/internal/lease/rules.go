package lease

import (
	"time"

	"chaosctl/metrics/history"
)

// resolution allows a service to round its times to milliseconds.
const resolution = time.Millisecond

// lock holds the requests for one lock.
type lock struct {
	Conditions
	result         Result
	byStart, byEnd []Request
}

// hold is the time in which an owner certainly holds the lock because of one request. It begins with the response.
type hold struct {
	Request
	until time.Duration
}

// certainHolds returns the holds in the order of their beginnings.
func (l lock) certainHolds() (holds []hold) {
	released := map[string]time.Duration{}
	for _, r := range l.byStart {
		if _, isKnown := released[r.Owner]; r.Type == history.Release && !isKnown {
			released[r.Owner] = r.Invoked
		}
	}
	for _, r := range l.byEnd {
		expiry := r.Invoked + r.ttl()
		until := min(expiry-resolution-l.ClockError(r.Invoked, expiry), l.RemembersUntil(r.Invoked))
		if at, isReleased := released[r.Owner]; isReleased {
			until = min(until, at)
		}
		if r.isGranted() && r.Returned < until {
			holds = append(holds, hold{r, until})
		}
	}
	return holds
}

// checkExclusion compares each hold with the longest earlier one. That finds the first overlap, because there is one holder until then.
func (l lock) checkExclusion(holds []hold) {
	var longest hold
	for _, h := range holds {
		if h.Returned < longest.until && h.Owner != longest.Owner {
			l.result.report(Exclusion, h.Request, longest.Request, "had two holders: %.40q could %s it while %.40q certainly held it for another %v",
				h.Owner, h.Type, longest.Owner, rounded(longest.until-h.Returned))
		}
		if h.until > longest.until {
			longest = h
		}
	}
	var heldUntil time.Duration
	for _, r := range l.byEnd {
		for ; len(holds) > 0 && holds[0].Returned < r.Returned; holds = holds[1:] {
			heldUntil = max(heldUntil, holds[0].until)
		}
		if r.isDenied(history.Acquire) && r.Returned < heldUntil {
			l.result.Tests[Exclusion]++
		}
	}
}

func (l lock) checkRenewals(holds []hold) {
	longest := map[string]hold{} // by owner
	for _, r := range l.byStart {
		for ; len(holds) > 0 && holds[0].Returned <= r.Invoked; holds = holds[1:] {
			if h := holds[0]; h.until > longest[h.Owner].until {
				longest[h.Owner] = h
			}
		}
		switch h := longest[r.Owner]; {
		case r.Type != history.Renew || r.Returned >= h.until:
		case r.isDenied(history.Renew):
			l.result.report(Renewal, r, h.Request, "was taken from %.40q early: its renewal was denied %v after its last %s began, with a TTL of %v",
				r.Owner, rounded(r.Returned-h.Invoked), h.Type, h.ttl())
		case r.isGranted():
			l.result.Tests[Renewal]++
		}
	}
}

func (l lock) checkTokens() {
	// Tokens are comparable within an era, which a permitted loss of data ends.
	hasToken := func(r Request) bool {
		return r.Type == history.Acquire && r.isGranted() && r.Token != nil && r.Returned < l.RemembersUntil(r.Invoked)
	}
	type eraToken struct {
		era   time.Duration
		token int64
	}
	owners := map[eraToken]Request{}
	highest := map[time.Duration]Request{} // by era, of the grants that have ended
	ended := l.byEnd
	for _, r := range l.byStart {
		if !hasToken(r) {
			continue
		}
		for ; len(ended) > 0 && ended[0].Returned < r.Invoked; ended = ended[1:] {
			era := l.RemembersUntil(ended[0].Invoked)
			if known, isKnown := highest[era]; hasToken(ended[0]) && (!isKnown || *ended[0].Token > *known.Token) {
				highest[era] = ended[0]
			}
		}
		key := eraToken{l.RemembersUntil(r.Invoked), *r.Token}
		earlier, hasEarlier := owners[key]
		if !hasEarlier {
			earlier, hasEarlier = highest[key.era]
		}
		owners[key] = r
		switch {
		case !hasEarlier:
		case *r.Token <= *earlier.Token:
			l.result.report(Tokens, r, earlier, "gave %.40q the fencing token %d after %.40q had got %d", r.Owner, *r.Token, earlier.Owner, *earlier.Token)
		default:
			l.result.Tests[Tokens]++
		}
	}
}

// checkExpiry compares each acquisition with the last request that may have started or extended a lease.
func (l lock) checkExpiry(recovery time.Duration) {
	last := l.byStart[0] // a lock that nobody ever got must not stay taken either
	begun := l.byStart
	isAbandoned := false
	for _, r := range l.byEnd {
		for ; len(begun) > 0 && begun[0].Invoked <= r.Returned; begun = begun[1:] {
			if b := begun[0]; b.Type != history.Release && b.Outcome != history.Refused && b.Returned > last.Returned {
				last = b
			}
		}
		switch {
		case r.Type == history.Release:
			isAbandoned = false
		case r.Type == history.Acquire && r.isGranted():
			if isAbandoned {
				l.result.Tests[Expiry]++
			}
			isAbandoned = true
		case r.isDenied(history.Acquire):
			// A wrong clock may have dated any earlier lease into the future.
			limit := r.ttl() + recovery + l.ClockError(0, r.Returned)
			if served := l.ServiceTime(r.Node, last.Returned, r.Invoked); served > limit {
				l.result.report(Expiry, r, last, "was still taken after %v of service without a renewal; the TTL is %v, and the limit beyond it %v (--max-recovery)",
					rounded(served), r.ttl(), recovery)
			}
		}
	}
}

func rounded(d time.Duration) time.Duration { return d.Round(100 * time.Microsecond) }
