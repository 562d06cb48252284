package model

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"chaosctl/metrics/history"
)

func slowed(node int, from, until time.Duration) history.FaultWindow {
	return history.FaultWindow{
		Nodes: []int{node}, Touched: []int{node}, Effective: true, InjectStarted: from, ActiveFrom: from, HealStarted: until, Healed: until,
	}
}

func paused(node int, from, until time.Duration) history.FaultWindow {
	w := slowed(node, from, until)
	w.Stopped = w.Nodes
	return w
}

func TestDuties(t *testing.T) {
	type windows = []history.FaultWindow
	separated := slowed(2, 10, 20)
	separated.Groups = [][]int{{0, 1}, {2}}
	traced := slowed(2, 3*time.Millisecond, 4*time.Millisecond)
	traced.Held = true
	traced.Facts = map[string]int64{history.TracedMS: 2}
	unplaced := paused(2, 10, 20)
	unplaced.Touched = nil
	for name, test := range map[string]struct {
		h    history.History
		want string // the start of each duty, and its nodes
	}{
		"a control":         {history.History{}, "0[0 1 2]"},
		"a pause":           {history.History{FaultWindows: windows{paused(2, 10, 20)}}, "0[0 1 2] 10[0 1] 20[0 1 2]"},
		"a partition":       {history.History{FaultWindows: windows{separated}}, "0[0 1 2] 10[0 1] 20[0 1 2]"},
		"an unknown reach":  {history.History{FaultWindows: windows{unplaced}}, "0[0 1 2] 10[] 20[0 1 2]"},
		"two pauses":        {history.History{FaultWindows: windows{paused(2, 10, 30), paused(1, 20, 40)}}, "0[0 1 2] 10[0 1] 20[] 30[0 2] 40[0 1 2]"},
		"a wait for a call": {history.History{FaultWindows: windows{traced}}, "0[0 1 2] 1000000[] 4000000[0 1 2]"},
		"no leader named":   {history.History{FaultWindows: windows{slowed(2, 10, 20)}}, "0[0 1 2] 10[] 20[0 1 2]"},
		"a slow follower": {
			history.History{FaultWindows: windows{slowed(2, 10, 20)}, Leaders: []history.LeaderReport{{At: 5}}},
			"0[0 1 2] 10[0 1] 20[0 1 2]",
		},
		"a slow node is elected": {
			history.History{FaultWindows: windows{slowed(2, 10, 20)}, Leaders: []history.LeaderReport{{At: 5}, {At: 15, Node: 2}}},
			"0[0 1 2] 10[] 20[0 1 2]",
		},
		"a fault on a dead node": {
			history.History{
				FaultWindows: windows{slowed(0, 20, 30)},
				Exits:        []history.Exit{{At: 10}},
				Restarts:     []history.Restart{{Started: 35, Ready: 38, Rejoined: 40}},
			},
			"0[0 1 2] 10[1 2] 40[0 1 2]",
		},
	} {
		test.h.Expectations = history.Expectations{Nodes: 3, Quorum: 2}
		var got []string
		for _, d := range findDuties(New(&test.h)) {
			got = append(got, fmt.Sprintf("%d%v", d.From, d.nodes))
		}
		if strings.Join(got, " ") != test.want {
			t.Errorf("%s: got %v, want %s", name, got, test.want)
		}
	}
}

func TestOnlyTheOwedPartOfAWaitCounts(t *testing.T) {
	for node, want := range map[int]string{0: "[10-20 20-30]", 2: "[20-30]", anyNode: "[10-20 20-30]"} {
		wait := history.LivenessWait{Node: node, Until: 30, Attempts: []time.Duration{1, 2, 11, 12, 13, 21, 22, 23}}
		h := &history.History{
			Expectations: history.Expectations{Nodes: 3, Quorum: 2},
			FaultWindows: []history.FaultWindow{paused(2, 10, 20)},
			Liveness:     []history.LivenessCheck{{Waits: []history.LivenessWait{wait}}},
		}
		var got []string
		for _, w := range outages(New(h)) {
			got = append(got, fmt.Sprintf("%d-%d", w.From, w.Until))
		}
		if fmt.Sprint(got) != want {
			t.Errorf("node %d: got %v, want %s", node, got, want)
		}
	}
}
