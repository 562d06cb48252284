package check_test

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
)

// script writes the history of one node. Its times are milliseconds, and an operation takes none.
type script struct{ history.History }

func newScript(family string) *script {
	return &script{history.History{Expectations: history.Expectations{
		Nodes: 1, Quorum: 1, Family: family, MaxRecovery: time.Second, Control: true, Guarantees: history.Guarantees{Durable: true, CatchesUp: true},
	}}}
}

func (s *script) add(at int, op history.Operation) *script {
	op.Index = len(s.Operations)
	op.Invoked = time.Duration(at) * time.Millisecond
	op.Sent = op.Invoked
	op.Returned = op.Invoked
	s.Operations = append(s.Operations, op)
	return s
}

// acquire asks for a TTL of 2 s. The token 0 stands for a denial.
func (s *script) acquire(at int, token int64) *script {
	event := history.LockEvent{Type: history.Acquire, Owner: fmt.Sprint(at), TTLMS: 2000, Token: &token}
	if token == 0 {
		return s.add(at, history.Operation{Data: event.String(), Outcome: history.Refused, Mismatch: true})
	}
	return s.add(at, history.Operation{Data: event.String(), Outcome: history.OK})
}

// change writes a key, which a watcher then gets at some positions.
func (s *script) change(at int, positions ...int64) *script {
	var batch history.WatchBatch
	if len(s.Operations) == 0 {
		batch.StartsAfter = new(int64(0))
	}
	for _, position := range positions {
		batch.Events = append(batch.Events, history.WatchEvent{Position: position, Key: "k", Value: fmt.Sprint(at)})
	}
	s.add(at, history.Operation{Key: "k", Data: fmt.Sprint(at), Outcome: history.OK})
	return s.add(at+1, history.Operation{Kind: history.Read, Data: batch.String(), Outcome: history.OK})
}

// fault lasts from 500 to 600 ms.
func (s *script) fault(fact string, value int64) *script {
	const from, until = 500 * time.Millisecond, 600 * time.Millisecond
	s.FaultWindows = append(s.FaultWindows, history.FaultWindow{
		Nodes: []int{0}, Effective: true, Facts: map[string]int64{fact: value}, InjectStarted: from, ActiveFrom: from, HealStarted: until, Healed: until,
	})
	return s
}

func (s *script) powerCut(isSynced bool) *script {
	const back = 700 * time.Millisecond
	s.fault(history.DisksCut, 1).FaultWindows[0].Killed = true
	s.Expectations.Guarantees.Unsynced = !isSynced
	s.Restarts = []history.Restart{{Started: back, Ready: back, Rejoined: back}}
	return s
}

func TestExcusesOfWatchesAndLocksHaveBounds(t *testing.T) {
	t.Parallel()
	held := func() *script { return newScript(history.Locks).acquire(0, 5) }
	skewed := func() *script { return held().fault(history.ClockOffsetUS, -500_000) }
	watched := func() *script { return newScript(history.Watches).change(0, 1) }
	for name, test := range map[string]struct {
		script  *script
		checker string
		fails   bool
	}{
		"early without a skew":   {held().acquire(1600, 6), "lock_exclusion", true},
		"early within the skew":  {skewed().acquire(1600, 6), "lock_exclusion", false},
		"early beyond the skew":  {skewed().acquire(1400, 6), "lock_exclusion", true},
		"early after the skew":   {skewed().acquire(3000, 6).acquire(4600, 7), "lock_exclusion", true},
		"token under a skew":     {skewed().acquire(1600, 4), "lock_tokens", true},
		"late without a fault":   {held().acquire(3100, 0), "lock_expiry", true},
		"late after an outage":   {held().powerCut(true).acquire(3600, 0), "lock_expiry", false},
		"later after an outage":  {held().powerCut(true).acquire(3800, 0), "lock_expiry", true},
		"late within the skew":   {skewed().acquire(4000, 0), "lock_expiry", false},
		"late beyond the skew":   {skewed().acquire(4200, 0), "lock_expiry", true},
		"synced lease lost":      {held().powerCut(true).acquire(800, 1), "lock_exclusion", true},
		"unsynced lease lost":    {held().powerCut(false).acquire(800, 1), "lock_exclusion", false},
		"unsynced token lost":    {held().powerCut(false).acquire(800, 1), "lock_tokens", false},
		"lease after the loss":   {held().powerCut(false).acquire(800, 1).acquire(900, 2), "lock_exclusion", true},
		"synced position lost":   {watched().powerCut(true).change(800, 1), "watch_agreement", true},
		"unsynced position lost": {watched().powerCut(false).change(800, 1), "watch_agreement", false},
		"gap before the loss":    {watched().change(10).change(20, 3).powerCut(false), "watch_gaps", true},
		"duplicated change":      {watched().fault(history.RequestsDuplicated, 1).change(550, 2, 3), "watch_repeats", false},
		"repeat after that":      {watched().fault(history.RequestsDuplicated, 1).change(650, 2, 3), "watch_repeats", true},
	} {
		checker, _ := check.Find(nil, test.checker)
		if f := checker.Evaluate(&test.script.History); (f.Verdict == metrics.Fail) != test.fails || f.Verdict == metrics.Error {
			t.Errorf("%s: %+v", name, f)
		}
	}
}

func TestTwoHoldersCiteTheReleaseOfAFormerOwner(t *testing.T) {
	t.Parallel()
	release := history.Operation{Data: history.LockEvent{Type: history.Release, Owner: "0"}.String(), Outcome: history.OK}
	s := newScript(history.Locks).acquire(0, 1).acquire(2100, 2).add(2200, release).acquire(2300, 3).add(2400, release)
	checker, _ := check.Find(nil, "lock_exclusion")
	if f := checker.Evaluate(&s.History); !slices.Equal(f.Operations, []int{3, 1, 2}) {
		t.Errorf("%+v", f)
	}
}

func TestUnavailableLockNamesItsStatus(t *testing.T) {
	t.Parallel()
	acquire := history.LockEvent{Type: history.Acquire, Owner: "last", TTLMS: 2000}.String()
	s := newScript(history.Locks).acquire(0, 1).add(4000, history.Operation{ID: history.FinalRead, Data: acquire, Outcome: history.Unknown, Code: 500})
	checker, _ := check.Find(nil, "lock_expiry")
	if f := checker.Evaluate(&s.History); f.Verdict != metrics.Inconclusive || !strings.HasSuffix(f.Reason, ": status 500") {
		t.Errorf("%+v", f)
	}
}

func TestInvariantKeepsTheNameOfANewerChecker(t *testing.T) {
	t.Parallel()
	s := newScript(history.Locks).acquire(0, 1)
	s.Checkers = check.Names(check.All(), history.Locks)
	s.Invariants = []history.Invariant{{Name: "lock_expiry"}}
	_, findings := check.Evaluate(&s.History)
	counts := map[string]int{}
	for _, f := range findings {
		counts[f.Checker]++
	}
	if counts["lock_expiry"] != 1 || counts["builtin_lock_expiry"] != 1 {
		t.Errorf("findings: %v", counts)
	}
}

// BenchmarkMillionEvents judges 200,000 changes that five watchers have received. The peak includes the history itself.
func BenchmarkMillionEvents(b *testing.B) {
	const watchers, batchSize = 5, 20
	s := newScript(history.Watches)
	var events []history.WatchEvent
	for i := range million / watchers {
		e := history.WatchEvent{Position: int64(i + 1), Key: fmt.Sprint("k", i), Value: fmt.Sprint("v", i)}
		s.add(i, history.Operation{Key: e.Key, Data: e.Value, Outcome: history.OK})
		events = append(events, e)
		if len(events) < batchSize {
			continue
		}
		for watcher := range watchers {
			batch := history.WatchBatch{Watcher: watcher, Events: events}
			if i < batchSize {
				batch.StartsAfter = new(int64(0))
			}
			s.add(i, history.Operation{Process: 1 + watcher, Kind: history.Read, Data: batch.String(), Outcome: history.OK})
		}
		events = nil
	}
	runtime.GC()
	peak := make(chan uint64)
	stop := make(chan struct{})
	go func() { peak <- largestHeap(stop) }()
	for b.Loop() {
		_, findings := check.Evaluate(&s.History)
		for _, f := range findings {
			if f.Checker == "watch_gaps" && f.Numbers["events"] != million {
				b.Fatalf("%+v", f)
			}
		}
	}
	close(stop)
	b.ReportMetric(float64(<-peak)/(1<<20), "peak-MiB")
	b.ReportMetric(b.Elapsed().Seconds()/float64(b.N), "s/op")
}
