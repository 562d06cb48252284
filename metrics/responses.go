package metrics

import (
	"fmt"
	"maps"
	"slices"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
)

// unexpectedResponses returns the checks with responses that were wrong, and that only count as failed requests.
func unexpectedResponses(h *history.History) []history.ResponseCheck {
	return each.Filter(h.ResponseChecks, func(c history.ResponseCheck) bool { return c.Wrong > 0 && !c.Always })
}

// responseCounter sums up the unexpected responses of a campaign, by request.
type responseCounter map[string]history.ResponseCheck

func (c *responseCounter) add(r Record) {
	if *c == nil {
		*c = responseCounter{}
	}
	for _, check := range r.UnexpectedResponses {
		sum := (*c)[check.Request]
		sum.Wrong += check.Wrong
		sum.Error = max(sum.Error, check.Error) // the order of the records must not matter
		(*c)[check.Request] = sum
	}
}

// summarize puts its notes first, because a result has room for only a few.
func (c responseCounter) summarize(s *Summary) {
	var notes []string
	for _, request := range slices.Sorted(maps.Keys(c)) {
		notes = append(notes, fmt.Sprintf("successful responses to %s that broke its expect: %d, such as: %.200s", request, c[request].Wrong, c[request].Error))
	}
	if len(notes) > 0 {
		notes = append(notes, "such a response counts as a failed request; if it is never allowed, write always in place of expect")
		s.Notes = append(notes, s.Notes...)
	}
}
