package metrics

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

// minErrors keeps a few requests from deciding that most requests of an operation fail.
const minErrors = 10

// ServerErrors counts the requests of an operation before the first fault of a cluster, and those that got a server error or no response.
type ServerErrors struct {
	history.Rate

	Example string `json:"example,omitempty"`
}

func (e *ServerErrors) merge(other ServerErrors) {
	e.Sent += other.Sent
	e.Failed += other.Failed
	e.Example = max(e.Example, other.Example) // the order of the records must not matter
}

// errorsWithoutFault leaves out the requests of liveness checks. They run alone, so they would outnumber the errors of a race.
func errorsWithoutFault(m *model.Model) map[string]ServerErrors {
	var counts serverErrorCounter
	for _, op := range m.WithoutFault() {
		e := ServerErrors{}
		e.Add(op.IsServerError())
		if op.IsServerError() {
			e.Example = fmt.Sprintf("%.200s", describeError(op))
		}
		counts.addTo(operationName(m.History, op), e)
	}
	for _, r := range m.Refusals {
		if r.Control.Failed > 0 {
			counts.addTo(r.Operation, ServerErrors{Rate: r.Control})
		}
	}
	return counts
}

func describeError(op *history.Operation) string {
	switch {
	case op.Code == 0:
		return cmp.Or(op.Error, "no response")
	case op.Error == "":
		return fmt.Sprintf("status %d", op.Code)
	}
	return fmt.Sprintf("status %d: %s", op.Code, op.Error)
}

// serverErrorCounter sums up ServerErrors, by operation.
type serverErrorCounter map[string]ServerErrors

func (c *serverErrorCounter) addTo(operation string, e ServerErrors) {
	if *c == nil {
		*c = serverErrorCounter{}
	}
	sum := (*c)[operation]
	sum.merge(e)
	(*c)[operation] = sum
}

func (c *serverErrorCounter) add(r Record) {
	for operation, e := range r.WithoutFault {
		c.addTo(operation, e)
	}
}

// summarize puts its notes first, because a result has room for only a few.
func (c serverErrorCounter) summarize(s *Summary) {
	var notes []string
	for _, operation := range slices.Sorted(maps.Keys(c)) {
		e := c[operation]
		if e.Failed == 0 {
			continue
		}
		(*serverErrorCounter)(&s.ErrorsWithoutFault).addTo(operation, e)
		text := fmt.Sprintf("without any fault, %v requests of the operation %q got a server error", e.Rate, operation)
		if e.Example != "" {
			text += fmt.Sprintf(", such as %q", e.Example)
		}
		notes = append(notes, text)
		if e.Failed >= minErrors && 2*e.Failed > e.Sent && s.Verdict == Pass {
			s.Verdict = Inconclusive
			s.Reasons = append(s.Reasons, text)
		}
	}
	s.Notes = append(notes, s.Notes...)
}
