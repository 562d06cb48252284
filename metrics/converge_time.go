package metrics

import (
	"slices"
	"time"

	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/index"
	"chaosctl/metrics/internal/model"
)

// convergeTimes returns how many milliseconds each node took to show the state that all nodes settled on, or
// nil for a node that did not. Surviving nodes are measured from the last heal or the last write, restarted
// nodes from their return to the cluster.
func convergeTimes(x *model.Model) map[string]*float64 {
	slowest := map[string]*float64{}
	for _, n := range x.Namespaces() {
		for node, took := range namespaceConvergeTimes(n) {
			previous, known := slowest[node]
			if !known || took == nil || previous != nil && *previous < *took {
				slowest[node] = took
			}
		}
	}
	return slowest
}

func namespaceConvergeTimes(n *model.Rows) map[string]*float64 {
	times := map[string]*float64{}
	survivors := n.LastObservationsAt(history.AtSettleA)
	state, start := newSettledState(n, survivors), lastDisturbance(n.History)
	for _, last := range survivors {
		times[history.NodeName(last.Node)] = state.reachedAfter(start, last)
	}
	all := n.LastObservationsAt(history.AtSettleB)
	state = newSettledState(n, all)
	for _, last := range all {
		if name := history.NodeName(last.Node); !slices.ContainsFunc(survivors, func(o history.Observation) bool { return o.Node == last.Node }) {
			returned := n.RejoinedAt(last.Node)
			if n.Roles.Of(last.Node).IsFrontEnd() { // it has waited for the nodes behind it
				returned = n.UndisturbedFrom(last.Began)
			}
			times[name] = state.reachedAfter(returned, last)
		}
	}
	return times
}

// settledState holds the values that the nodes had when a settling ended.
type settledState struct {
	*index.Index
	values  []int32 // by key; absent if no node has the key
	size    int     // number of keys
	matches map[*int32]bool
}

const absent = -1

// newSettledState returns nil if two nodes disagree on a value, or if an acknowledged write is on no node.
func newSettledState(n *model.Rows, last []history.Observation) *settledState {
	for _, o := range last {
		n.Rows(o) // adds all keys to the index
	}
	s := &settledState{n.Index, slices.Repeat([]int32{absent}, len(n.Keys)), 0, map[*int32]bool{}}
	for _, o := range index.Distinct(last) {
		for _, value := range n.Rows(o) {
			switch known := &s.values[n.Values[value].Key]; *known {
			case absent:
				*known = value
				s.size++
			case value:
			default:
				return nil
			}
		}
	}
	required := n.Required
	if len(last) > 0 {
		required = n.RequiredAt(last[0])
	}
	for _, op := range required {
		if value := s.values[n.KeyNumber(op.Key)]; value == absent || !n.Values[value].Possible {
			return nil
		}
	}
	return s
}

// reachedAfter returns the milliseconds from start until a node showed the state for good. last is the node's last
// read of the settling.
func (s *settledState) reachedAfter(start time.Duration, last history.Observation) *float64 {
	if s == nil || start == history.Never || !last.Readable() {
		return nil
	}
	reached := history.Never
	for _, o := range s.Observations {
		isSettling := o.Stage == history.DuringPoll || o.Stage == last.Stage
		if o.Node != last.Node || !isSettling || !o.Readable() || o.Began < start || o.Began > last.Began {
			continue
		}
		if isOwnPart := s.Expectations.Sharded && o.SameRows(last); !isOwnPart && !s.isShownBy(o) {
			reached = history.Never
		} else if reached == history.Never {
			reached = o.Ended
		}
	}
	if reached == history.Never {
		return nil
	}
	return new(Milliseconds(reached - start))
}

func (s *settledState) isShownBy(o history.Observation) bool {
	values := s.Rows(o)
	if len(values) == 0 {
		return s.size == 0
	}
	list := &values[0] // observations with the same rows share the list
	matches, known := s.matches[list]
	if !known {
		matches = s.equals(values)
		s.matches[list] = matches
	}
	return matches
}

func (s *settledState) equals(values []int32) bool {
	keys, seen := 0, index.NewSet(len(s.values))
	for _, value := range values {
		key := s.Values[value].Key
		if int(key) >= len(s.values) || s.values[key] != value {
			return false
		}
		if !seen.Has(key) {
			seen.Add(key)
			keys++
		}
	}
	return keys == s.size
}

// lastDisturbance returns when the last fault was healed or the last write ended, whichever is later. It
// returns Never if a fault was not healed.
func lastDisturbance(h *history.History) time.Duration {
	last := history.Never
	for _, w := range h.FaultWindows {
		if w.InjectStarted != history.Never && !w.IsHealed() {
			return history.Never
		}
		if !w.UntilSettled { // the nodes converge during such a fault
			last = max(last, w.Healed)
		}
	}
	for i := range h.Operations {
		if op := &h.Operations[i]; op.Kind != history.Read && !h.IsRecoveryProbe(op) {
			last = max(last, op.Returned)
		}
	}
	return last
}
