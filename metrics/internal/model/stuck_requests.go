package model

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"chaosctl/internal/sys/outage"
	"chaosctl/metrics/history"
)

// stuckRequests finds a kind of request, or a key, that a node keeps failing while it is in service. Clients must have tried
// without a long pause, because rare failures may meet by chance.
func (m *Model) stuckRequests(owed []*history.Operation, writers []int) []Wait {
	if !m.HasRows() {
		return nil
	}
	type class struct {
		node int
		kind history.OpKind
		key  string // empty for all
	}
	type run struct {
		Interval
		tries int // one after the other
	}
	seen, limit := m.servedUntil(owed[0].Returned), m.Expectations.MaxRecovery
	runs, lastAck := map[class]run{}, map[int]time.Duration{}
	for _, op := range owed {
		node := m.server(op.Node)
		if op.Outcome == history.OK && op.Kind != history.Read {
			lastAck[node] = op.Returned
		}
		for _, c := range []class{{node, op.Kind, ""}, {node, op.Kind, m.Qualified(op.Namespace, op.Key)}} {
			r, isOpen := runs[c]
			switch {
			case isServed(op):
				delete(runs, c)
				continue
			case !isOpen || op.Invoked-r.Until > limit/4:
				r = run{Interval{op.Invoked, op.Returned}, 1}
			case op.Invoked >= r.Until:
				r.Until, r.tries = op.Returned, r.tries+1
			}
			runs[c] = r
			isReader := op.Kind == history.Read && slices.Contains(seen.readers, node) && (len(writers) > 0 || seen.readsAnywhere)
			isOffered := (op.Kind != history.Delete || seen.deletes) && (c.key == "" || !seen.failed[op.Kind])
			if r.Length() > limit && r.tries >= outage.MinTries && isOffered && (isReader || lastAck[node] > r.From+limit/2) {
				what := fmt.Sprintf("an outage in which %s failed every %v of %s", m.nameOf(node), op.Kind, cmp.Or(c.key, "a key"))
				return []Wait{{Interval: r.Interval, What: what}}
			}
		}
	}
	return nil
}

// stuckConsumers finds an outage of dequeues. Any one node may be the one that serves them, so all must have failed.
func (m *Model) stuckConsumers(owed []*history.Operation, down []int) []Wait {
	if m.Expectations.Family != history.Queues {
		return nil
	}
	limit, failing := m.Expectations.MaxRecovery, map[int]Interval{}
	for _, op := range owed {
		switch run, isOpen := failing[op.Node]; {
		case op.Kind != history.Read:
		case isServed(op):
			clear(failing)
		case !isOpen || op.Invoked-run.Until > limit/2:
			failing[op.Node] = Interval{op.Returned, op.Returned} // one request may hang on its own
		default:
			failing[op.Node] = Interval{run.From, op.Returned}
			all := failing[op.Node]
			for _, node := range m.Serving(down...) {
				all = all.within(failing[node])
			}
			if all.Length() > limit {
				return []Wait{{Interval: all, What: fmt.Sprintf("an outage in which every dequeue failed (%.200q)", op.Error)}}
			}
		}
	}
	return nil
}

// servedRequests records the kinds of requests that a system has served or failed.
type servedRequests struct {
	readers       []int // the nodes that had answered a read
	readsAnywhere bool  // several of them before the first fault, so not only a leader
	deletes       bool
	failed        map[history.OpKind]bool // the kinds of which a planned request failed before the first fault
}

func (m *Model) servedUntil(until time.Duration) servedRequests {
	s, first, early := servedRequests{failed: map[history.OpKind]bool{}}, m.firstFault(), map[int]bool{}
	for i := range m.Operations {
		switch op := &m.Operations[i]; {
		case !isServed(op):
			s.failed[op.Kind] = s.failed[op.Kind] || !op.Probe && op.Returned < first
		case op.Kind == history.Delete:
			s.deletes = true
		case op.Kind == history.Read && op.Returned <= until:
			if node := m.server(op.Node); !slices.Contains(s.readers, node) {
				s.readers = append(s.readers, node)
			}
			if op.Returned < first {
				early[op.Node] = true
			}
		}
	}
	s.readsAnywhere = len(early) > 1
	return s
}
