package model

import (
	"fmt"

	"chaosctl/internal/sys/outage"
	"chaosctl/metrics/history"
)

// stuckOperations finds an operation of an application that a node keeps failing, although it has served that one before.
func (m *Model) stuckOperations(owed []*history.Operation) []Wait {
	if m.Expectations.Family != history.Applications {
		return nil
	}
	type class struct {
		node int
		name string
	}
	hasServed, runs, tries := map[class]bool{}, map[class]Interval{}, map[class]int{}
	for i := range m.Operations {
		if op := &m.Operations[i]; op.Outcome == history.OK {
			hasServed[class{m.server(op.Node), op.ID}] = true
		}
	}
	limit, lastAck := m.Expectations.MaxRecovery, map[int]*history.Operation{}
	for _, op := range owed {
		c := class{m.server(op.Node), op.ID}
		if isAck(op) {
			lastAck[c.node] = op
		}
		switch run := runs[c]; {
		case !op.IsServerError():
			tries[c] = 0
		case tries[c] == 0 || op.Invoked-run.Until > limit/4:
			runs[c], tries[c] = Interval{op.Invoked, op.Returned}, 1
		case op.Invoked >= run.Until:
			runs[c], tries[c] = Interval{run.From, op.Returned}, tries[c]+1
		}
		isInService := lastAck[c.node] != nil && lastAck[c.node].Returned > runs[c].From+limit/2 // else it may no longer lead
		if tries[c] >= outage.MinTries && runs[c].Length() > limit && hasServed[c] && isInService {
			what := fmt.Sprintf("an outage in which %s failed every operation %s", m.nameOf(c.node), c.name)
			return []Wait{{Interval: runs[c], What: what, hasTimeouts: op.Returned-op.Invoked >= minTimeout}}
		}
	}
	return nil
}
