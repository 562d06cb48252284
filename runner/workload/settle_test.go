package workload

import (
	"testing"

	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

func reading(node int, keys ...string) history.Observation {
	o := history.Observation{Node: node}
	for _, key := range keys {
		o.Rows = append(o.Rows, history.Row{Key: key, ID: "id-" + key, Hash: "h"})
	}
	return o
}

func TestSettlingFindsLostWrites(t *testing.T) {
	t.Parallel()
	h := &history.History{Operations: []history.Operation{{Key: "a", Hash: "h", Outcome: history.OK}, {Key: "b", Hash: "h", Outcome: history.OK}}}
	h.Expectations.Guarantees.Durable = true
	unreadable := history.Observation{Node: 2, Error: "connection refused"}
	for name, test := range map[string]struct {
		readings []history.Observation
		want     bool
	}{
		"on all nodes":           {[]history.Observation{reading(0, "a", "b"), reading(1, "a", "b")}, false},
		"on one node each":       {[]history.Observation{reading(0, "a"), reading(1, "b")}, false},
		"on no node":             {[]history.Observation{reading(0, "a"), reading(1, "a")}, true},
		"one node is unreadable": {[]history.Observation{reading(0, "a"), unreadable}, false},
	} {
		if got := new(rows).settled(h, test.readings) == load.Lost; got != test.want {
			t.Errorf("%s: %v, want %v", name, got, test.want)
		}
	}
}
