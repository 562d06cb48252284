package metrics_test

import (
	"testing"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

func TestEffectOnARequest(t *testing.T) {
	roles := history.Roles{{Name: "api", Count: 1}, {Name: "db", Count: 1}}
	for want, w := range map[string]history.FaultWindow{
		"api/node0 → db/node1: COMMIT: response lost (the first of 2); next, api/node0 sent BEGIN, UPDATE jobs": {
			Facts:    map[string]int64{history.RequestsHit: 2},
			Requests: []history.RequestHit{{To: 1, Name: "COMMIT", Outcome: "response lost", Next: []string{"BEGIN", "UPDATE jobs"}}},
		},
		"killed before the response to api/node0 → db/node1: COMMIT; api/node0 sent no further request": {
			Killed:   true,
			Requests: []history.RequestHit{{To: 1, Name: "COMMIT", Outcome: "response held"}},
		},
	} {
		w.Effective = true
		if got := metrics.DescribeEffect(w, roles); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
