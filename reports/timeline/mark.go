package timeline

import (
	"cmp"
	"slices"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
)

// mark identifies the decisive event by its end, or by its kind if it has no time of its own. Operations that a finding names
// are all decisive.
type mark struct {
	at      time.Duration
	kinds   []Kind
	note    string
	support check.Contradiction
	isNode  bool // the node that was read is at fault

	operations []int
}

func markOperations(c check.Checker, f metrics.Finding) mark {
	return mark{at: history.Never, note: cmp.Or(c.Decisive.Note, f.Reason), operations: f.Operations}
}

// applyToOperations gives the note to the last operation only.
func (m mark) applyToOperations(events []Event) {
	note := m.note
	for i := range slices.Backward(events) {
		if e := &events[i]; e.index != nil && slices.Contains(m.operations, *e.index) {
			e.Decisive, e.Operation, e.Note, note = true, e.index, note, ""
		}
	}
}

// apply marks the decisive event, and an earlier one that it contradicts. Events are in the order of time.
func (m mark) apply(events []Event) {
	if len(m.operations) > 0 {
		m.applyToOperations(events)
		return
	}
	if m.note == "" || m.at == history.Never {
		return
	}
	decisive := slices.IndexFunc(events, m.matches)
	if decisive < 0 {
		return
	}
	events[decisive].Decisive, events[decisive].Note = true, m.note
	for i := range events[decisive].Shown {
		s := &events[decisive].Shown[i]
		s.Decisive = m.isNode && s.place() == events[decisive].ends[m.at]
	}
	if m.support == check.ShownByAnyone {
		noteDisappearance(events, decisive)
		return
	}
	for i := range slices.Backward(events) {
		if note := supportNote(m.support, events[i], events[decisive]); note != "" && i != decisive {
			events[i].Note = cmp.Or(events[i].Note, note)
			return
		}
	}
}

func (m mark) matches(e Event) bool {
	if m.kinds != nil {
		return slices.Contains(m.kinds, e.Kind)
	}
	if time.Duration(e.Until) == history.Never {
		return time.Duration(e.At) == m.at
	}
	return time.Duration(e.Until) == m.at || e.hasReadingUntil(m.at)
}

// supportNote returns why an event supports the decisive one, or "".
func supportNote(s check.Contradiction, e, decisive Event) string {
	isEarlier := e.Until != Offset(history.Never) && e.Until <= decisive.At
	isAcked := isEarlier && (e.Kind == Write || e.Kind == Delete) && e.Outcome == history.OK.String()
	isSameNode := slices.ContainsFunc(e.Nodes, func(node string) bool { return slices.Contains(decisive.Nodes, node) })
	switch {
	case s == check.Acked && isAcked:
		return "the last acknowledged change before"
	case s == check.AckedByNode && isAcked && isSameNode:
		return "acknowledged by this node"
	case s == check.ShownByNode && isEarlier && e.Kind == Reading && isSameNode && !equalValues(e, decisive):
		return "the last reading of this node with another state"
	}
	return ""
}

// noteDisappearance finds the last reading that shows the value of a write, and the next one of the same nodes, which does not.
func noteDisappearance(events []Event, write int) {
	last, nodes := -1, []string{}
	for i, e := range events {
		var showing []string
		for _, s := range e.Shown {
			if slices.Contains(s.Values, events[write].Value) {
				showing = append(showing, s.Node)
			}
		}
		if len(showing) > 0 {
			last, nodes = i, showing
		}
	}
	if last < 0 {
		return
	}
	events[last].Note = "the last reading with this value"
	for i := last + 1; i < len(events); i++ {
		e := &events[i]
		if e.Kind == Reading && slices.ContainsFunc(e.Nodes, func(node string) bool { return slices.Contains(nodes, node) }) {
			e.Note = "the first reading without this value"
			return
		}
	}
}

// equalValues reports whether two readings show the same on the nodes that both include.
func equalValues(a, b Event) bool {
	for _, x := range a.Shown {
		for _, y := range b.Shown {
			if x.Node == y.Node && x.Error == "" && !slices.Equal(x.Values, y.Values) {
				return false
			}
		}
	}
	return true
}

// decisive finds the event of the key that decides a finding.
func (k keyHistory) decisive(c check.Checker, f metrics.Finding) mark {
	d := c.Decisive
	m := mark{note: cmp.Or(d.Note, f.Reason), support: d.Contradicts, isNode: d.Event == check.AtReadingOfNode}
	switch d.Event {
	case check.AtArrival:
		m.at = k.lastArrival()
	case check.AtLastWrite:
		for _, op := range metrics.MustSurvive(k.History) {
			if k.valueOf(op.Hash) != "" {
				m.at = op.Returned
			}
		}
		if m.at == 0 { // a later delete or fault has ended the promise
			m.at = search{c, f, k.concerns}.firstFailure(k.History)
		}
	default:
		m.at = search{c, f, k.concerns}.firstFailure(k.History)
	}
	return m
}

// lastArrival returns the end of the last reading that shows the key on a node that lacked it the time before.
func (k keyHistory) lastArrival() time.Duration {
	ordered := slices.Clone(k.Observations)
	slices.SortStableFunc(ordered, func(a, b history.Observation) int { return cmp.Compare(a.Began, b.Began) })
	lacks, arrived := map[int]bool{}, time.Duration(0)
	for _, o := range ordered {
		if !o.Readable() {
			continue
		}
		if lacks[o.Node] && len(o.Rows) > 0 {
			arrived = o.Ended
		}
		lacks[o.Node] = len(o.Rows) == 0
	}
	return arrived
}
