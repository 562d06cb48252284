package check_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// withReads returns a passing cycle with three reads of key 0: before, during and after its write.
func withReads() *history.History {
	h := healthy()
	h.Expectations.Workload, h.Expectations.Guarantees.Linearizable = "mixed", true
	for i, r := range []struct {
		at   time.Duration
		hash string
	}{{1 * ms, ""}, {12 * ms, history.ContentHash(key(0))}, {20 * ms, history.ContentHash(key(0))}} {
		read := acked(0, 1, r.at)
		read.Index, read.Process, read.Kind, read.Hash, read.Sent, read.Code, read.Acks = 8+i, 8+i, history.Read, r.hash, history.Never, 0, 0
		read.Returned = r.at + 2*ms
		h.Operations = append(h.Operations, read)
	}
	return h
}

func TestLinearizable(t *testing.T) {
	checkCases(t, "linearizable", map[string]testCase{
		"linearizable":                      {base: withReads, want: passes()},
		"stale read":                        {base: withReads, change: func(h *history.History) { h.Operations[10].Hash = "" }, want: fails(key(0))},
		"read from the future":              {base: withReads, change: func(h *history.History) { h.Operations[8].Hash = history.ContentHash(key(0)) }, want: fails(key(0))},
		"value never written":               {base: withReads, change: func(h *history.History) { h.Operations[9].Hash = "x" }, want: fails(key(0))},
		"older value after a newer one":     {base: withReads, change: func(h *history.History) { h.Operations[0].Returned = 40 * ms; h.Operations[10].Hash = "" }, want: fails(key(0))},
		"concurrent read without the write": {base: withReads, change: func(h *history.History) { h.Operations[9].Hash = "" }, want: passes()},
		"unknown write that is read":        {base: withReads, change: func(h *history.History) { h.Operations[0].Outcome = history.Unknown }, want: passes()},
		"unknown write that is not read":    {base: withReads, change: func(h *history.History) { unread0(h); h.Operations[0].Outcome = history.Unknown }, want: passes()},
		"refused write that is not read":    {base: withReads, change: func(h *history.History) { unread0(h); h.Operations[0].Outcome = history.Refused }, want: passes()},
		"refused write that is read":        {base: withReads, change: func(h *history.History) { h.Operations[0].Outcome = history.Refused }, want: fails(key(0))},
		"unanswered read":                   {base: withReads, change: func(h *history.History) { h.Operations[10].Hash = ""; h.Operations[10].Outcome = history.Refused }, want: passes()},
		"deleted, then absent":              {base: withReads, change: func(h *history.History) { deleteKey0(h); h.Operations[10].Hash = "" }, want: passes()},
		"deleted, then present":             {base: withReads, change: deleteKey0, want: fails(key(0))},
		"many operations":                   {base: withReads, change: manyWrites, want: passes()},
		"too many orders":                   {base: withReads, change: manyOrders, want: inconclusive(key(0))},
		"not guaranteed":                    {base: withReads, change: guaranteeNothing, want: notGating(inconclusive())},
		"swap of the current value":         {base: withReads, change: swapKey0(history.ContentHash(key(0)), history.OK), want: passes()},
		"swap of another value":             {base: withReads, change: swapKey0("x", history.OK), want: fails(key(0))},
		"swap that found another value":     {base: withReads, change: swapKey0("x", history.Refused), want: passes()},
		"swap that missed the value":        {base: withReads, change: swapKey0(history.ContentHash(key(0)), history.Refused), want: fails(key(0))},
		"unknown swap of another value":     {base: withReads, change: swapKey0("x", history.Unknown), want: passes()},
		"no reads":                          {change: func(h *history.History) { h.Expectations.Guarantees.Linearizable = true }, want: notGating(inconclusive())},
	})
}

// unread0 makes all reads of key 0 return nothing.
func unread0(h *history.History) { h.Operations[9].Hash, h.Operations[10].Hash = "", "" }

// deleteKey0 deletes key 0 between the second and the third read.
func deleteKey0(h *history.History) {
	d := acked(0, 0, 15*ms)
	d.Kind, d.Hash, d.Process, d.Returned = history.Delete, "", 20, 19*ms
	h.Operations = append(h.Operations, d)
}

// swapKey0 replaces an expected value of key 0 after the last read, unless that is not the value.
func swapKey0(expected string, outcome history.Outcome) func(*history.History) {
	return func(h *history.History) {
		op := acked(0, 0, 30*ms)
		op.Index, op.Process, op.Hash, op.Expected, op.Outcome, op.Mismatch = 20, 20, "y", expected, outcome, outcome == history.Refused
		h.Operations = append(h.Operations, op)
	}
}

// manyOrders adds concurrent writes and reads of key 0. One read is wrong, but all subsets of the writes must be tried to show it.
func manyOrders(h *history.History) {
	for i := range 401 {
		op := acked(0, 0, time.Second)
		if op.Hash = fmt.Sprint(i / 2); i%2 == 0 {
			op.Kind = history.Read
		}
		h.Operations = append(h.Operations, op)
	}
	mismatch := acked(0, 0, 2*time.Second) // any write may be needed for it
	mismatch.Expected, mismatch.Outcome, mismatch.Mismatch = "x", history.Refused, true
	h.Operations = append(h.Operations, mismatch)
}

// manyWrites adds a long series of overlapping writes of key 0.
func manyWrites(h *history.History) {
	for i := range 5001 {
		op := acked(0, 0, time.Second+time.Duration(i)*ms)
		h.Operations = append(h.Operations, op)
	}
}

// The reference tries all orders of the operations on one key.
func TestLinearizableAgreesWithItsReference(t *testing.T) {
	broken := 0
	for seed := range uint64(1500) {
		r := rand.New(rand.NewPCG(seed, 3))
		h := &history.History{Expectations: history.Expectations{Nodes: 1, Guarantees: history.Guarantees{Linearizable: true}}}
		for i := range 2 + r.IntN(4) {
			op := acked(i, 0, time.Duration(r.IntN(20))*ms)
			op.Key, op.Kind, op.Hash = "k", history.OpKind(r.IntN(3)), fmt.Sprintf("v%d", r.IntN(3))
			op.Returned = op.Invoked + time.Duration(1+r.IntN(8))*ms
			if op.Kind == history.Delete || op.Kind == history.Read && r.IntN(3) == 0 {
				op.Hash = ""
			}
			if r.IntN(4) == 0 {
				op.Outcome = history.Outcome(r.IntN(3))
			}
			h.Operations = append(h.Operations, op)
		}
		read := slices.ContainsFunc(h.Operations, func(op history.Operation) bool { return op.Kind == history.Read && op.Outcome == history.OK })
		want := read && !naiveOrder("", h.Operations)
		if got := checker("linearizable").Evaluate(h).Verdict == metrics.Fail; got != want {
			t.Fatalf("seed %d: broken is %v, want %v: %+v", seed, got, want, h.Operations)
		}
		if want {
			broken++
		}
	}
	if broken < 100 {
		t.Errorf("only %d histories have no order", broken)
	}
}

// naiveOrder reports whether the remaining operations have a valid order, given the current value.
func naiveOrder(value string, left []history.Operation) bool {
	must := func(op history.Operation) bool { return op.Outcome == history.OK }
	if !slices.ContainsFunc(left, must) {
		return true
	}
	for i, op := range left {
		blocked := slices.ContainsFunc(left, func(before history.Operation) bool {
			return must(before) && before.Returned < op.Invoked
		})
		if blocked || op.Outcome == history.Refused || op.Kind == history.Read && !must(op) {
			continue
		}
		next := op.Hash
		if op.Kind == history.Read && op.Hash != value {
			continue
		}
		if naiveOrder(next, slices.Delete(slices.Clone(left), i, i+1)) {
			return true
		}
	}
	return false
}
