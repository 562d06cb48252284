package linear

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/anishathalye/porcupine"

	"chaosctl/metrics"
)

type op = Operation[int]

// shape describes a random history. One operation in crashEvery has an unknown outcome.
type shape struct {
	operations, clients, values, crashEvery int
	kinds                                   []Kind
}

// generate returns a linearizable history, in the order of its effects.
func (s shape) generate(r *rand.Rand) []op {
	ops, value, recent := make([]op, s.operations), 0, 0
	for i := range ops {
		o := op{Kind: s.kinds[r.IntN(len(s.kinds))], Value: r.IntN(s.values), Call: int64(i - r.IntN(s.clients)), Return: int64(i + r.IntN(s.clients))}
		if r.IntN(s.crashEvery) == 0 {
			o.Return = Unbounded
		}
		switch o.Expected = value; {
		case o.Kind == Mismatch && recent != value:
			o.Expected = recent
		case o.Kind <= Mismatch:
			o.Kind, o.Value = Read, value
		case o.Return != Unbounded || r.IntN(2) == 0:
			value, recent = o.Value, value
		}
		ops[i] = o
	}
	return ops
}

// hasOrder asks Porcupine about the history up to a time.
func hasOrder(ops []op, until int64) bool {
	const forgotten = -1
	var history []porcupine.Operation
	for _, o := range ops {
		if o.Return > until {
			o.Return = Unbounded
		}
		if o.Call <= until && (o.Return != Unbounded || o.Kind >= Swap) {
			history = append(history, porcupine.Operation{Input: o, Call: o.Call, Return: o.Return})
		}
	}
	return porcupine.CheckOperations(porcupine.Model{Init: func() any { return 0 }, Step: func(state, input, _ any) (bool, any) {
		switch o := input.(op); {
		case o.Kind == Forget:
			return true, forgotten
		case o.Kind == Mismatch:
			return state != o.Expected, state
		case o.Kind == Read:
			return state == o.Value || state == forgotten, o.Value
		case o.Kind == Swap && state != o.Expected && state != forgotten:
			return o.Return == Unbounded, state
		default:
			return true, o.Value
		}
	}}, history)
}

func TestAgreesWithPorcupine(t *testing.T) {
	t.Parallel()
	kinds, seen := []Kind{Read, Write, Read, Swap, Swap, Mismatch, Write, Forget}, map[metrics.Verdict]int{}
	for seed := range uint64(10_000) {
		r := rand.New(rand.NewPCG(seed, 1))
		s := shape{2 + r.IntN(20), 1 + r.IntN(5), 2 + r.IntN(5), 2 + r.IntN(8), kinds[:2+r.IntN(7)]}
		ops := s.generate(r)
		for range r.IntN(8) {
			o := &ops[r.IntN(len(ops))]
			o.Value, o.Expected = r.IntN(s.values), r.IntN(s.values)
		}
		want := metrics.Fail
		if hasOrder(ops, Unbounded) {
			want = metrics.Pass
		}
		// The smaller budgets make the search depth-first, and then make it drop states.
		for _, budget := range []int{fullBudget, 100_000, 500 + r.IntN(5000)} {
			got := newRegister(0, ops).check(t.Context(), budget)
			if seen[got.Verdict]++; got.Verdict != want && (budget == fullBudget || got.Verdict != metrics.Inconclusive) {
				t.Fatalf("seed %d, budget %d: got %v, want %v: %v", seed, budget, got, want, ops)
			}
			if at := ops[got.Operation].Return; got.Verdict == metrics.Fail && (hasOrder(ops, at) || budget == fullBudget && !hasOrder(ops, at-1)) {
				t.Fatalf("seed %d, budget %d: operation %d is not the first violation: %v", seed, budget, got.Operation, ops)
			}
		}
	}
	if min(seen[metrics.Pass], seen[metrics.Fail], seen[metrics.Inconclusive]) < 500 {
		t.Errorf("too few cases of a verdict: %v", seen)
	}
}

func TestLongHistoriesNeedLittleMemory(t *testing.T) {
	t.Parallel()
	kinds := []Kind{Read, Write, Swap}
	for name, s := range map[string]shape{
		"sequential":             {50_000, 1, 5, 1 << 30, kinds},
		"concurrent":             {10_000, 5, 5, 1 << 30, kinds},
		"crashes, unique values": {10_000, 5, 1 << 30, 10, kinds},
		"crashes, few values":    {1000, 3, 5, 10, kinds},
	} {
		ops := s.generate(rand.New(rand.NewPCG(1, 2)))
		if got := newRegister(0, ops).check(t.Context(), firstBudget); got.Verdict != metrics.Pass {
			t.Errorf("%s: got %v", name, got)
		}
		ops = append(ops, op{Kind: Read, Value: -2, Call: 1e6, Return: 1e6})
		if got := newRegister(0, ops).check(t.Context(), firstBudget); got.Verdict != metrics.Fail || got.Operation != s.operations {
			t.Errorf("%s, with a wrong read: got %v", name, got)
		}
	}
}

func TestHardSegmentHidesNoViolation(t *testing.T) {
	t.Parallel()
	var wide []op
	for i := range 40 {
		wide = append(wide, op{Kind: Write, Value: i, Return: 1}, op{Kind: Read, Value: i, Return: 1})
	}
	wide = append(wide, op{Kind: Mismatch, Expected: 99, Call: 1, Return: 1}) // any write may be needed for it
	hard := append(slices.Clone(wide), op{Kind: Read, Value: 99, Return: 1})
	stale := []op{{Kind: Write, Value: 1, Call: 2, Return: 3}, {Kind: Read, Value: 2, Call: 4, Return: 5}}
	for want, ops := range map[Result][]op{
		{Verdict: metrics.Pass}: wide,
		{Verdict: metrics.Inconclusive, Limit: "the memory budget of 2 MiB"}: slices.Concat(hard, stale[:1]),
		{Verdict: metrics.Fail, Operation: 82}:                               slices.Concat(wide, stale),
		{Verdict: metrics.Fail, Operation: 83}:                               slices.Concat(hard, stale),
	} {
		if got := newRegister(0, ops).check(t.Context(), firstBudget); got != want {
			t.Errorf("got %v, want %v", got, want)
		}
	}
	for i, got := range Check(t.Context(), 0, [][]op{hard, stale}) {
		if i == 1 && got.Verdict == metrics.Fail {
			return
		}
		t.Errorf("register %d comes before the violation: %v", i, got)
	}
	t.Error("the violation was not found")
}

func TestUnknownWriteOfTheCurrentValueHidesAnother(t *testing.T) {
	t.Parallel()
	ops := []op{{Write, 0, 3, 0, 1}, {Swap, 3, 0, 1, 5}, {Write, 0, 4, 2, 6}, {Write, 0, 3, 2, Unbounded}, {Read, 0, 0, 7, 7}}
	if got := newRegister(0, ops).check(t.Context(), firstBudget); got.Verdict != metrics.Pass {
		t.Errorf("got %v", got)
	}
}
