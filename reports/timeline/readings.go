package timeline

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"time"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
)

// mergeWithin is the longest time between two readings of different nodes that count as one.
const mergeWithin = 100 * time.Millisecond

// readings returns one event for each time that the nodes were read, and skips those that show nothing new. The reading that a mark
// points at is never skipped.
func readings(observations []history.Observation, show func(history.Observation) Shown, m mark) []Event {
	ordered := slices.DeleteFunc(slices.Clone(observations), func(o history.Observation) bool {
		isRepeated := o.Stage == history.DuringLoad || o.Stage == history.DuringPoll // a failure says little
		return o.Stage == history.AtStart || isRepeated && !o.Readable()
	})
	slices.SortStableFunc(ordered, func(a, b history.Observation) int { return cmp.Compare(a.Began, b.Began) })
	var events []Event
	last := map[place]Shown{}
	found := false // the reading that the mark points at; polls and the end of a settling may share one
	for len(ordered) > 0 {
		n := sizeOfRound(ordered)
		e := newReading(ordered[:n], show)
		ordered = ordered[n:]
		isDecisive := !found && e.hasReadingUntil(m.at)
		found = found || isDecisive
		isNew := isDecisive || e.Stage == string(history.AtFirst) || e.Stage == string(history.AtFinal)
		for _, shown := range e.Shown {
			previous, known := last[shown.place()]
			isNew = isNew || !known || !reflect.DeepEqual(previous, shown)
			last[shown.place()] = shown
		}
		if !isNew {
			continue
		}
		if previous := len(events) - 1; previous >= 0 && canMerge(events[previous], e) {
			events[previous].merge(e)
		} else {
			events = append(events, e)
		}
	}
	return events
}

// place is a namespace on a node.
type place struct{ node, namespace string }

func (s Shown) place() place { return place{s.Node, s.Namespace} }

// newReading combines the observations of one reading. A node with several namespaces is observed several times.
func newReading(round []history.Observation, show func(history.Observation) Shown) Event {
	e := moment(Reading, round[0].Began)
	e.Stage, e.ends = string(round[0].Stage), map[time.Duration]place{}
	for _, o := range round {
		shown := show(o)
		e.Until, e.ends[o.Ended] = max(e.Until, Offset(o.Ended)), shown.place()
		e.Nodes = each.AppendNew(e.Nodes, shown.Node)
		if i := slices.IndexFunc(e.Shown, func(other Shown) bool { return other.place() == shown.place() }); i >= 0 {
			e.Shown[i].add(shown)
		} else {
			e.Shown = append(e.Shown, shown)
		}
	}
	e.sortNodes()
	return e
}

func (e *Event) hasReadingUntil(at time.Duration) bool {
	_, found := e.ends[at]
	return found
}

func (s *Shown) add(other Shown) {
	s.Values, s.Error = append(s.Values, other.Values...), cmp.Or(s.Error, other.Error)
	if s.Rows != nil && other.Rows != nil {
		s.Rows = new(*s.Rows + *other.Rows)
	}
}

func canMerge(a, b Event) bool {
	return a.Stage == b.Stage && a.Stage != string(history.AtFirst) && time.Duration(b.At-a.Until) < mergeWithin &&
		!slices.ContainsFunc(b.Nodes, func(node string) bool { return slices.Contains(a.Nodes, node) })
}

func (e *Event) merge(other Event) {
	e.Until = max(e.Until, other.Until)
	maps.Copy(e.ends, other.ends)
	e.Nodes, e.Shown = append(e.Nodes, other.Nodes...), append(e.Shown, other.Shown...)
	e.sortNodes()
}

func (e *Event) sortNodes() {
	slices.Sort(e.Nodes)
	slices.SortFunc(e.Shown, func(a, b Shown) int {
		return cmp.Or(cmp.Compare(a.Node, b.Node), cmp.Compare(a.Namespace, b.Namespace))
	})
}

// sizeOfRound returns how many of the observations belong to one reading of the nodes: those of one stage until a node repeats. After
// a restart, each node is read by itself.
func sizeOfRound(observations []history.Observation) int {
	first, seen := observations[0], map[place]bool{}
	for i, o := range observations {
		p := place{history.NodeName(o.Node), o.Namespace}
		if o.Stage != first.Stage || seen[p] || o.Stage == history.AtFirst && o.Node != first.Node {
			return i
		}
		seen[p] = true
	}
	return len(observations)
}

// countRows shows how many rows a node has.
func countRows(o history.Observation) Shown {
	s := Shown{Node: history.NodeName(o.Node), Error: o.Error}
	if o.Readable() {
		s.Rows = new(len(o.Rows))
	}
	return s
}
