package feed

import (
	"cmp"
	"math"
	"slices"

	"chaosctl/metrics/history"
)

// entry is a change at a position, according to a source.
type entry struct {
	change   *Change
	position int64
	source   source
}

// log is the part of the service's log that events and acknowledgements have shown.
type log struct {
	result     *Result
	changes    []*Change
	byIdentity map[identity]*Change
	byPosition map[int64]*entry
}

func newLog(h History, r *Result) *log {
	l := &log{result: r, byIdentity: make(map[identity]*Change, len(h.Changes)), byPosition: make(map[int64]*entry, len(h.Changes))}
	for i := range h.Changes {
		c := &h.Changes[i]
		l.changes = append(l.changes, c)
		l.byIdentity[identityOf(c.Event)] = c
		if c.Outcome == history.OK && c.Event.Position != 0 {
			l.place(c, c.Event.Position, source{noWatcher, c.Operation, c.Returned})
		}
	}
	return l
}

// place adds an entry, unless it contradicts another one.
func (l *log) place(c *Change, position int64, by source) {
	known := c.first
	if known != nil && known.position == position {
		return
	}
	occupant := l.byPosition[position]
	switch {
	case occupant != nil && occupant.change == c:
	case occupant != nil:
		l.disagree(entry{c, position, by}, *occupant)
	case known != nil && !c.MayRepeat:
		l.disagree(entry{c, position, by}, *known)
	default:
		e := &entry{c, position, by}
		l.byPosition[position] = e
		if known == nil || position < known.position {
			c.first = e
		}
	}
}

func (l *log) disagree(later, earlier entry) {
	if later.source.at < earlier.source.at {
		later, earlier = earlier, later
	}
	l.result.report(Agreement, later.source, earlier.source.operation, "%v has %v at position %d, but %v has %v at position %d",
		later.source, later.change, later.position, earlier.source, earlier.change, earlier.position)
}

// sorted returns the first entry of each change, by position.
func (l *log) sorted() (entries []*entry) {
	for _, c := range l.changes {
		if c.first != nil {
			entries = append(entries, c.first)
		}
	}
	slices.SortFunc(entries, func(a, b *entry) int { return cmp.Compare(a.position, b.position) })
	return entries
}

// missingChange was acknowledged, and has no known position. It lies between two positions.
type missingChange struct {
	*Change
	after, before int64
}

// endOfLog is beyond all positions.
const endOfLog = math.MaxInt64

// checkRealTime checks that the positions follow the order of the requests. That order also bounds the missing changes, which it returns.
func (l *log) checkRealTime(start int64) []missingChange {
	byStart := slices.SortedStableFunc(slices.Values(l.changes), func(a, b *Change) int { return cmp.Compare(a.Invoked, b.Invoked) })
	// The known entry of a change that may repeat need not be its first, so it says nothing about later changes.
	byEnd := slices.DeleteFunc(l.sorted(), func(e *entry) bool { return e.change.Outcome != history.OK || e.change.MayRepeat })
	slices.SortStableFunc(byEnd, func(a, b *entry) int { return cmp.Compare(a.change.Returned, b.change.Returned) })
	lowest := l.lowestPositions(byStart)

	var missing []missingChange
	highest := &entry{position: start} // of the changes that have ended
	for _, c := range byStart {
		for ; len(byEnd) > 0 && byEnd[0].change.Returned < c.Invoked; byEnd = byEnd[1:] {
			if byEnd[0].position > highest.position {
				highest = byEnd[0]
			}
		}
		switch e := c.first; {
		case e == nil && c.Outcome == history.OK:
			next, _ := slices.BinarySearchFunc(byStart, c, func(other, c *Change) int { return cmp.Compare(other.Invoked, c.Returned+1) })
			missing = append(missing, missingChange{c, highest.position, lowest[next]})
		case e == nil || e.position > highest.position:
		case highest.change == nil:
			l.result.report(Order, e.source, c.Operation, "%v has %v at position %d, but the feed was at %d before", e.source, c, e.position, start)
		default:
			by := e.source
			by.at = max(by.at, highest.source.at)
			l.result.report(Order, by, highest.change.Operation, "%v has %v at position %d, but %v at position %d was acknowledged before that began",
				e.source, c, e.position, highest.change, highest.position)
		}
	}
	return missing
}

// lowestPositions returns the lowest known position in each suffix of a list, including the empty one.
func (l *log) lowestPositions(changes []*Change) []int64 {
	lowest := make([]int64, len(changes)+1)
	lowest[len(changes)] = endOfLog
	for i, c := range slices.Backward(changes) {
		lowest[i] = lowest[i+1]
		if e := c.first; e != nil {
			lowest[i] = min(lowest[i], e.position)
		}
	}
	return lowest
}
