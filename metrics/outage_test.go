package metrics_test

import (
	"slices"
	"testing"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

func TestLongestOutage(t *testing.T) {
	const milli = time.Millisecond
	write := func(outcome history.Outcome, from, until time.Duration) history.Operation {
		return history.Operation{Outcome: outcome, Invoked: from * milli, Returned: until * milli}
	}
	stage := func(name string, from, until time.Duration) history.StageInterval {
		return history.StageInterval{Name: name, Began: from * milli, Ended: until * milli}
	}
	const ok, lost = history.OK, history.Unknown
	partition := history.FaultWindow{Effective: true, InjectStarted: 100 * milli, ActiveFrom: 100 * milli, HealStarted: 13545 * milli, Healed: 13545 * milli}
	kill := history.FaultWindow{Effective: true, Killed: true, InjectStarted: 100 * milli, ActiveFrom: 100 * milli, HealStarted: 101 * milli, Healed: 101 * milli}
	restart := []history.StageInterval{stage("load", 0, 1000), stage("settle_a", 1000, 9000), stage("restart", 9000, 11000), stage("recover", 11000, 12000)}
	type writes = []history.Operation
	for name, test := range map[string]struct {
		fault  history.FaultWindow
		stages []history.StageInterval
		writes writes
		want   metrics.Outage
	}{
		"includes the fault":  {partition, nil, writes{write(lost, 100, 5000), write(lost, 5000, 13700), write(ok, 13700, 13800)}, metrics.Outage{MS: 13700, FromMS: 100}},
		"one slow write":      {partition, nil, writes{write(ok, 99, 13600)}, metrics.Outage{MS: 13500, FromMS: 100}},
		"never ends":          {partition, nil, writes{write(lost, 200, 20000)}, metrics.Outage{MS: 19800, FromMS: 200, Open: true}},
		"idle clients":        {partition, nil, writes{write(ok, 9000, 9005)}, metrics.Outage{MS: 5, FromMS: 9000}},
		"one client hangs":    {partition, nil, writes{write(lost, 100, 20000), write(ok, 200, 205)}, metrics.Outage{MS: 5, FromMS: 200}},
		"no node to probe":    {kill, nil, writes{write(ok, 5090, 5100)}, metrics.Outage{MS: 5000, FromMS: 100}},
		"spans the restart":   {kill, restart, writes{write(lost, 100, 110), write(ok, 11090, 11100)}, metrics.Outage{MS: 3000, FromMS: 100}},
		"a last probe failed": {kill, restart, writes{write(ok, 110, 120), write(lost, 121, 990), write(ok, 11090, 11100)}, metrics.Outage{MS: 20, FromMS: 100}},
	} {
		h := history.History{FaultWindows: []history.FaultWindow{test.fault}, Stages: test.stages, Operations: slices.Concat(writes{write(ok, 0, 99)}, test.writes)}
		if got := metrics.LongestOutage(&h); got == nil || *got != test.want {
			t.Errorf("%s: got %+v, want %+v", name, got, test.want)
		}
	}
}

func TestGateForOutages(t *testing.T) {
	gate, err := metrics.ParseGate("outage_max<2s")
	if err != nil {
		t.Fatal(err)
	}
	for outage, want := range map[metrics.Outage]metrics.Verdict{
		{MS: 1900}: metrics.Pass, {MS: 2100}: metrics.Fail, {MS: 1900, Open: true}: metrics.Inconclusive, {MS: 2100, Open: true}: metrics.Fail,
	} {
		s := metrics.Summarize(metrics.CampaignInfo{Gates: []metrics.Gate{gate}}, []metrics.Record{{Cycle: 1, Outage: &metrics.Outage{MS: 5}}, {Cycle: 2, Outage: &outage}})
		if s.Gates[0].Verdict != want || s.LongestOutage.Cycle != 2 || *s.OutageMax != outage.MS {
			t.Errorf("%+v: got %+v and %+v, want %v", outage, s.Gates[0], s.LongestOutage, want)
		}
	}
}
