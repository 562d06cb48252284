package check

import (
	"cmp"
	"slices"
	"strconv"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

func faultEffectChecker() Checker {
	return Checker{
		Name:       metrics.FaultEffectCheck,
		Definition: "Every fault had an observed effect and was healed.",
		Check:      modeled(faultEffect),
		Decisive:   Decisive{Rank: 40, Evidence: Faults},
	}
}

func faultEffect(x *model.Model) metrics.Finding {
	if x.IsControl() {
		return NotTested("the cycle is a control without faults")
	}
	if len(x.FaultWindows) == 0 {
		return inconclusive(true, "no fault was injected")
	}
	result := NotTested("no generated fault had an effect")
	for _, w := range x.FaultWindows {
		switch f := windowEffect(x, w); {
		case f.Verdict == metrics.Pass:
			if !w.Action || !x.Expectations.Generated {
				result = f
			}
		case !x.Expectations.Generated || w.InjectStarted != history.Never && !w.IsHealed():
			return f
		}
	}
	return result
}

func windowEffect(x *model.Model, w history.FaultWindow) metrics.Finding {
	switch {
	case !w.Effective:
		return inconclusive(true, "%s had no observed effect%s", w.Fault, detail(w))
	case w.ActiveFrom == history.Never || len(w.Facts) == 0:
		return inconclusive(true, "there is no evidence for the effect of %s", w.Fault)
	case !w.IsHealed():
		return inconclusive(true, "%s was not healed%s", w.Fault, detail(w))
	case w.Facts[history.DisksUnseen] > 0 && !x.Expectations.Generated: // a search gains from the kill
		return inconclusive(true, "%s could only kill: %s", w.Fault, w.Limit)
	}
	if op := x.AckWhileStopped(w); op != nil {
		return withOperations(inconclusive(true, "%s had no effect: %s acknowledged %v %s while it was supposed to be stopped",
			w.Fault, x.Roles.Label(op.Node), op.Kind, cmp.Or(op.Key, strconv.Itoa(op.Index))), x.History, []*history.Operation{op})
	}
	for _, node := range w.Nodes {
		if w.Killed && !x.WasKilled(&w, node) {
			return inconclusive(true, "%s had no effect: the process of %s did not end by its signal", w.Fault, x.Roles.Label(node))
		}
	}
	return pass(true)
}

func detail(w history.FaultWindow) string {
	if w.Reason == "" {
		return ""
	}
	return ": " + w.Reason
}

func faultCoverageChecker() Checker {
	return Checker{
		Name:       metrics.FaultCoverageCheck,
		Definition: "A write was acknowledged, and the faults overlapped as many writes as they need.",
		Check:      faultCoverage,
		Decisive:   Decisive{Rank: 50, Evidence: Faults},
	}
}

// faultCoverage compares metrics.MeasureFaultCoverage with the expectations.
func faultCoverage(x *Cycle) metrics.Finding {
	if x.Expectations.Family == history.Drivers {
		if x.Expectations.RequireMidWrite {
			return inconclusive(true, "the fault must interrupt a write, but chaosctl does not see those of drivers: use kill, or add operations")
		}
		return NotTested("chaosctl does not see the requests of drivers")
	}
	measured, want, acked := metrics.MeasureFaultCoverage(x.History), x.Expectations, countAcked(x.Operations)
	f := pass(true)
	switch {
	case acked == 0:
		f = inconclusive(true, "no write was acknowledged")
	case x.IsControl():
	case want.RequireMidWrite && measured.MidWrite == 0:
		f = inconclusive(true, "no write was in flight when the fault was injected and got no response")
	case measured.Contained < want.MinContained:
		f = inconclusive(true, "%d writes began and ended during the fault, %d are needed", measured.Contained, want.MinContained)
	case measured.Overlapping < want.MinOverlapping && countMetByKills(x.History) < want.MinOverlapping:
		f = inconclusive(true, "%d writes overlapped the fault, %d are needed", measured.Overlapping, want.MinOverlapping)
	}
	f = withNumber(f, "acked", acked)
	f = withNumber(f, "mid_write", measured.MidWrite)
	f = withNumber(f, "contained", measured.Contained)
	return withNumber(f, "overlapping", measured.Overlapping)
}

// countMetByKills counts the changes that were in progress between a signal and the confirmation of the kill. All clients may have
// failed before that.
func countMetByKills(h *history.History) (met int) {
	for i := range h.Operations {
		if op := &h.Operations[i]; op.Kind != history.Read && slices.ContainsFunc(h.FaultWindows, func(w history.FaultWindow) bool {
			return w.Killed && w.HasInterval() && op.Overlaps(w.InjectStarted, w.HealStarted)
		}) {
			met++
		}
	}
	return met
}

func countAcked(operations []history.Operation) int {
	acked := 0
	for i := range operations {
		if op := &operations[i]; op.Kind == history.Write && op.Outcome == history.OK {
			acked++
		}
	}
	return acked
}
