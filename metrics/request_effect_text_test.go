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
		"api/node0 → db/node1: CALL pay: response lost; the server's response was an error; " +
			"the request may be unfinished, because the caller gave up first; api/node0 sent no further request": {
			Requests: []history.RequestHit{{To: 1, Name: "CALL pay", Outcome: "response lost", Response: "error", Unfinished: "the caller gave up first"}},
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
