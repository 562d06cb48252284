package crashpoints

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"go.uber.org/goleak"

	"chaosctl/cluster/disk/durable"
	"chaosctl/cluster/disk/simdisk/drive"
	"chaosctl/runner/crashplan"
	"chaosctl/runner/tools/crashpoints/calls"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestSamplePrefersRareOperations(t *testing.T) {
	const writes = 5000
	var r recording
	var log operationLog
	for at := range time.Duration(writes) {
		r.Disk.Flushes = append(r.Disk.Flushes, drive.Flush{At: at})
		log.note("create", fmt.Sprint("row-", int(at)), interval{at, at})
	}
	log.note("unlink", "wal-0007", interval{3333, 3333})
	r.Operations = log.after(writes)
	points := rareFirst(r.list(true))
	near := slices.DeleteFunc(slices.Clone(points), func(p Point) bool { return p.Near == "" })
	if len(points) != maxFlushes || !points[len(points)-1].IsEnd || len(near) != flushesBefore+flushesAfter ||
		points[flushesBefore].Flush != 3334 || points[0].Near != "unlink wal-*" {
		t.Errorf("got %v", points)
	}
	if all := r.list(false); len(all) != writes {
		t.Errorf("%d of %d flushes are listed without sampling", len(all), writes)
	}
}

func TestRecordingWaitsForRareOperations(t *testing.T) {
	for period, want := range map[int]int{1: maxWrites, 300: minWrites, 1000: patience * 1000, maxWrites: maxWrites} {
		var r recorder
		writes := 0
		for writes < maxWrites && !r.hasSeenEnough(writes) {
			if writes++; writes%period == 0 {
				r.log.note("rename", "wal", interval{time.Duration(writes), time.Duration(writes)})
			}
		}
		if writes != want {
			t.Errorf("with a rename in %d writes, it ends after %d, want %d", period, writes, want)
		}
	}
}

func TestEachDistinctCallComesFirst(t *testing.T) {
	var r recording
	for at := range time.Duration(5000) {
		states := []durable.State{durable.OnlySynced, durable.Torn}
		r.Model.Flushes = append(r.Model.Flushes, durable.Flush{At: at, Call: "sync", File: "wal", States: states})
	}
	r.Model.Flushes[3333].File = "manifest"
	r.Began = map[crashplan.Phase]time.Duration{crashplan.Recovery: 4100, crashplan.LaterLoad: 4101, crashplan.Stop: 4990}
	const distinct = 5
	for seed := range uint64(20) {
		seen := map[crashplan.Call]bool{}
		for _, p := range drawPoints(r.list(true), seed)[:1+distinct] {
			seen[p.call()] = true
		}
		if len(seen) != distinct {
			t.Errorf("with the seed %d, the first points have %v", seed, seen)
		}
	}
}

func TestEndingsRespectTheFaultsThatAreLeftOut(t *testing.T) {
	var r recording
	r.Model.Flushes = []durable.Flush{{}}
	r.HasStopped = true
	r.Calls = []calls.Occurrence{{Call: crashplan.Call{Phase: crashplan.Load, Name: "rename"}}}
	for kind, ending := range map[string]crashplan.Ending{"kill": crashplan.GoesOn, "stop": crashplan.Stops, "power_cut": crashplan.Crashes} {
		c := crashCycle{task: Task{Errors: true}, without: []string{kind}}
		if got := c.chooseTrials(r); len(got) != 2 || got[0].Ending == ending || got[1].Ending == ending {
			t.Errorf("without %s: got %v", kind, got)
		}
	}
}

func TestSlowNodeGetsEachEndingOfEachCall(t *testing.T) {
	var r recording
	r.Model.Flushes = []durable.Flush{{}}
	r.HasStopped = true
	r.Ready = spareTrialTime / 2
	for _, name := range []string{"write", "write", "write", "sync"} {
		r.Calls = append(r.Calls, calls.Occurrence{Call: crashplan.Call{Phase: crashplan.Load, Name: name}})
	}
	for i := range r.Calls {
		r.Calls[i].Number = 1 + i%3
	}
	const kinds = 3 + 1 + 2 + 3 // one is the short write, and two have a full disk
	if got := affordable(orderTrials(r.trials(Task{Errors: true, FullDisk: true})), spareTrialTime); len(got) != kinds+1 {
		t.Errorf("got %v", got)
	}
}

func TestStoredRecordingsKeepTheirNumbers(t *testing.T) {
	var r recording
	r.Model.Flushes = []durable.Flush{{}}
	r.HasStopped = true
	for _, name := range []string{"write", "sync"} {
		r.Calls = append(r.Calls, calls.Occurrence{Call: crashplan.Call{Phase: crashplan.Load, Name: name}, Number: 1})
	}
	var got []string
	for _, p := range r.trials(Task{Errors: true}) {
		got = append(got, fmt.Sprint(p.Number, " ", p.Fault, " ", p.Call, " ", p.Ending, " ", p.IsShort))
	}
	want := []string{
		"1 disk_error write goes on false", "2 disk_error write goes on true", "3 disk_error write stops false", "4 disk_error write crashes false",
		"5 disk_error sync goes on false", "6 disk_error sync stops false", "7 disk_error sync crashes false",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestRareGrowthOfAFileComesEarly(t *testing.T) {
	var r recording
	for at := range time.Duration(5000) {
		r.Model.Flushes = append(r.Model.Flushes, durable.Flush{At: at, Call: "sync", File: "db", States: []durable.State{durable.OnlySynced, durable.Torn}})
	}
	r.Model.Flushes[3333].States = append(r.Model.Flushes[3333].States, durable.WithOverwrites)
	if p := drawPoints(r.list(true), 1)[1]; p.Flush != 3334 || p.Keeps != "overwrites" {
		t.Errorf("got %v after the point at the end", p)
	}
}
