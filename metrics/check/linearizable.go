package check

import (
	"context"
	"maps"
	"slices"
	"time"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/index"
	"chaosctl/metrics/internal/linear"
	"chaosctl/metrics/internal/model"
)

// linearizableTimeout limits the search for an order, which takes exponential time in the worst case.
const linearizableTimeout = 5 * time.Second

func linearizableChecker() Checker {
	return Checker{
		Name:       "linearizable",
		Definition: "The operations on each key have an order that agrees with real time and explains every read.",
		Title:      "Operations are not linearizable",
		Signature:  staleData,
		Guarantee:  "linearizable",
		Family:     history.Rows,
		Check:      modeled(linearizable),
		Decisive:   Decisive{Rank: 230, Event: AtFirstReading, Note: "no order of the operations explains this result"},
	}
}

// linearizable runs only if the system guarantees it, because the search is expensive.
func linearizable(x *model.Model) metrics.Finding {
	if !x.Expectations.Guarantees.Linearizable {
		return NotTested("the system does not guarantee it")
	}
	return perField(linearizableKeys)(x)
}

func linearizableKeys(n *model.Rows) metrics.Finding {
	keys, registers := readRegisters(n)
	if len(keys) == 0 {
		return NotTested("no read was answered")
	}
	ctx, cancel := context.WithTimeout(context.Background(), linearizableTimeout)
	defer cancel()
	var violations, undecided []string
	var limit string
	for i, result := range linear.Check(ctx, "", registers) {
		switch result.Verdict {
		case metrics.Fail:
			violations = append(violations, keys[i])
		case metrics.Inconclusive:
			undecided, limit = append(undecided, keys[i]), result.Limit
		}
	}
	// The search ignores deletes that found no row, and lets a rollback undo even a change that began after it.
	violations = each.Unique(append(violations, n.StaleReads(model.ServiceSession).Stale...))
	switch slices.SortFunc(violations, index.CompareKeys); {
	case len(violations) > 0:
		return fail(true, violations, "the operations on %d of %d keys have no order that agrees with real time", len(violations), len(keys))
	case len(undecided) > 0:
		return withKeys(inconclusive(true, "no order was found or excluded for the operations on %d of %d keys within %s",
			len(undecided), len(keys), limit), undecided)
	}
	return withNumber(pass(true), "keys_read", len(keys))
}

// readRegisters returns the keys that were read, and the operations on each.
func readRegisters(n *model.Rows) (keys []string, registers [][]linear.Operation[string]) {
	byKey := map[string][]linear.Operation[string]{}
	for i := range n.Operations {
		if op, ok := registerOperation(&n.Operations[i]); ok {
			byKey[n.Operations[i].Key] = append(byKey[n.Operations[i].Key], op)
		}
	}
	for _, key := range slices.SortedFunc(maps.Keys(byKey), index.CompareKeys) {
		if slices.ContainsFunc(byKey[key], func(op linear.Operation[string]) bool { return op.Kind == linear.Read }) {
			for _, r := range n.Model.Rollbacks {
				byKey[key] = append(byKey[key], linear.Operation[string]{Kind: linear.Forget, Call: int64(r.From), Return: int64(r.Until)})
			}
			keys, registers = append(keys, key), append(registers, byKey[key])
		}
	}
	return keys, registers
}

// registerOperation converts an operation, and reports whether it may have changed or shown the value.
func registerOperation(op *history.Operation) (linear.Operation[string], bool) {
	o := linear.Operation[string]{Kind: linear.Write, Expected: op.Expected, Value: op.Hash, Call: int64(op.Invoked), Return: int64(op.EffectUntil())}
	switch {
	case op.Kind == history.Read:
		o.Kind = linear.Read
		return o, op.Outcome == history.OK
	case op.Mismatch:
		o.Kind, o.Return = linear.Mismatch, int64(op.Returned)
	case op.Kind == history.Delete:
		o.Value = ""
	case op.Expected != "":
		o.Kind = linear.Swap
	}
	return o, op.Outcome != history.Refused || op.Mismatch
}
