package check_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
)

// randomOverwrites returns a random cycle in which a few keys are written, deleted and read in up to two
// namespaces.
func randomOverwrites(r *rand.Rand) *history.History {
	chance := func(percent int) bool { return r.IntN(100) < percent }
	span := func() (time.Duration, time.Duration) {
		from := time.Duration(r.IntN(40)) * ms
		return from, from + time.Duration(1+r.IntN(8))*ms
	}
	h := &history.History{
		Expectations: history.Expectations{
			Nodes: 3, Quorum: 2 + r.IntN(2), SettleLimit: time.Duration(r.IntN(9)) * ms, Workload: "upserts",
			Guarantees: history.Guarantees{Durable: true, Convergent: true, CatchesUp: true},
		},
	}
	if chance(50) {
		h.OtherNamespaces = []string{"b"}
	}
	for range 1 + r.IntN(2) {
		w := history.FaultWindow{Effective: chance(90), InjectStarted: time.Duration(r.IntN(30)) * ms}
		w.ActiveFrom, w.HealStarted, w.Healed = w.InjectStarted+1, w.InjectStarted+12*ms, w.InjectStarted+13*ms
		node := []int{r.IntN(3)}
		w.Nodes = node
		switch r.IntN(3 - len(h.Exits)) { // a dead node cannot be killed
		case 0:
			w.Isolated = node
		case 1:
			w.Stopped = node
		default:
			w.Killed, w.Nodes = true, []int{0}
			h.Exits = append(h.Exits, history.Exit{Node: 0, Expected: true, At: w.ActiveFrom})
			h.Restarts = append(h.Restarts, history.Restart{
				Node: 0, Started: w.ActiveFrom + 1, Ready: w.ActiveFrom + 2, Rejoined: w.InjectStarted + time.Duration(1+r.IntN(20))*ms,
			})
		}
		h.FaultWindows = append(h.FaultWindows, w)
	}
	for i := range 3 + r.IntN(6) {
		op := acked(i, r.IntN(3), 0)
		op.Process, op.Key, op.Hash = i, fmt.Sprintf("k%d", r.IntN(3)), fmt.Sprintf("v%d", i)
		op.Invoked, op.Returned = span()
		op.Sent = op.Invoked
		if chance(25) {
			op.Outcome = history.Outcome(r.IntN(3))
		}
		if chance(30) {
			op.Kind, op.Hash = history.OpKind(1+r.IntN(2)), ""
		}
		if len(h.OtherNamespaces) > 0 && chance(40) {
			op.Namespace = "b"
		}
		h.Operations = append(h.Operations, op)
	}
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.ID = "id-" + op.Key; op.Kind != history.Read || chance(30) {
			continue
		}
		if shown := h.Operations[r.IntN(len(h.Operations))]; shown.Kind == history.Write && shown.Key == op.Key && shown.Namespace == op.Namespace {
			op.Hash = shown.Hash
		}
	}
	for i := range 12 {
		o := history.Observation{Node: i % 3, Stage: history.DuringPoll, Pages: 1}
		if i >= 9 {
			o.Stage = history.AtFinal
		}
		o.Began, o.Ended = span()
		if o.Stage == history.AtFinal {
			o.Began, o.Ended = 60*ms, 61*ms
		}
		if chance(5) {
			o.Error = "unreadable"
		}
		for _, name := range append([]string{""}, h.OtherNamespaces...) {
			o.Namespace, o.Rows = name, nil
			for k := range 3 {
				if i := r.IntN(len(h.Operations) + 2); i < len(h.Operations) {
					key := fmt.Sprintf("k%d", k)
					if values := slices.DeleteFunc(slices.Clone(h.Operations), func(op history.Operation) bool { return op.Key != key || op.Kind != history.Write }); len(values) > 0 {
						op := values[r.IntN(len(values))]
						if op.Namespace == name || chance(10) {
							o.Rows = append(o.Rows, history.Row{Key: key, Hash: op.Hash})
						}
					}
				}
			}
			h.Observations = append(h.Observations, o)
		}
	}
	return h
}

// The reference implementations look at every operation and every read for each key.

func naiveEnd(op history.Operation) time.Duration {
	if op.Outcome == history.OK {
		return op.Returned
	}
	return time.Hour
}

// forEachKey returns the keys of all namespaces that break a property.
func forEachKey(h *history.History, bad func(ops []history.Operation, reads []history.Observation, key string) bool) []string {
	var keys []string
	for _, name := range append([]string{""}, h.OtherNamespaces...) {
		var reads []history.Observation
		for _, o := range h.Observations {
			if o.Namespace == name && o.Error == "" {
				reads = append(reads, o)
			}
		}
		for k := range 3 {
			key := fmt.Sprintf("k%d", k)
			var ops []history.Operation
			for _, op := range h.Operations {
				if op.Namespace == name && op.Key == key && op.Outcome != history.Refused && op.Kind != history.Read {
					ops = append(ops, op)
				}
			}
			if bad(ops, reads, key) {
				if name != "" {
					key = name + "/" + key
				}
				keys = append(keys, key)
			}
		}
	}
	return keys
}

func mayBeDeleted(ops []history.Operation, w history.Operation, at time.Duration) bool {
	return slices.ContainsFunc(ops, func(d history.Operation) bool {
		return d.Kind == history.Delete && d.Invoked <= at && naiveEnd(d) >= w.Invoked
	})
}

func naiveRequired(ops []history.Operation) []history.Operation {
	var required []history.Operation
	for _, w := range ops {
		if w.Kind == history.Write && w.Outcome == history.OK && !mayBeDeleted(ops, w, time.Hour) {
			required = append(required, w)
		}
	}
	return required
}

// shownAs returns the write whose value a read shows for a key.
func shownAs(ops []history.Operation, o history.Observation, key string) (history.Operation, bool) {
	for _, r := range o.Rows {
		for _, op := range ops {
			if r.Key == key && op.Kind == history.Write && op.Hash == r.Hash {
				return op, true
			}
		}
	}
	return history.Operation{}, false
}

func finalOnly(reads []history.Observation) []history.Observation {
	return slices.DeleteFunc(slices.Clone(reads), func(o history.Observation) bool { return o.Stage != history.AtFinal })
}

func naiveLostUpdates(h *history.History) []string {
	return forEachKey(h, func(ops []history.Operation, reads []history.Observation, key string) bool {
		older, newer := 0, 0
		for _, o := range finalOnly(reads) {
			shown, there := shownAs(ops, o, key)
			isStale := slices.ContainsFunc(ops, func(last history.Operation) bool {
				isDeleted := slices.ContainsFunc(ops, func(d history.Operation) bool {
					return d.Kind == history.Delete && d.Outcome == history.OK && d.Invoked >= last.Invoked
				})
				return last.Outcome == history.OK && !isDeleted && (there && naiveEnd(shown) < last.Invoked || !there && !mayBeDeleted(ops, last, o.Ended))
			})
			if !isStale {
				newer++
			} else if there {
				older++
			}
		}
		return len(finalOnly(reads)) == 3 && older > 0 && newer == 0
	})
}

func naiveResurrected(h *history.History) []string {
	return forEachKey(h, func(ops []history.Operation, reads []history.Observation, key string) bool {
		return slices.ContainsFunc(finalOnly(reads), func(o history.Observation) bool {
			shown, there := shownAs(ops, o, key)
			return there && slices.ContainsFunc(ops, func(d history.Operation) bool {
				return d.Kind == history.Delete && d.Outcome == history.OK && naiveEnd(shown) < d.Invoked
			})
		})
	})
}

func naiveRegressed(h *history.History) []string {
	sameLife := func(a, b history.Observation) bool {
		return !slices.ContainsFunc(h.FaultWindows, func(w history.FaultWindow) bool {
			return w.Killed && a.Node == 0 && a.Began < w.ActiveFrom && b.Ended >= w.ActiveFrom
		})
	}
	return forEachKey(h, func(ops []history.Operation, reads []history.Observation, key string) bool {
		for _, a := range reads {
			for _, b := range reads {
				if a.Node != b.Node || b.Began < a.Ended || !sameLife(a, b) {
					continue
				}
				first, seen := shownAs(ops, a, key)
				later, still := shownAs(ops, b, key)
				if seen && first.Outcome == history.OK && (!still && !mayBeDeleted(ops, first, b.Ended) || naiveEnd(later) < first.Invoked) {
					return true
				}
			}
		}
		return false
	})
}

func naiveLate(h *history.History) []string {
	return forEachKey(h, func(ops []history.Operation, reads []history.Observation, key string) bool {
		required := naiveRequired(ops)
		for node := range 3 {
			var quiet, acked, last time.Duration = 0, time.Hour, 0
			for _, w := range h.FaultWindows {
				quiet = max(quiet, w.Healed)
			}
			for _, w := range h.FaultWindows {
				if w.Killed && (node == 0 || h.Expectations.Quorum == 3) {
					quiet = max(quiet, h.Restarts[len(h.Restarts)-1].Rejoined)
				}
			}
			for _, op := range required {
				acked = min(acked, op.Returned)
			}
			from := max(quiet, acked)
			there := false
			for _, o := range reads {
				if o.Node != node {
					continue
				}
				_, shown := shownAs(ops, o, key)
				if o.Stage == history.AtFinal {
					there = shown
				} else if !shown && o.Began >= from {
					last = max(last, o.Began-from)
				}
			}
			if there && last > h.Expectations.SettleLimit {
				return true
			}
		}
		return false
	})
}

func naiveLeaks(h *history.History) []string {
	var keys []string
	for _, o := range h.Observations {
		for _, r := range o.Rows {
			var key, keyElsewhere, value, valueElsewhere bool
			for _, op := range h.Operations {
				if op.Kind != history.Write || op.Key != r.Key {
					continue
				}
				here := op.Namespace == o.Namespace
				key, keyElsewhere = key || here, keyElsewhere || !here
				value, valueElsewhere = value || here && op.Hash == r.Hash, valueElsewhere || !here && op.Hash == r.Hash
			}
			if o.Error == "" && (keyElsewhere && !key || valueElsewhere && !value) {
				name := r.Key
				if o.Namespace != "" {
					name = o.Namespace + "/" + name
				}
				keys = append(keys, name)
			}
		}
	}
	return keys
}

func naiveFalseAckDegraded(h *history.History) []string {
	var keys []string
	for _, op := range h.Operations {
		var out, own int
		for peer := range 3 {
			unavailable := false
			for _, w := range h.FaultWindows {
				whole := w.Effective && op.Invoked >= w.ActiveFrom && (w.Killed || op.Returned <= w.HealStarted) && !naiveDisproved(h, w)
				affected := slices.Contains(w.Isolated, peer) || slices.Contains(w.Stopped, peer)
				if w.Killed {
					affected = peer == 0 && !slices.ContainsFunc(h.Restarts, func(r history.Restart) bool { return r.Started > w.InjectStarted && r.Rejoined <= op.Returned })
				}
				unavailable = unavailable || whole && affected
				if peer == op.Node && slices.Contains(w.Isolated, peer) && op.Invoked >= w.ActiveFrom && op.Returned <= w.HealStarted {
					own++
				}
			}
			if unavailable && peer != op.Node {
				out++
			}
		}
		if op.Kind != history.Read && op.Outcome == history.OK && own == 0 && 2-out < h.Expectations.Quorum-1 {
			keys = append(keys, op.Key)
		}
	}
	return keys
}

// naiveDisproved reports whether a node that the fault stopped acknowledged anything during it.
func naiveDisproved(h *history.History, w history.FaultWindow) bool {
	return slices.ContainsFunc(h.Operations, func(op history.Operation) bool {
		return slices.Contains(w.Stopped, op.Node) && op.Outcome == history.OK && op.Invoked >= w.ActiveFrom && op.Returned <= w.HealStarted
	})
}

func TestOverwriteCheckersAgreeWithTheirReference(t *testing.T) {
	for _, ref := range []struct {
		checker string
		naive   func(*history.History) []string
	}{
		{"lost_update", naiveLostUpdates},
		{"resurrected", naiveResurrected},
		{"monotonic_reads", naiveRegressed},
		{"stale_read", naiveStale},
		{"late_replication", naiveLate},
		{"namespace_leak", naiveLeaks},
		{"false_ack_degraded", naiveFalseAckDegraded},
	} {
		t.Run(ref.checker, func(t *testing.T) {
			broken := 0
			for seed := range uint64(2000) {
				h := randomOverwrites(rand.New(rand.NewPCG(seed, 2)))
				f := checker(ref.checker).Evaluate(h)
				var got []string
				if f.Verdict == metrics.Fail && f.Gating {
					got = f.Keys
				}
				want := ref.naive(h)
				for _, keys := range []*[]string{&want, &got} {
					slices.Sort(*keys)
					*keys = slices.Compact(*keys)
				}
				if diff := cmp.Diff(want, got, cmpopts.EquateEmpty()); diff != "" {
					t.Fatalf("seed %d (-want +got):\n%s%+v", seed, diff, h)
				}
				if len(want) > 0 {
					broken++
				}
			}
			if broken < 30 {
				t.Errorf("only %d of 2000 histories break the property", broken)
			}
		})
	}
}

func TestRecordHasTheBoundOfTheChecker(t *testing.T) {
	for seed := range uint64(500) {
		h := randomHistory(rand.New(rand.NewPCG(seed, 1)))
		verdict, findings := check.Evaluate(h)
		r := metrics.NewRecord(history.CycleInfo{}, h, verdict, findings)
		if got, known := checker("convergence").Evaluate(h).Numbers["bound"]; r.ConvergenceBound != nil && (!known || got != *r.ConvergenceBound) {
			t.Fatalf("seed %d: the finding has the bound %v, the record %v", seed, got, *r.ConvergenceBound)
		}
	}
}
