package check

import (
	"slices"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/index"
	"chaosctl/metrics/internal/model"
	"chaosctl/metrics/stats"
)

func unknownWritesChecker() Checker {
	return Checker{
		Name:       "unknown_writes",
		Definition: "Counts how many writes with an unknown outcome exist at the end.",
		Family:     history.Rows,
		ReportOnly: true,
		Check:      modeled(perField(unknownWrites)),
	}
}

// unknownWrites accepts both results: a write with an unknown outcome may exist or not.
func unknownWrites(n *model.Rows) metrics.Finding {
	end := finalReads(n)
	present := map[int32]bool{} // by value
	for i := range n.Operations {
		if op := &n.Operations[i]; op.Kind == history.Write && op.Outcome == history.Unknown {
			present[n.ValueNumber(op.Key, op.Hash)] = false
		}
	}
	count := 0
	if len(present) > 0 {
		for _, o := range index.Distinct(end.read) {
			for _, value := range n.Rows(o) {
				if counted, unknown := present[value]; unknown && !counted {
					present[value] = true
					count++
				}
			}
		}
	}
	f := withNumber(end.requireAll(pass(false)), "unknown", len(present))
	f = withNumber(f, "present", count)
	return withNumber(f, "absent", len(present)-count)
}

func availabilityChecker() Checker {
	return Checker{
		Name:       "availability",
		Definition: "Measures success rate and latency before, during and after the faults.",
		ReportOnly: true,
		Check:      availability,
	}
}

// availability measures writes and deletes by phase: their number, the fraction that was acknowledged, and the
// latency of acknowledged ones.
func availability(x *Cycle) metrics.Finding {
	injected, healed, ok := x.FaultSpan()
	if !ok {
		return NotTested("no fault had an effect")
	}
	total, latencies := map[history.Phase]int{}, map[history.Phase][]float64{}
	recovered := history.Unbounded // first acknowledgement of an operation that began after the heal
	for i := range x.Operations {
		op := &x.Operations[i]
		if op.Kind == history.Read {
			continue
		}
		phase := history.PhaseOf(op, injected, healed)
		total[phase]++
		if op.Outcome == history.OK {
			latencies[phase] = append(latencies[phase], metrics.Milliseconds(op.Latency()))
			if phase == history.AfterFault {
				recovered = min(recovered, op.Returned)
			}
		}
	}
	f := pass(false)
	for _, phase := range []history.Phase{history.BeforeFault, history.DuringFault, history.AfterFault} {
		prefix, acked := string(phase), latencies[phase]
		f = withNumber(f, prefix+"_n", total[phase])
		if total[phase] > 0 {
			f = withNumber(f, prefix+"_ok", float64(len(acked))/float64(total[phase]))
		}
		if len(acked) > 0 {
			slices.Sort(acked)
			f = withNumber(f, prefix+"_p50_ms", stats.Quantile(acked, 0.50))
			f = withNumber(f, prefix+"_p95_ms", stats.Quantile(acked, 0.95))
		}
	}
	if recovered != history.Unbounded {
		f = withNumber(f, "first_ok_ms", metrics.Milliseconds(max(0, recovered-healed)))
	}
	return f
}
