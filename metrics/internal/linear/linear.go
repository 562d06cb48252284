// Package linear decides whether the operations on a register are linearizable, in bounded memory.
//
// An operation takes effect as late as possible, as in Lowe's just-in-time linearization. A state of the search is therefore small:
// the value, the open operations without effect so far, and the operations of unknown outcome that it has used up.
// Where no operation is open, the history is cut: the set of possible states is all that remains of the past.
package linear

import (
	"context"
	"fmt"
	"iter"
	"math"
	"time"

	"chaosctl/metrics"
)

// Kind is the kind of an operation.
type Kind uint8

// The kinds.
const (
	Read     Kind = iota // found Value
	Mismatch             // found another value than Expected
	Swap                 // replaced Expected with Value
	Write                // stored Value
	Forget               // made the value unknown: the next Read or Swap decides it, and until then every Mismatch is legal
)

// Unbounded is the Return of an operation of unknown outcome, which takes effect at any time after its Call, or never.
const Unbounded = math.MaxInt64

// Operation takes effect at one instant from Call to Return. Equal times claim no order.
type Operation[V comparable] struct {
	Kind            Kind
	Expected, Value V
	Call, Return    int64
}

// Result is the verdict of one register.
type Result struct {
	Verdict   metrics.Verdict
	Operation int    // of a failure: the index of the first response that no order explains, or of a later one if a limit was reached
	Limit     string // that made it inconclusive, such as "the time limit"
}

// Bytes for the states of a search.
const (
	firstBudget = 2 << 20
	fullBudget  = 128 << 20
)

// Check yields the index and the result of each register, the easy ones first.
func Check[V comparable](ctx context.Context, initial V, registers [][]Operation[V]) iter.Seq2[int, Result] {
	return func(yield func(int, Result) bool) {
		// A first round with little memory and time keeps a hard register or segment from hiding a violation in another.
		var hard []int
		for i, operations := range registers {
			share := time.Minute
			if deadline, ok := ctx.Deadline(); ok {
				share = time.Until(deadline) / 4
			}
			short, cancel := context.WithTimeout(ctx, share)
			result := newRegister(initial, operations).check(short, firstBudget)
			if cancel(); result.Verdict == metrics.Inconclusive {
				hard = append(hard, i)
			} else if !yield(i, result) {
				return
			}
		}
		for _, i := range hard {
			if !yield(i, newRegister(initial, registers[i]).check(ctx, fullBudget)) {
				return
			}
		}
	}
}

// accounting says how a search tracks operations of unknown outcome. Their subsets are many, so two approximations come first.
type accounting uint8

const (
	fewest    accounting = iota // of equal states, keep the one that used the fewest: a pass is a proof
	unlimited                   // each may take effect many times: a failure is a proof
	exact
)

func (r *register) check(ctx context.Context, budget int) Result {
	s := search{register: r, budget: budget}
	first := s.run(ctx, fewest)
	if first.Verdict == metrics.Pass || !s.hasGuessed {
		return first
	}
	second := s.run(ctx, unlimited)
	if second.Verdict == metrics.Fail && second == first {
		return second
	}
	if third := s.run(ctx, exact); third.Verdict != metrics.Inconclusive || second.Verdict != metrics.Fail {
		return third
	}
	return second
}

// run searches the whole history. After a segment that exceeds the budget, it looks for violations from the next cut on.
func (s *search) run(ctx context.Context, a accounting) Result {
	s.accounting = a
	result := Result{Verdict: metrics.Pass}
	for start, value := 0, s.initial; start < len(s.known); start, value = s.nextCut(s.dropped), anyValue {
		switch reached := s.explore(ctx, start, value); {
		case reached == len(s.known):
			return result
		case ctx.Err() != nil:
			return Result{Verdict: metrics.Inconclusive, Limit: "the time limit"}
		case s.dropped < start:
			return Result{Verdict: metrics.Fail, Operation: s.known[reached].index}
		}
		result = Result{Verdict: metrics.Inconclusive, Limit: fmt.Sprintf("the memory budget of %d MiB", s.budget>>20)}
	}
	return result
}
