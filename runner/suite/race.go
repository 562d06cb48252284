package suite

import (
	"fmt"
	"slices"
	"time"

	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/effects"
	"chaosctl/runner/race"
)

// Hold is the request at which a race holds the first copy of a call.
type Hold = race.Request

// blockedTime is how much longer than usual the second copy may take before it counts as blocked by the first.
const blockedTime = 200 * time.Millisecond

// raceHold returns the request at which a double submit most likely acts on a stale check, or nil.
func (v *variant) raceHold() *Hold {
	c := v.calls[0]
	requests := each.Map(c.Requests[:c.Prompt], func(q request) Hold { return Hold{From: q.From, To: q.To, Name: q.Name, IsRead: q.IsRead} })
	if v.usual == nil || c.IsRead || v.isError() {
		return nil
	}
	if made, _ := v.usual.Stored(c.Changes); made == 0 {
		return nil
	}
	return race.FirstHold(requests)
}

// race sends a call twice at once. If that stores its rows twice, a third copy follows. An application that stores those too has never
// promised anything else. One that does not may still allow exactly two, so a proof also needs a control with serial copies.
func (t *trial) race(try *Try) response {
	v := t.likely[slices.IndexFunc(t.likely, func(v *variant) bool { return v.raceHold() != nil })]
	t.began = time.Now()
	a := attempts{isRetried: true}
	if t.IsControl {
		a.first = t.send()
		a.last = t.send()
		try.hasHit = true
	} else {
		a.first, a.last, try.hasHit = t.sendTogether(try, v)
	}
	if !try.hasHit {
		return t.afterMiss(try, a.first)
	}
	quiet := quietAfter(v.lag(), t.Known.hasPolls)
	t.settle(t.began, quiet)
	result := verdict{result: history.CallClean}
	if twice := t.doubled(v, t.changes()); len(twice) > 0 && (t.IsControl || !t.storesAgain(v, twice, quiet)) {
		result = verdict{result: history.CallRaced, difference: fmt.Sprint("twice the change in ", twice)}
	}
	t.add(try, a, result)
	if a.first.isError() {
		a.first, a.last = a.last, a.first
	}
	a.last.discard()
	return a.first
}

func (t *trial) sendTogether(try *Try, v *variant) (first, second response, hasHit bool) {
	held, release := t.Hold(try, *v.raceHold())
	firstDone := make(chan struct{})
	secondDone := make(chan struct{})
	go func() {
		defer close(firstDone)
		first = t.send()
	}()
	select {
	case <-firstDone:
		return first, second, release()
	case <-held:
	}
	go func() {
		defer close(secondDone)
		second = t.send()
	}()
	t.await(2*v.calls[0].Latency+blockedTime, func() bool { return wait.IsClosed(secondDone) })
	hasHit = release()
	<-firstDone
	<-secondDone
	return first, second, hasHit
}

// doubled returns the places that matter and have twice their change.
func (t *trial) doubled(v *variant, found effects.Changes) []history.Place {
	e := v.usual.Effect(found, true)
	return each.Filter(e.Places(history.PartTwice), func(p history.Place) bool { return slices.Contains(e.Damage, p) })
}

// storesAgain reports whether a further copy changes one of some places too.
func (t *trial) storesAgain(v *variant, places []history.Place, quiet time.Duration) bool {
	t.before = t.Read(t.ctx)
	began := time.Now()
	t.send().discard()
	t.settle(began, quiet)
	done := v.usual.Effect(t.changes(), true).Places(history.PartDone, history.PartBegun)
	return slices.ContainsFunc(done, func(p history.Place) bool {
		return slices.ContainsFunc(places, func(other history.Place) bool { return other.Table == p.Table })
	})
}
