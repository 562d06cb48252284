package check

import (
	"slices"

	"chaosctl/internal/input/clip"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// wrongResponsesCheck judges only the cycles in which a request with the condition always has got a successful response.
const wrongResponsesCheck = "wrong_responses"

func wrongResponsesChecker() Checker {
	return Checker{
		Name:       wrongResponsesCheck,
		Definition: "Every successful response meets the condition `always` of its request, also during a fault.",
		Title:      "A request gets a wrong response",
		Signature:  "wrong response",
		Check:      wrongResponses,
		Decisive:   Decisive{Rank: 57},
	}
}

func wrongResponses(x *Cycle) metrics.Finding {
	var first *history.ResponseCheck
	responses := 0
	for i, c := range x.ResponseChecks {
		if !c.Always {
			continue
		}
		responses += c.Responses
		if c.Wrong > 0 && (first == nil || c.At < first.At) {
			first = &x.ResponseChecks[i]
		}
	}
	undecided := slices.IndexFunc(x.ResponseChecks, func(c history.ResponseCheck) bool { return c.Problem != "" })
	if first == nil && undecided >= 0 {
		c := x.ResponseChecks[undecided]
		return Inconclusive("the always of %s could not be evaluated: %s", clip.Line(c.Request, maxKey), clip.Line(c.Problem, 2*maxError))
	}
	if first == nil {
		return withNumber(pass(responses > 0), "responses", responses)
	}
	request := clip.Line(first.Request, maxKey)
	f := fail(true, nil, "%d of %d successful responses to %s broke its always, the first from %s at %s: %s",
		first.Wrong, first.Responses, request, x.Roles.Label(first.Node), clock(first.At), clip.Line(first.Error, maxError))
	f.Title = "The request " + request + " gets a wrong response"
	f.Signature = metrics.Signature("wrong response: " + request)
	f.SeenMS = metrics.Milliseconds(first.At)
	return f
}
