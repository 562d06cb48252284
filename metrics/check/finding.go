package check

import (
	"fmt"
	"slices"
	"time"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// Pass returns the finding of a property that was tested and held.
func Pass() metrics.Finding { return pass(true) }

// Fail returns the finding of a broken property. The affected keys may be nil.
func Fail(keys []string, format string, args ...any) metrics.Finding {
	return fail(true, keys, format, args...)
}

// FailAt is Fail with the indexes of the operations that prove it. They are the decisive events.
func FailAt(operations []int, format string, args ...any) metrics.Finding {
	return metrics.Finding{Verdict: metrics.Fail, Gating: true, Reason: fmt.Sprintf(format, args...), Operations: operations}
}

// failSeenAt is FailAt for a failure that was certain at a known time.
func failSeenAt(at time.Duration, operations []int, reason string) metrics.Finding {
	f := FailAt(operations, "%s", reason)
	f.SeenMS = metrics.Milliseconds(at)
	return f
}

// Inconclusive returns the finding of a cycle whose evidence is not enough. The cycle cannot pass.
func Inconclusive(format string, args ...any) metrics.Finding {
	return inconclusive(true, format, args...)
}

// NotTested returns the finding of a cycle that cannot break the property. It does not decide the verdict.
func NotTested(reason string) metrics.Finding {
	return inconclusive(false, "%s%s", notTestedPrefix, reason)
}

const notTestedPrefix = "not tested: "

func pass(gating bool) metrics.Finding {
	return metrics.Finding{Verdict: metrics.Pass, Gating: gating}
}

func inconclusive(gating bool, format string, args ...any) metrics.Finding {
	return metrics.Finding{Verdict: metrics.Inconclusive, Gating: gating, Reason: fmt.Sprintf(format, args...)}
}

func fail(gating bool, keys []string, format string, args ...any) metrics.Finding {
	f := metrics.Finding{Verdict: metrics.Fail, Gating: gating, Reason: fmt.Sprintf(format, args...)}
	return withKeys(f, keys)
}

// named gives a failure the names that its checker declares, unless it has its own.
func named(f metrics.Finding, title string, signature metrics.Signature) metrics.Finding {
	if isViolation(f) && f.Signature == "" {
		f.Title = title
		f.Signature = signature
	}
	return f
}

// asDivergence names a failure of nodes that only differ, although its checker looks for more.
func asDivergence(f metrics.Finding) metrics.Finding { return named(f, divergedTitle, diverged) }

// withKeys adds the number of affected keys and the first metrics.MaxKeys of them.
func withKeys(f metrics.Finding, keys []string) metrics.Finding {
	f.Keys = append([]string(nil), keys[:min(len(keys), metrics.MaxKeys)]...)
	return withNumber(f, "keys", len(keys))
}

// withOperations adds the affected operations: those on rows by their keys, and others by their indexes, because they may have no key.
func withOperations(f metrics.Finding, h *history.History, operations []*history.Operation) metrics.Finding {
	if !h.HasRows() {
		for _, op := range operations[:min(len(operations), metrics.MaxKeys)] {
			f.Operations = append(f.Operations, op.Index)
		}
		return f
	}
	keys := each.Map(operations, func(op *history.Operation) string { return op.Key })
	return withKeys(f, each.Unique(keys))
}

func withNumber[N int | float64](f metrics.Finding, name string, value N) metrics.Finding {
	if f.Numbers == nil {
		f.Numbers = map[string]float64{}
	}
	f.Numbers[name] = float64(value)
	return f
}

// counted returns the format of a reason that counts writes, such as "%d of %d acknowledged writes are lost". Records call only planned
// writes acknowledged, so a count that may include probes stands apart.
func counted(h *history.History, count, statement string) string {
	isAckedProbe := func(op history.Operation) bool {
		return op.Probe && op.Kind != history.Read && op.Outcome == history.OK
	}
	if slices.ContainsFunc(h.Operations, isAckedProbe) {
		return statement + " (" + count + " checked, with probes)"
	}
	return count + " " + statement
}

// noRequiredWrites is the reason of checkers that need an acknowledged write.
const noRequiredWrites = "no write was acknowledged that must still exist"
