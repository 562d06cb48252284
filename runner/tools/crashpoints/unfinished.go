package crashpoints

import (
	"path/filepath"
	"slices"

	"chaosctl/internal/input/storedfile"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/reports"
	"chaosctl/runner"
	"chaosctl/runner/event"
	"chaosctl/runner/tools/journal"
)

// Unfinished is the result so far of a run that was killed, or could not store its result.
type Unfinished struct {
	Report Report
	Task   Task
}

// OpenUnfinished reads the journal of a run, which has the events that Report.Add takes. It returns false for any other folder.
func OpenUnfinished(dir string) (*Unfinished, bool) {
	steps, isUnfinished := journal.Read[event.Event](dir)
	var c runner.Campaign
	if !isUnfinished || reports.ReadCampaign(dir, &c) != nil || c.Sweep == nil {
		return nil, false
	}
	t := Task{Campaign: c, Dir: c.Sweep.Folder, Point: c.Sweep.Point}
	if !c.Sweep.IsRepeat { // the folder may have moved
		t.Dir = dir
	}
	r := NewReport(t, c.System)
	r.Dir = dir
	r.isKilled = true
	for _, step := range steps {
		if _, err := r.Add(step); err != nil { // the file is damaged from here on
			break
		}
	}
	r.Conclude(t)
	return &Unfinished{Report: r, Task: t}, true
}

// Records returns a record for each point, and one for the missing rest, so that the reports of campaigns can read the result.
func (u *Unfinished) Records() (all []metrics.Record) {
	for _, p := range slices.Concat(u.Report.Points, u.Report.LivePoints) {
		if p.Skipped == "" {
			r := u.recordOf(p)
			r.FaultWindows = []history.FaultWindow{{ID: p.Fault, Fault: p.Fault, Effective: true}}
			all = append(all, r)
		}
	}
	missing := metrics.Finding{Checker: "sweep", Verdict: metrics.Inconclusive, Gating: true, Reason: u.Report.Note}
	return append(all, u.recordOf(Point{Number: 1, Fault: "none", Verdict: missing.Verdict, Findings: []metrics.Finding{missing}}))
}

func (u *Unfinished) recordOf(p Point) metrics.Record {
	return metrics.Record{
		Schema: metrics.Schema, Format: storedfile.Format, Campaign: u.Task.Campaign.ID, Seed: u.Report.Seed, Attempts: 1,
		Cycle: p.Number, Fault: p.Fault, FaultSpec: p.Fault, Verdict: p.Verdict, Findings: p.Findings, Acked: p.Acknowledged,
	}
}

// Summarize returns the summary of the records.
func (u *Unfinished) Summarize() metrics.Summary {
	records := u.Records()
	return metrics.Summarize(metrics.CampaignInfo{
		ID: filepath.Base(u.Report.Dir), Service: metrics.Service{Name: u.Report.System}, Planned: len(records),
	}, records)
}
