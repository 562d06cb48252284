package crashcommand

import (
	"path/filepath"
	"strings"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// Records returns a record for each point, and one for the doubts, so that the reports of campaigns can read the result.
func (r *Report) Records() (all []metrics.Record) {
	for _, p := range r.Points {
		f := metrics.Finding{Checker: "old_or_new", Verdict: p.Verdict, Gating: true}
		title := "A file is neither old nor new"
		if r.Check != "" {
			f.Checker = "check"
			title = "The check fails"
		}
		if p.Verdict != metrics.Pass {
			f.Reason = FaultTitle(p.Fault) + " " + p.Moment() + ": " + p.Reason
		}
		if p.Verdict == metrics.Fail {
			f.Title = title
			f.Signature = metrics.Signature(strings.ToLower(title))
		}
		record := r.record(p.Number, p.Fault, f)
		record.FaultWindows = []history.FaultWindow{p.window()}
		record.DurationMS = p.DurationMS
		all = append(all, record)
	}
	if len(r.Doubts) > 0 {
		all = append(all, r.record(1, "none", metrics.Finding{Checker: "sweep", Gating: true, Reason: strings.Join(r.Doubts, "; ")}))
	}
	return all
}

// window has the evidence by which reports put the mildest fault first.
func (p Point) window() history.FaultWindow {
	w := history.FaultWindow{
		ID: p.Fault, Fault: p.Fault, Effective: true, Facts: map[string]int64{},
		Killed: p.Fault == Kill || p.Fault == PowerCut, DiskFailed: p.Fault == DiskFull,
	}
	if p.Fault == PowerCut {
		w.Facts[history.DisksCut] = 1
	}
	return w
}

func (r *Report) record(number int, fault string, f metrics.Finding) metrics.Record {
	return metrics.Record{
		Schema: metrics.Schema, Campaign: filepath.Base(r.Dir), Seed: r.Seed.String(), StartedAt: r.StartedAt, Attempts: 1,
		Family: history.Commands, Cycle: number, Fault: fault, FaultSpec: fault, Verdict: f.Verdict, Findings: []metrics.Finding{f},
		Notes: append([]string{r.Rule}, r.Notes...),
	}
}

// Summarize returns the summary of the records.
func (r *Report) Summarize() metrics.Summary {
	records := r.Records()
	name := filepath.Base(r.Command[0])
	return metrics.Summarize(metrics.CampaignInfo{
		ID: filepath.Base(r.Dir), Service: metrics.Service{Name: name}, Config: map[string]string{"system": name}, Planned: len(records),
		StartedAt: r.StartedAt, EndedAt: r.StartedAt.Add(time.Duration(r.DurationMS * float64(time.Millisecond))),
	}, records)
}
