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
	"chaosctl/metrics/history"
)

// randomHistory returns a random cycle with repeated keys, wrong rows, and missing or failed reads.
func randomHistory(r *rand.Rand) *history.History {
	h := &history.History{Expectations: history.Expectations{
		Nodes: 1 + r.IntN(4), Quorum: 1 + r.IntN(3), Threshold: 0.7, Guarantees: history.Guarantees{Durable: true, Convergent: true, CatchesUp: true},
	}}
	chance := func(percent int) bool { return r.IntN(100) < percent }
	h.FaultWindows = []history.FaultWindow{{
		Nodes: []int{0}, Isolated: []int{0}, Killed: chance(50), Effective: chance(90),
		InjectStarted: 30 * ms, ActiveFrom: 31 * ms, HealStarted: 60 * ms, Healed: 61 * ms,
	}}
	if h.FaultWindows[0].Killed {
		h.Restarts = []history.Restart{{Started: 86 * ms, Ready: 87 * ms, Rejoined: 88 * ms}}
	}
	for i := range r.IntN(8) {
		op := acked(i, r.IntN(h.Expectations.Nodes), time.Duration(r.IntN(80))*ms)
		op.Outcome = history.Outcome(r.IntN(3))
		if chance(10) {
			op.Key = key(r.IntN(i + 1))
		}
		h.Operations = append(h.Operations, op)
	}
	for _, stage := range []history.Stage{history.AtStart, history.AtSettleA, history.AtFirst, history.AtSettleB, history.AtFinal} {
		for node := range h.Expectations.Nodes {
			if chance(5) {
				continue
			}
			o := history.Observation{Node: node, Stage: stage, Began: 90 * ms, Ended: 91 * ms}
			if chance(5) {
				o.Error = "unreadable"
			}
			for _, op := range h.Operations {
				if chance(8) || stage == history.AtStart {
					continue
				}
				row := history.Row{Key: op.Key, ID: "id-" + op.Key, Hash: op.Hash}
				switch r.IntN(30) {
				case 0:
					row.Hash = "corrupted"
				case 1:
					row.ID = "another"
				case 2:
					row.ID = ""
				case 3:
					row.Key = fmt.Sprintf("ghost-%d", r.IntN(2))
				case 4:
					o.Rows = append(o.Rows, row)
				}
				o.Rows = append(o.Rows, row)
			}
			h.Observations = append(h.Observations, o)
		}
	}
	return h
}

// The reference implementations are slow and simple, and share no code with the checkers.

func holds(h *history.History, o history.Observation, k string) bool {
	for _, r := range o.Rows {
		for _, op := range h.Operations {
			if r.Key == k && op.Key == k && op.Outcome != history.Refused && op.Hash == r.Hash {
				return true
			}
		}
	}
	return false
}

// holdsOnlyOlder reports whether every written value that a read shows for the key of a write was acknowledged before it began.
func holdsOnlyOlder(h *history.History, o history.Observation, write history.Operation) bool {
	older, newer := false, false
	for _, r := range o.Rows {
		for _, op := range h.Operations {
			if r.Key != write.Key || op.Key != write.Key || op.Outcome == history.Refused || op.Hash != r.Hash {
				continue
			}
			if op.Outcome == history.OK && op.Returned < write.Invoked {
				older = true
			} else {
				newer = true
			}
		}
	}
	return older && !newer
}

func readable(h *history.History, stages ...history.Stage) []history.Observation {
	var found []history.Observation
	for _, o := range h.Observations {
		if o.Error == "" && slices.Contains(stages, o.Stage) {
			found = append(found, o)
		}
	}
	return found
}

func ackedKeys(h *history.History, copies func(have, unread int) bool) []string {
	end := readable(h, history.AtFinal)
	var keys []string
	for _, op := range h.Operations {
		have := 0
		for _, o := range end {
			if holds(h, o, op.Key) {
				have++
			}
		}
		if op.Outcome == history.OK && copies(have, h.Expectations.Nodes-len(end)) {
			keys = append(keys, op.Key)
		}
	}
	return keys
}

func naiveLost(h *history.History) []string {
	return ackedKeys(h, func(have, unread int) bool { return have == 0 && unread == 0 })
}

// naiveUnder counts the nodes that lack a write at the end, or before they can have got it from others.
func naiveUnder(h *history.History) []string {
	nodes, end := h.Expectations.Nodes, readable(h, history.AtFinal)
	lacking := func(readings []history.Observation, op history.Operation) int {
		return len(slices.DeleteFunc(slices.Clone(readings), func(o history.Observation) bool { return holds(h, o, op.Key) && !holdsOnlyOlder(h, o, op) }))
	}
	for _, readings := range [][]history.Observation{end, readable(h, history.AtFirst)} {
		var keys []string
		for _, op := range h.Acked() {
			isLost := slices.ContainsFunc(h.Acked(), func(other history.Operation) bool { return other.Key == op.Key && lacking(end, other) == nodes })
			if !isLost && nodes-lacking(readings, op) < min(h.Expectations.Quorum, nodes) {
				keys = append(keys, op.Key)
			}
		}
		if len(keys) > 0 {
			return keys
		}
	}
	return nil
}

func naiveCrashDurability(h *history.History) []string {
	var keys []string
	for _, w := range h.FaultWindows {
		for _, o := range readable(h, history.AtFirst) {
			for _, op := range h.Operations {
				if w.Killed && w.Effective && slices.Contains(w.Nodes, o.Node) && op.Node == o.Node &&
					op.Outcome == history.OK && op.Returned <= o.Began && (!holds(h, o, op.Key) || holdsOnlyOlder(h, o, op)) {
					keys = append(keys, op.Key)
				}
			}
		}
	}
	return keys
}

func naiveFalseAck(h *history.History) []string {
	var keys []string
	for _, op := range h.Operations {
		w := h.FaultWindows[0]
		if h.Expectations.Quorum > 1 && w.Effective && op.Node == 0 && op.Outcome == history.OK &&
			op.Invoked >= w.ActiveFrom && op.Returned <= w.HealStarted {
			keys = append(keys, op.Key)
		}
	}
	return keys
}

func naiveDiverged(h *history.History) []string {
	shows := func(o history.Observation, want history.Row) bool {
		return slices.ContainsFunc(o.Rows, func(r history.Row) bool { return r.Key == want.Key && r.Hash == want.Hash })
	}
	var keys []string
	for _, a := range readable(h, history.AtFinal) {
		for _, b := range readable(h, history.AtFinal) {
			for _, r := range a.Rows {
				if !shows(b, r) {
					keys = append(keys, r.Key)
				}
			}
		}
	}
	return keys
}

func naiveRows(h *history.History, phantom bool) []string {
	var keys []string
	for _, o := range readable(h, history.AtSettleA, history.AtFirst, history.AtSettleB, history.AtFinal) {
		for _, r := range o.Rows {
			if holds(h, history.Observation{Rows: []history.Row{r}}, r.Key) {
				continue
			}
			live, refused := false, false
			for _, op := range h.Operations {
				live = live || op.Key == r.Key && op.Outcome != history.Refused
				refused = refused || op.Key == r.Key && op.Hash == r.Hash && op.Outcome == history.Refused
			}
			if phantom == (!live || refused) {
				keys = append(keys, r.Key)
			}
		}
	}
	return keys
}

func naiveDuplicates(h *history.History) []string {
	var twice, drift []string
	for _, o := range readable(h, history.AtSettleA, history.AtFirst, history.AtSettleB, history.AtFinal) {
		for i, a := range o.Rows {
			for _, b := range o.Rows[:i] {
				if a.Key == b.Key {
					twice = append(twice, a.Key)
				}
			}
		}
	}
	for _, o := range readable(h, history.AtFinal) {
		for _, p := range readable(h, history.AtFinal) {
			for _, a := range o.Rows {
				for _, b := range p.Rows {
					if a.Key == b.Key && a.ID != b.ID && a.ID != "" && b.ID != "" {
						drift = append(drift, a.Key)
					}
				}
			}
		}
	}
	if len(twice) > 0 {
		return twice
	}
	return drift
}

func naiveNotConverged(h *history.History) []string {
	var keys []string
	acked, worst := 0, 0
	for _, op := range h.Operations {
		if op.Outcome == history.OK {
			acked++
		}
	}
	for _, o := range readable(h, history.AtSettleA) {
		absent := 0
		for _, op := range h.Operations {
			if op.Outcome == history.OK && !holds(h, o, op.Key) {
				absent++
				keys = append(keys, op.Key)
			}
		}
		worst = max(worst, absent)
	}
	if acked == 0 || float64(acked-worst)/float64(acked) >= h.Expectations.Threshold {
		return nil
	}
	return keys
}

func naiveBehind(h *history.History) []string {
	stage := history.AtSettleA
	if h.FaultWindows[0].Killed {
		stage = history.AtSettleB
	}
	moved := *h
	moved.Observations = nil
	for _, o := range readable(h, stage) {
		o.Stage = history.AtFinal
		moved.Observations = append(moved.Observations, o)
	}
	if !h.FaultWindows[0].Effective {
		return nil
	}
	keys := naiveDiverged(&moved)
	for _, o := range moved.Observations {
		for _, op := range h.Operations {
			if op.Outcome == history.OK && !holds(h, o, op.Key) {
				keys = append(keys, op.Key)
			}
		}
	}
	return keys
}

func TestCheckersAgreeWithTheirReference(t *testing.T) {
	references := []struct {
		checker string
		naive   func(*history.History) []string
	}{
		{"acked_lost", naiveLost},
		{"under_replicated", naiveUnder},
		{"crash_durability", naiveCrashDurability},
		{"false_ack", naiveFalseAck},
		{"convergence", naiveNotConverged},
		{"catches_up", naiveBehind},
		{"divergence", naiveDiverged},
		{"phantom", func(h *history.History) []string { return naiveRows(h, true) }},
		{"corrupted", func(h *history.History) []string { return naiveRows(h, false) }},
		{"duplicate", naiveDuplicates},
	}
	for _, ref := range references {
		t.Run(ref.checker, func(t *testing.T) {
			broken := 0
			for seed := range uint64(1500) {
				h := randomHistory(rand.New(rand.NewPCG(seed, 1)))
				f := checker(ref.checker).Evaluate(h)
				var got []string
				if f.Verdict == metrics.Fail {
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
				t.Errorf("only %d of 1500 histories break the property", broken)
			}
		})
	}
}
