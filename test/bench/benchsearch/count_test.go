package main

import (
	"maps"
	"testing"
	"time"

	"chaosctl/metrics/history"
)

func TestOnlyFaultsThatTestSomethingCount(t *testing.T) {
	at := func(when time.Duration, fault string) history.FaultWindow {
		return history.FaultWindow{Fault: fault, InjectStarted: when, Effective: true}
	}
	request := func(when time.Duration, kind history.OpKind, outcome history.Outcome) history.Operation {
		return history.Operation{Kind: kind, Outcome: outcome, Invoked: when, Sent: when, Returned: when + 1}
	}
	counts := faultCounts{}
	counts.add(&history.History{
		FaultWindows: []history.FaultWindow{
			at(20, "after_ack()"), at(10, "first()"), at(30, "after_read()"), at(40, "after_refusal()"), at(50, "in_start()"),
			at(60, "after_start()"), at(70, "aimed(during=start)"),
			{Fault: "action()", InjectStarted: 15, Effective: true, Action: true},
			{Fault: "without_effect()", InjectStarted: 16},
		},
		Operations: []history.Operation{
			request(12, history.Write, history.OK), request(22, history.Read, history.OK), request(32, history.Write, history.Refused),
		},
		Restarts: []history.Restart{{Started: 45, Ready: 55}},
	})
	if want := (faultCounts{"first": 1, "after_ack": 1, "in_start": 1, "aimed": 1}); !maps.Equal(counts, want) {
		t.Errorf("got %v, want %v", counts, want)
	}
}

func TestNoKindCountsForMoreThanHalf(t *testing.T) {
	for want, counts := range map[int]faultCounts{0: {"kill": 500}, 10: {"kill": 500, "pause": 2, "stop": 3}, 9: {"kill": 4, "pause": 2, "stop": 3}} {
		if got := counts.total(); got != want {
			t.Errorf("%v count as %d, want %d", counts, got, want)
		}
	}
}
