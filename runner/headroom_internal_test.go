package runner

import (
	"testing"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/profile"
	"chaosctl/runner/cycle"
	"chaosctl/runner/event"
)

func TestHeadroom(t *testing.T) {
	var h headroom
	now, busy := time.Now(), 0.0
	for i, step := range []struct {
		load    float64 // of two processors
		running int
		want    bool
	}{{0, 2, false}, {0.5, 2, true}, {0.5, 2 * maxClustersPerCore, false}, {2, 3, false}, {1.7, 3, false}, {1.5, 3, true}} {
		now, busy = now.Add(time.Second), busy+step.load
		if got := h.update(now, busy, step.running, 2); got != step.want {
			t.Errorf("step %d: %+v admits a cluster: %v", i, step, got)
		}
	}
}

func TestSuccessorNeedsRoomAtTheLastMeasurement(t *testing.T) {
	for i, c := range []struct {
		headroom
		want bool
	}{{headroom{}, true}, {headroom{load: 1000}, false}, {headroom{lacksMemory: true}, false}} {
		if got := c.admitsSuccessor(1); got != c.want {
			t.Errorf("case %d: admitted: %v", i, got)
		}
	}
}

func TestRepeatedCycleRunsBesideFewerClusters(t *testing.T) {
	h := newHeadroom()
	h.at = time.Now()
	start := delivery{from: &try{}, Event: event.Event{Type: event.StageStarted, Stage: "start"}}
	finish := delivery{from: start.from, Event: event.Event{Type: event.CycleFinished}}
	for i, step := range []struct {
		delivery
		want bool
	}{{start, true}, {finish, true}, {start, true}, {start, false}, {finish, true}} {
		h.observe(step.delivery, 8)
		if got := h.update(h.at.Add(time.Second), 0, 4, 2); got != step.want {
			t.Errorf("step %d: a fifth cluster is admitted: %v", i, got)
		}
	}
}

func TestServiceThatStartsSlowlyGetsOneClusterForEachProcessor(t *testing.T) {
	for start, want := range map[time.Duration]bool{time.Second: true, profile.SlowStart: false} {
		h := newHeadroom()
		h.at = time.Now()
		survey := metrics.Record{Profile: &profile.Profile{Survey: &profile.Survey{StartMS: start.Milliseconds()}}}
		h.observe(delivery{from: &try{}, Event: event.Event{Type: event.CycleFinished, Record: &survey}}, 2)
		if got := h.update(h.at.Add(time.Second), 0, 2, 2); got != want {
			t.Errorf("after a start of %v, a third cluster is admitted: %v", start, got)
		}
		h.awaitsControl = true
		if !h.update(h.at.Add(time.Second), 0, 2, 2) {
			t.Errorf("after a start of %v, the control for losses must wait", start)
		}
	}
}

func TestNoClusterIsAddedWhileAnApplicationStarts(t *testing.T) {
	h := newHeadroom()
	h.at = time.Now()
	h.awaitsStarts = true
	start := delivery{from: &try{}, Event: event.Event{Type: event.StageStarted, Stage: "start"}}
	warmUp := delivery{from: start.from, Event: event.Event{Type: event.StageStarted, Stage: "warmup"}}
	for i, step := range []struct {
		delivery
		want bool
	}{{delivery{}, false}, {start, false}, {warmUp, true}, {start, false}} {
		h.observe(step.delivery, 1)
		if got := h.update(h.at.Add(time.Second), 0, 1, 2); got != step.want {
			t.Errorf("step %d: a second cluster is admitted: %v", i, got)
		}
	}
}

func TestSweepHasTheProcessorsWhileNoVerdictWaits(t *testing.T) {
	h := newHeadroom()
	h.beginSweep()
	sweeping := &try{}
	sweeping.Sweep = &cycle.Sweep{}
	for i, step := range []struct {
		event.Event
		want bool
	}{
		{event.Event{Type: event.StageStarted, Stage: "start"}, true},
		{event.Event{Type: event.StageStarted, Stage: "warmup"}, false},
		{event.Event{Type: event.CycleFinished, Record: &metrics.Record{Verdict: metrics.Fail}}, true},
		{event.Event{Type: event.SweepAdvanced}, true},
		{event.Event{Type: event.SweepAdvanced, IsMinor: true}, false},
	} {
		h.observe(delivery{from: sweeping, Event: step.Event}, 1)
		if h.favorsSweep() != step.want {
			t.Errorf("step %d: the sweep is favored: %v", i, !step.want)
		}
	}
}
