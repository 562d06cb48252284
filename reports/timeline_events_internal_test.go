package reports

import (
	"testing"

	"chaosctl/metrics/history"
	"chaosctl/reports/timeline"
)

func TestLastPartKeepsJSONWhole(t *testing.T) {
	for _, cause := range []string{"connection refused", `{"message": "unreadable", "reason": null}`, `[{"error": "unreadable"}]`} {
		if got := lastPart("read node 0: key k3: " + cause); got != cause {
			t.Errorf("got %q, want %q", got, cause)
		}
	}
}

func TestFailedOperationNamesItsLastStep(t *testing.T) {
	const twoSteps = `{"request":"POST /orders","response":"error","steps":[{"request":"POST /orders"},{"request":"POST /orders/7/pay"}]}`
	for _, test := range []struct {
		outcome    history.Outcome
		data, want string
	}{
		{history.Unknown, twoSteps, "at step 2 POST /orders/7/pay: "},
		{history.OK, twoSteps, ""},
		{history.Unknown, `{"request":"POST /orders"}`, ""},
		{history.Unknown, "append 7", ""},
	} {
		if got := failedStep(timeline.Event{Outcome: test.outcome.String(), Data: test.data}); got != test.want {
			t.Errorf("%v with %s: got %q, want %q", test.outcome, test.data, got, test.want)
		}
	}
}
