package metrics

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"chaosctl/metrics/history"
)

// Liveness sums up the liveness checks of a cycle.
type Liveness struct {
	Checks int      `json:"checks"`
	Served []string `json:"served"` // the operations that were acknowledged
	// Unserved lists the required operations that never were, and Declined those that were, but not after the last fault.
	Unserved []history.Unserved `json:"unserved,omitempty"`
	Declined []history.Unserved `json:"declined,omitempty"`
}

func livenessOf(h *history.History) *Liveness {
	if len(h.Liveness) == 0 {
		return nil
	}
	servedAt := map[string]time.Duration{}
	for _, check := range h.Liveness {
		for _, name := range check.Served {
			servedAt[name] = check.Ended
		}
	}
	for i := range h.Operations {
		op := &h.Operations[i]
		name := op.ID
		if h.Expectations.Family != history.Applications {
			name = op.Kind.String()
		}
		if op.Outcome == history.OK && (h.HasRows() || h.Expectations.Family == history.Applications) {
			servedAt[name] = max(servedAt[name], op.Returned)
		}
	}
	l := &Liveness{Checks: len(h.Liveness), Served: append([]string{}, slices.Sorted(maps.Keys(servedAt))...)}
	recovered := h.UndisturbedFrom(history.Unbounded)
	isListed := map[string]bool{}
	for _, check := range slices.Backward(h.Liveness) {
		for _, u := range check.Unserved {
			at, wasServed := servedAt[u.Operation]
			switch {
			case isListed[u.Operation]:
			case !wasServed:
				l.Unserved = append(l.Unserved, u)
			case at < recovered && check.Began >= recovered:
				l.Declined = append(l.Declined, u)
			}
			isListed[u.Operation] = true
		}
	}
	return l
}

// operationCoverage finds the operations that a campaign has not tested.
type operationCoverage map[string]*operationState

type operationState struct {
	isServed, hasRecovered bool
	problem                string
}

func (c *operationCoverage) of(name string) *operationState {
	if *c == nil {
		*c = operationCoverage{}
	}
	if (*c)[name] == nil {
		(*c)[name] = &operationState{}
	}
	return (*c)[name]
}

func (c *operationCoverage) add(r Record) {
	if r.Liveness == nil {
		return
	}
	for _, name := range r.Liveness.Served {
		state := c.of(name)
		state.isServed = true
		if !slices.ContainsFunc(r.Liveness.Declined, func(u history.Unserved) bool { return u.Operation == name }) {
			state.hasRecovered = true
		}
	}
	for _, u := range slices.Concat(r.Liveness.Unserved, r.Liveness.Declined) {
		state := c.of(u.Operation)
		state.problem = max(state.problem, u.Error) // the order of the records must not matter
	}
}

// summarize keeps a mistake in an operation from passing for a test of it.
func (c operationCoverage) summarize(s *Summary) {
	isPass := s.Verdict == Pass // else there are better reasons
	for _, name := range slices.Sorted(maps.Keys(c)) {
		switch state := c[name]; {
		case !isPass || state.hasRecovered:
		case state.isServed:
			s.Notes = append(s.Notes, fmt.Sprintf("the operation %q is untested after the faults, because it was only declined: %.200q", name, state.problem))
		default:
			text := fmt.Sprintf("the operation %q never succeeded, so correct its description or the service: %.200q", name, state.problem)
			s.Verdict = Inconclusive
			s.Reasons = append(s.Reasons, text)
			s.Notes = append(s.Notes, text)
		}
	}
}
