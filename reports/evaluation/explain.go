package evaluation

import (
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/reports"
	"chaosctl/reports/internal/judge"
	"chaosctl/reports/timeline"
)

// Explain evaluates a cycle of a stored run, and returns its timeline. It also applies the checkers that only the settings of the run name. If this
// program lacks a checker, a failure that the cycle's record has from it stays.
func Explain(path string, info history.CycleInfo, h *history.History, o timeline.Options) timeline.Timeline {
	run, _ := reports.ReadRunFacts(path) // the history explains a cycle even if the other files are damaged
	j, _ := judge.New(run, o.Checkers)
	j.Require(h.Checkers)
	o.Passed = &timeline.PassedKinds{}
	for r, err := range reports.Records(path) {
		if err != nil {
			continue
		}
		o.Passed.Add(r)
		if o.Stored == nil && idOf(r) == (cycleID{info.Fault, info.FaultSpec, info.Cycle}) {
			o.Stored = &r
		}
	}
	var stored metrics.Record
	if o.Stored != nil {
		stored = *o.Stored
	}
	verdict, findings := j.History(h, stored.Findings)
	record := metrics.NewRecordWithoutHistograms(info, h, verdict, findings).WithStoredVerdict(stored)
	t := timeline.FromFindings(info, h, record.Findings, o)
	t.Service = run.Facts.Service
	t.AddNeeds(run.Facts.Reproduced)
	return t
}
