package reports_test

import (
	"testing"

	"chaosctl/metrics/history"
	"chaosctl/reports"
	"chaosctl/reports/timeline"
)

func TestEventsShowRolesAndShortValues(t *testing.T) {
	value := history.Value{Hash: history.ContentHash("a\x1b"), Data: "a\x1b"}
	h := &history.History{
		Expectations: history.Expectations{Nodes: 1}, Roles: history.Roles{{Name: "db", Count: 1, Serves: true, HoldsData: true}},
		Operations: []history.Operation{{Key: "k", Hash: value.Hash, Outcome: history.OK}}, Values: []history.Value{value},
	}
	events := timeline.FromFindings(history.CycleInfo{}, h, nil, timeline.Options{Key: "k"}).Events
	if got, want := reports.EventLines(events, 1)[0].Text, `client 0 to db/node0: "a\x1b", acknowledged after 0 ms`; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if e := events[0]; e.Nodes[0] != "node0" || e.Value != value.Hash {
		t.Errorf("the identifiers have changed: %+v", e)
	}
}
