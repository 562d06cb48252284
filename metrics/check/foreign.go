package check

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"chaosctl/internal/input/clip"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// Limits of the finding of a checker that is not built in.
const (
	maxReason  = 2000 // bytes
	maxKey     = 256  // bytes
	maxNumbers = 50
)

// runForeign runs a checker that is not built in. It cannot change the evidence, decide whether it gates, or make a record
// unreadable. Its errors always gate, because they are problems of the harness.
func runForeign(c Checker, h *history.History, shared *memo) metrics.Finding {
	if err := c.Validate(); err != nil {
		return failure("%v", err)
	}
	found := call(c.Check, &Cycle{deepCopy(h), shared})
	f := metrics.Finding{Verdict: found.Verdict, Reason: clip.Line(found.Reason, maxReason), Numbers: cleanNumbers(found.Numbers)}
	switch found.Verdict {
	case metrics.Pass:
		f.Reason = ""
	case metrics.Inconclusive:
		f.Reason = cmp.Or(f.Reason, "the checker gave no verdict")
	case metrics.Fail, metrics.Error:
		f.Reason = cmp.Or(f.Reason, "the checker gave no reason")
	default:
		return failure("the checker returned the invalid %v", found.Verdict)
	}
	if f.Verdict != metrics.Pass {
		f.Operations = knownOperations(h, found.Operations)
		f = withCleanKeys(f, found.Keys)
	}
	if f.Verdict == metrics.Fail && 0 < found.SeenMS && found.SeenMS < metrics.Milliseconds(history.Unbounded) {
		f.SeenMS = found.SeenMS
	}
	isNotTested := f.Verdict == metrics.Inconclusive && strings.HasPrefix(f.Reason, notTestedPrefix)
	f.Gating = f.Verdict == metrics.Error || !c.ReportOnly && !isNotTested && isPromised(h.Expectations.Guarantees, c.Guarantee)
	return f
}

// call uses a goroutine, so that runtime.Goexit, as in t.Fatal, ends only the checker.
func call(check func(*Cycle) metrics.Finding, c *Cycle) metrics.Finding {
	result := make(chan metrics.Finding)
	go func() {
		f := failure("the checker ended without a finding")
		defer func() {
			if cause := recover(); cause != nil {
				f = failure("the checker panicked: %v", cause)
			}
			result <- f
		}()
		f = check(c)
	}()
	return <-result
}

func failure(format string, args ...any) metrics.Finding {
	return metrics.Finding{Verdict: metrics.Error, Gating: true, Reason: clip.Line(fmt.Sprintf(format, args...), maxReason)}
}

// isPromised reports whether a system promises a guarantee. One that no system can state counts as promised.
func isPromised(g history.Guarantees, guarantee string) bool {
	promised, isKnown := g.Has(guarantee)
	return promised || !isKnown
}

// cleanNumbers leaves out numbers that JSON cannot hold.
func cleanNumbers(numbers map[string]float64) map[string]float64 {
	var f metrics.Finding
	for _, name := range slices.Sorted(maps.Keys(numbers)) {
		if n := numbers[name]; name != "" && !math.IsNaN(n) && !math.IsInf(n, 0) && len(f.Numbers) < maxNumbers {
			f = withNumber(f, clip.Line(name, maxName), n)
		}
	}
	return f.Numbers
}

// withCleanKeys adds keys. Summaries add up the number "keys", so it must be a count.
func withCleanKeys(f metrics.Finding, keys []string) metrics.Finding {
	keys = slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return key == "" })
	count := max(len(keys), int(min(max(f.Numbers["keys"], 0), math.MaxInt32)))
	delete(f.Numbers, "keys")
	if count == 0 {
		return f
	}
	for _, key := range keys[:min(len(keys), metrics.MaxKeys)] {
		f.Keys = append(f.Keys, clip.Line(key, maxKey))
	}
	return withNumber(f, "keys", count)
}

// knownOperations returns the first metrics.MaxKeys of the indexes that the history has, each once.
func knownOperations(h *history.History, indexes []int) []int {
	if len(indexes) == 0 {
		return nil
	}
	unnamed := make(map[int]bool, len(h.Operations))
	for i := range h.Operations {
		unnamed[h.Operations[i].Index] = true
	}
	var known []int
	for _, index := range indexes {
		if unnamed[index] && len(known) < metrics.MaxKeys {
			known, unnamed[index] = append(known, index), false
		}
	}
	return known
}
