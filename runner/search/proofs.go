package search

import (
	"slices"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/failure"
	"chaosctl/runner/cycle"
)

// provingRequests is the number of guilty requests from which a result blames their whole operation.
const provingRequests = 2

// proofs lets the sweep wait only once for each kind of damage in the database, such as "half done: order".
//
// An operation without a transaction is half done at most of its requests. The result shows that as one problem, and each proof costs
// a wait and a cluster. So once a chain has stalled at that damage, later chains leave it open wherever they see it, and go on. Those
// tries do not count. They run again, and then wait, unless the damage has meanwhile failed at enough requests.
type proofs struct {
	*service
	awaited []*target // whose chains have ever stalled at damage
	guilty  map[metrics.Signature][]failure.Request
}

// add notes the guilty requests of a cycle. It skips damage that a known entry accepts only at certain requests, because the same damage
// at any other request must still fail the campaign.
func (p *proofs) add(r metrics.Record) {
	coversOperation := func(k metrics.KnownFailure) bool { return k.Request == failure.AnyRequest }
	for _, s := range r.Failures() {
		entries := metrics.SuspectedKnown(p.Known, r, s)
		isSameAnywhere := len(entries) == 0 || slices.ContainsFunc(entries, coversOperation)
		if s.Checker == metrics.AllOrNothingCheck && s.Request != "" && !s.Request.IsRace() && isSameAnywhere {
			p.guilty[s.Signature] = each.AppendNew(p.guilty[s.Signature], s.Request)
		}
	}
}

func (p *proofs) isProven(s metrics.Signature) bool { return len(p.guilty[s]) >= provingRequests }

// isExpected reports whether a try with some damage will probably show nothing new.
func (p *proofs) isExpected(s metrics.Signature) bool {
	isAwaited := slices.ContainsFunc(p.awaited, func(t *target) bool { return t.isStalled && t.damage == s })
	hasEntry := slices.ContainsFunc(p.Known, func(k metrics.KnownFailure) bool { return k.Signature.Matches(s) })
	return len(p.guilty[s]) > 0 || isAwaited && !hasEntry
}

// leftOpen returns the damage for which a chain need not wait, given its first target.
func (p *proofs) leftOpen(first *target) (all []metrics.Signature) {
	for _, t := range p.awaited {
		all = each.AppendNew(all, t.damage)
	}
	for s := range p.guilty {
		all = each.AppendNew(all, s)
	}
	slices.Sort(all)
	return each.Filter(all, func(s metrics.Signature) bool { return p.isProven(s) || p.isExpected(s) && !first.isAtFailure })
}

// moveAt returns the position of a move in Cycle.moves, or -1, given the number of the cycle and the ID of that fault's window.
func (c Cycle) moveAt(number int, window string) int {
	return slices.IndexFunc(c.moves, func(b booking) bool { return cycle.WindowID(number, b.position) == window })
}

// Stall cancels the moves of a cycle after the one whose window has stalled it. The damage is empty unless it is in the database.
func (g *Generator) Stall(c Cycle, number int, window string, damage metrics.Signature) Cycle {
	i := c.moveAt(number, window)
	if i < 0 {
		return c
	}
	Cycle{moves: c.moves[i+1:], isQueued: c.isQueued}.Cancel()
	c.moves = c.moves[:i+1]
	c.moves[i].hasStalled = true
	t := c.moves[i].target
	t.isStalled = true
	if damage != "" && !t.isRace { // a race proves nothing about the same damage after a fault
		t.damage = damage
		g.proofs.awaited = append(g.proofs.awaited, t)
	}
	return c
}

// LeaveOpen marks the move of a window whose damage the cycle has not judged.
func (c Cycle) LeaveOpen(number int, window string, damage metrics.Signature) {
	if i := c.moveAt(number, window); i >= 0 {
		c.moves[i].openDamage = damage
	}
}
