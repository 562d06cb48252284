package model

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"chaosctl/metrics/history"
)

// unit is the requests of one transaction, or a single request outside of any. They have one cause, so one key or trace id stands for all.
type unit []*history.Request

func unitsOf(requests []history.Request) (all []unit) {
	type connection struct {
		from, to int
		port     uint16
	}
	open := map[connection]int{} // the position in all
	for i := range requests {
		r := &requests[i]
		c := connection{r.From, r.To, r.Port}
		verb, _, _ := strings.Cut(r.Name, " after ")
		begins := (verb == "BEGIN" || verb == "MULTI") && r.Port != 0 // older histories have no ports
		position, isOpen := open[c]
		if begins || !isOpen {
			position = len(all)
			all = append(all, nil)
		}
		all[position] = append(all[position], r)
		switch {
		case begins:
			open[c] = position
		case slices.Contains([]string{"COMMIT", "ROLLBACK", "EXEC", "DISCARD"}, verb):
			delete(open, c)
		}
	}
	return all
}

func (u unit) traceID() (id string) {
	for _, r := range u {
		id = cmp.Or(id, r.TraceID)
	}
	return id
}

func mentionsKeys(r *history.Request) bool { return len(r.Keys)+len(r.Took) > 0 }

// Of returns the requests that an operation has caused, in the order of time. It takes the transactions that have the hit or the key of
// the operation, and those of the same traces. If a transaction shows no cause, the absence of other operations must show it.
func (t *Traffic) Of(task Task, hit *history.Request) (all []*history.Request) {
	if t.units == nil {
		t.units = unitsOf(t.m.Requests)
	}
	isOwn := func(r *history.Request) bool {
		return r == hit || t.IsOwn(r, task) || slices.Contains(r.Took, task.Key())
	}
	isOwnTrace := map[string]bool{}
	for _, u := range t.units {
		if slices.ContainsFunc(u, isOwn) && u.traceID() != "" {
			isOwnTrace[u.traceID()] = true
		}
	}
	isAlone := t.aloneWith(task, hit)
	for _, u := range t.units {
		isOfOtherTrace := len(isOwnTrace) > 0 && u.traceID() != ""
		switch {
		case slices.ContainsFunc(u, isOwn), isOwnTrace[u.traceID()]:
		case isOfOtherTrace, slices.ContainsFunc(u, mentionsKeys), !isAlone(u):
			continue
		}
		for _, r := range u {
			if isOwn(r) || !mentionsKeys(r) { // a worker may serve several operations in one transaction
				all = append(all, r)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b *history.Request) int { return cmp.Compare(a.Sent, b.Sent) })
	return all
}

// aloneWith returns a test of whether no other operation can have caused a unit. A front end works for the operation in flight. If the
// hit came after the response, the changes of its caller count too, until the next operation begins.
func (t *Traffic) aloneWith(task Task, hit *history.Request) func(unit) bool {
	const afterHit = 2 * time.Second // in which a worker's retry usually comes
	until := hit.Sent + afterHit
	for i := range t.m.Operations {
		if op := &t.m.Operations[i]; op.Key != task.Key() && op.Overlaps(task[0].Invoked, until) {
			until = min(until, op.Invoked)
		}
	}
	isDeferred := !task.overlaps(lifeOf(hit))
	return func(u unit) bool {
		first := u[0]
		if t.m.Roles.Of(first.From).Serves && task.overlaps(Interval{From: first.Sent, Until: first.Sent}) {
			return len(t.InFlight(first)) == 1
		}
		changes := slices.ContainsFunc(u, func(r *history.Request) bool { return !r.IsRead })
		return isDeferred && changes && first.From == hit.From && task[0].Invoked <= first.Sent && first.Sent < until
	}
}
