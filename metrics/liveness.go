package metrics

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

// Liveness sums up the liveness checks of a cycle.
type Liveness struct {
	Checks int      `json:"checks"`
	Served []string `json:"served"` // the operations that were acknowledged
	// Unserved lists the required operations that never were, and Declined those that were, but not after the last fault.
	Unserved []history.Unserved `json:"unserved,omitempty"`
	Declined []history.Unserved `json:"declined,omitempty"`
	// Refusals says for some of them whether the faults were the cause.
	Refusals []history.Refusal `json:"refusals,omitempty"`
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
		name := operationName(h, op)
		if op.Outcome == history.OK && (h.HasRows() || h.Expectations.Family == history.Applications) {
			servedAt[name] = max(servedAt[name], op.Returned)
		}
	}
	l := &Liveness{Checks: len(h.Liveness), Served: append([]string{}, slices.Sorted(maps.Keys(servedAt))...)}
	l.Refusals = h.Refusals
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

func operationName(h *history.History, op *history.Operation) string {
	if h.Expectations.Family == history.Applications {
		return op.ID
	}
	return op.Kind.String()
}

// LastingRefusals returns the operations that a service has declined or often failed for longer than the recovery limit. The judge needs
// the causes that they lack, in History.Refusals.
func LastingRefusals(h *history.History) []history.Refusal {
	hasWaits := slices.ContainsFunc(h.Liveness, func(c history.LivenessCheck) bool { return len(c.Waits) > 0 })
	if !hasWaits { // spares most cycles a second model
		return nil
	}
	return model.LastingRefusals(model.New(h))
}

// limitsOf returns notes about the things that a cycle could not tell apart.
func limitsOf(m *model.Model) (notes []string) {
	for _, r := range m.Refusals {
		if r.Cause == history.RefusedUnknown && !r.NeedsRate() {
			notes = append(notes, fmt.Sprintf("the operation %q was only refused after the faults, and no control shows why: %s", r.Operation, r.Evidence))
		}
	}
	if m.UnrecognizedMiss != nil {
		notes = append(notes, model.MissAdvice)
	}
	if m.ListsAtLeader {
		notes = append(notes, "the copies of followers are not verified, because only the leader can be read: describe a read_all that each node serves")
	} else if model.HidesCopies(m) && m.Expectations.Quorum > 1 {
		notes = append(notes, "the copies of shards are not verified, because any node may pass a read on: describe read_all")
	}
	return notes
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
