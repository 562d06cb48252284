package check_test

import (
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// singleNode returns a cycle of one node with a round of 40 writes for each fault. After each restart, the node lacks the writes that a
// function selects.
func singleNode(faults []string, loses func(round, write int) bool) *history.History {
	h := &history.History{
		Expectations: history.Expectations{
			Nodes: 1, Quorum: 1, Writes: 40 * len(faults), Threshold: 0.995, SettleLimit: time.Second,
			Guarantees: history.Guarantees{Durable: true, Convergent: true, CatchesUp: true},
		},
		Namespace:    "chaos-c1",
		Observations: []history.Observation{reading(history.AtStart, 0, ms)},
	}
	var stored []history.Operation
	for round, fault := range faults {
		began := time.Duration(round) * 10 * time.Second
		for i := range 40 {
			op := acked(40*round+i, 0, began+time.Duration(10+10*i)*ms)
			h.Operations = append(h.Operations, op)
			stored = append(stored, op)
		}
		end := began + 410*ms
		w := history.FaultWindow{
			Fault: fault, Nodes: []int{0}, Killed: true, Effective: true, Settlings: round, Facts: map[string]int64{},
			InjectStarted: end, ActiveFrom: end + ms, HealStarted: end + ms, Healed: end + ms,
		}
		if fault == "power_cut" {
			w.Facts[history.DisksCut] = 1
			w.Unsynced = []history.UnsyncedFile{{File: "journal", Change: history.FileWritten, Bytes: 48 << 10}}
		}
		h.FaultWindows = append(h.FaultWindows, w)
		h.Exits = append(h.Exits, history.Exit{At: end + ms, Expected: true, Status: "signal: killed"})
		h.Restarts = append(h.Restarts, history.Restart{Started: end + 10*ms, Ready: end + 20*ms, Rejoined: end + 40*ms})
		stored = slices.DeleteFunc(stored, func(op history.Operation) bool { return loses(round, op.Index) })
		h.Stages = append(h.Stages, history.StageInterval{Name: "settle_b", Began: end + 50*ms, Ended: end + 2*time.Second})
		h.Observations = append(h.Observations,
			reading(history.AtFirst, 0, end+30*ms, stored...), reading(history.AtSettleB, 0, end+1900*ms, stored...))
	}
	h.Observations = append(h.Observations, reading(history.AtFinal, 0, time.Duration(len(faults))*10*time.Second, stored...))
	return h
}

func TestScopeAndShapeOfALoss(t *testing.T) {
	tail := func(_, write int) bool { return write >= 30 }
	for name, c := range map[string]struct {
		faults []string
		loses  func(round, write int) bool
		scope  metrics.Scope
		shape  string
		broken []string
	}{
		"the newest at a kill": {
			[]string{"kill"}, tail, metrics.Scope{Disk: "intact", Writes: "newest"},
			"all 10 writes of the last 95 ms before the kill; the 30 before them were kept", []string{"durable"},
		},
		"the newest at a power cut": {
			[]string{"power_cut"}, tail, metrics.Scope{Disk: "power_cut", Writes: "newest"},
			"all 10 writes of the last 95 ms before the power cut; the 30 before them were kept", []string{"durable", "synced"},
		},
		"a hole": {
			[]string{"kill"}, func(_, write int) bool { return write < 5 }, metrics.Scope{Disk: "intact", Writes: "old"},
			"all 5 writes from 0.015 to 0.055; all 35 later ones were kept", []string{"durable"},
		},
		"a few kept writes before the fault": {
			[]string{"kill"}, func(_, write int) bool { return write == 34 }, metrics.Scope{Disk: "intact"},
			"1 of the 6 writes of the last 55 ms before the kill; the 34 before them were kept", []string{"durable"},
		},
		"all since a restart": {
			[]string{"kill", "kill"}, func(_, write int) bool { return write >= 40 }, metrics.Scope{Disk: "intact", Writes: "newest"},
			"all 40 writes of the last 0.4 s before the kill; the 40 from before earlier restarts were kept", []string{"durable"},
		},
		"all that had survived": {
			[]string{"kill", "power_cut"}, func(round, _ int) bool { return round == 1 }, metrics.Scope{Disk: "power_cut", Writes: "old"},
			"all 80 writes from 0.015 to 10.405; some had survived the restart at 0.420", []string{"durable", "synced"},
		},
		"a kill after a harmless power cut": {
			[]string{"power_cut", "kill"}, func(_, write int) bool { return write >= 70 }, metrics.Scope{Disk: "intact", Writes: "newest"},
			"all 10 writes of the last 95 ms before the kill; the 30 before them were kept", []string{"durable"},
		},
	} {
		r := judged(singleNode(c.faults, c.loses))
		failures := r.Failures()
		if len(failures) != 1 || failures[0].Signature != "data loss" || failures[0].Loss == nil {
			t.Fatalf("%s: got %+v", name, failures)
		}
		s := failures[0]
		if s.Scope != c.scope || s.Loss.Shape != c.shape || !slices.Equal(r.BrokenGuarantees(), c.broken) {
			t.Errorf("%s: got %+v, %q, broken %v", name, s.Scope, s.Loss.Shape, r.BrokenGuarantees())
		}
		if len(s.Loss.Operations) != r.Lost() || (s.PowerCut != nil) != (c.scope.Disk == "power_cut") {
			t.Errorf("%s: %d marked writes, %d lost ones, and the power cut %v", name, len(s.Loss.Operations), r.Lost(), s.PowerCut)
		}
	}
}

func TestFilesThatAFailureNamesComeFirst(t *testing.T) {
	h := singleNode([]string{"power_cut"}, func(_, write int) bool { return write == 39 })
	ofKey := "rows/" + h.Operations[39].Key
	h.Output = []history.OutputLine{{At: h.FaultWindows[0].Healed, Level: history.LevelError, Line: "bad object refs/heads/main"}}
	h.FaultWindows[0].Unsynced = []history.UnsyncedFile{{File: "queue"}, {File: "info/refs"}, {File: "git/refs/heads/main"}, {File: ofKey}}
	var got []string
	for _, file := range judged(h).Failures()[0].PowerCut.Unsynced {
		got = append(got, file.File)
	}
	if want := []string{ofKey, "git/refs/heads/main", "info/refs", "queue"}; !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

func TestAnUnclearLossJoinsAClearOne(t *testing.T) {
	var b metrics.SummaryBuilder
	for i, lost := range []int{34, 3, 35} {
		r := judged(singleNode([]string{"kill"}, func(_, write int) bool { return write == lost }))
		r.Cycle = i + 1
		b.Add(r)
	}
	failures := b.Summary(metrics.CampaignInfo{}).Failures
	if len(failures) != 1 || failures[0].Writes != "old" || failures[0].Cycles != 3 || failures[0].Cycle != 2 {
		t.Errorf("got %+v", failures)
	}
}

func TestOutagesByOperation(t *testing.T) {
	wait := func(operation, problem string, isTotal bool) history.LivenessWait {
		w := history.LivenessWait{Operation: operation, Node: 2, From: 700 * ms, Until: 3000 * ms, Error: "status 500: " + problem, Total: isTotal}
		for at := w.From; at < w.Until; at += 100 * ms {
			w.Attempts = append(w.Attempts, at)
		}
		return w
	}
	type names struct{ Signature, Former, Operation string }
	for name, c := range map[string]struct {
		waits []history.LivenessWait
		line  string
		want  []names
	}{
		"two operations": {
			waits: []history.LivenessWait{wait("export", "full", false), wait("search", "no index", false)},
			want:  []names{{"outage: full", "", "export"}, {"outage: no index", "outage: full", "search"}},
		},
		"all operations": {
			waits: []history.LivenessWait{wait("export", "full", true), wait("search", "full", false)},
			want:  []names{{"outage: full", "", "all"}},
		},
		"the name of the checkout": {
			waits: []history.LivenessWait{wait("export", "cannot lock /home/ann/laptop", true)},
			want:  []names{{"outage: cannot lock *", "outage: cannot lock laptop", "all"}},
		},
		"a crash line of a node that runs on": {
			waits: []history.LivenessWait{wait("export", "full", false)}, line: "panic: oops",
			want: []names{{"crash: panic: oops", "", ""}, {"outage: full", "", "export"}},
		},
	} {
		h := killed()
		h.Checkout = "laptop"
		h.Expectations.MaxRecovery = time.Second
		h.Liveness = []history.LivenessCheck{{Began: 700 * ms, Ended: 3000 * ms, Waits: c.waits}}
		if c.line != "" {
			h.CrashLines = []history.CrashLine{{Node: 1, Line: c.line, From: 500 * ms, Until: 600 * ms}}
		}
		var got []names
		for _, s := range judged(h).Failures() {
			got = append(got, names{string(s.Signature), string(s.Former), s.Operation})
		}
		if diff := cmp.Diff(c.want, got); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
	}
}
