package evaluation

import (
	"fmt"
	"slices"

	"chaosctl/metrics"
)

// add counts a cycle.
func (e *evaluator) add(recorded metrics.Verdict, r metrics.Record, entries []metrics.KnownFailure) {
	if !e.needsHistograms() {
		dropHistograms(r)
	}
	if err := e.stored.CheckOrigin(r); err != nil {
		e.addDifference(metrics.EvidenceDiffers, r, "%v", err)
	}
	r.Known = metrics.MatchKnown(entries, r)
	e.cycles++
	e.summary.Add(r)
	if e.stored.Test != nil && len(r.Known) > 0 {
		e.losses = append(e.losses, r) // the test needs its symptoms too
	} else if e.stored.Test != nil {
		e.losses = append(e.losses, metrics.Record{
			Fault: r.Fault, FaultSpec: r.FaultSpec, Cycle: r.Cycle, Verdict: r.Verdict, Acked: r.Acked, LostAcked: r.LostAcked, Findings: r.Findings,
			PrecededBy: r.PrecededBy, Purpose: r.Purpose,
		})
	}
	if e.options.Handle != nil {
		e.options.Handle(recorded, r)
	}
}

// needsHistograms reports whether the summary needs the latencies of writes.
func (e *evaluator) needsHistograms() bool {
	return !e.options.WithoutHistograms || len(e.stored.Facts.Gates) > 0
}

// dropHistograms saves the time to merge them.
func dropHistograms(r metrics.Record) {
	for phase, latency := range r.LatencyByPhase {
		latency.HDR = ""
		r.LatencyByPhase[phase] = latency
	}
}

func (e *evaluator) addDifference(kind metrics.DifferenceKind, r metrics.Record, reason string, args ...any) {
	e.Differences = append(e.Differences, metrics.Difference{
		Kind: kind, Fault: r.Fault, Cycle: r.Cycle, Reason: fmt.Sprintf(reason, args...),
	})
}

// maxReasons is the largest number of differences among the reasons of a summary.
const maxReasons = 20

// summarize makes a pass inconclusive if stored files are damaged or contradict each other.
func (e *evaluator) summarize() {
	run := e.stored
	isUnreadable := slices.ContainsFunc(e.Differences, func(d metrics.Difference) bool { return d.Kind == metrics.SummaryUnreadable })
	if !run.PlannedKnown && !isUnreadable {
		e.addDifference(metrics.PlanMissing, metrics.Record{}, "%s", run.DescribeMissingPlan())
	} else if e.cycles > run.Facts.Planned {
		e.addDifference(metrics.EvidenceDiffers, metrics.Record{}, "the run has %d cycles but planned %d", e.cycles, run.Facts.Planned)
	}
	if run.Test != nil {
		run.Facts.Decision = run.Test.Evaluate(e.losses).Summary
	}
	e.Summary = e.summary.Summary(run.Facts)
	if e.Summary.Search != nil && run.Targets != nil {
		e.Summary.Search.Targets = run.Targets
	}
	if e.keptVerdicts > 0 {
		e.Summary.AddNote("", e.describeKeptVerdicts())
	}
	invalidating := 0
	for _, d := range e.Differences {
		if !d.InvalidatesPass() {
			continue
		}
		e.Summary.Verdict = metrics.Merge(e.Summary.Verdict, metrics.Inconclusive)
		e.Summary.OverallPass = false
		if invalidating++; invalidating <= maxReasons {
			e.Summary.Reasons = append(e.Summary.Reasons, DescribeDifference(d))
		}
	}
	if invalidating > maxReasons {
		e.Summary.Reasons = append(e.Summary.Reasons, fmt.Sprintf("%d more files or cycles are damaged or contradictory", invalidating-maxReasons))
	}
}

// DescribeDifference returns a difference for people.
func DescribeDifference(d metrics.Difference) string {
	if d.Fault == "" {
		return fmt.Sprintf("%s: %s", d.Kind, d.Reason)
	}
	return fmt.Sprintf("%s cycle %d: %s: %s", d.Fault, d.Cycle, d.Kind, d.Reason)
}

// JudgeRecord returns the record of a cycle whose history exists but is not evaluated. The record passes if all of its findings do.
func JudgeRecord(r metrics.Record) metrics.Record {
	if len(r.Findings) == 0 {
		return metrics.EvaluateStoredRecord(r)
	}
	r.Verdict = metrics.Merge(r.Verdict, metrics.MergeFindings(r.Findings))
	return r
}
