package crashcommand

import (
	"path/filepath"
	"slices"
	"strings"
	"time"

	"chaosctl/internal/input/storedfile"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

// anyFile is the alias by which a known entry accepts the damage of every file.
const anyFile = "a file is neither old nor new"

// anyDatabase is the signature of the finding for all problems in a database.
const anyDatabase = "the work is not done once"

// Records returns a record for each point, and one for the doubts, so that the reports of campaigns can read the result.
func (r *Report) Records() (all []metrics.Record) {
	for _, p := range r.Points {
		all = append(all, r.recordOf(p))
	}
	if len(r.Doubts) > 0 {
		all = append(all, r.record(1, "none", metrics.Finding{Checker: "sweep", Gating: true, Reason: strings.Join(r.Doubts, "; ")}))
	}
	return all
}

func (r *Report) recordOf(p Point) metrics.Record {
	f := metrics.Finding{Checker: "old_or_new", Verdict: p.Verdict, Gating: true}
	signature := metrics.Signature(anyFile)
	if r.System != "" {
		f.Checker = "undisturbed_run"
		signature = anyDatabase
	}
	if r.Check != "" {
		f.Checker = "check"
		signature = failedCheck
	}
	moment := FaultTitle(p.Fault) + " " + p.Moment() + ": "
	if p.Verdict != metrics.Pass {
		f.Reason = moment + p.Reason
	}
	if p.Verdict == metrics.Fail {
		f.Title = titleOf(signature)
		f.Signature = signature
	}
	record := r.record(p.Number, p.Fault, f)
	record.FaultWindows = []history.FaultWindow{p.window()}
	record.DurationMS = p.DurationMS
	for _, problem := range p.Problems {
		s := metrics.Symptom{
			Signature: problem.Signature, Title: titleOf(problem.Signature), Checker: f.Checker, Reason: moment + problem.Reason,
			Message: string(problem.Signature), // with a message, a known entry needs no faults
		}
		if strings.HasPrefix(string(problem.Signature), damagedFile) {
			s.Former = anyFile
		}
		if strings.HasPrefix(string(problem.Signature), failedRerun+": ") { // an entry may leave out the error
			s.Former = failedRerun
		}
		record.Symptoms = append(record.Symptoms, s)
	}
	record.Known = metrics.MatchKnown(r.Known, record)
	return record
}

func titleOf(s metrics.Signature) string { return strings.ToUpper(string(s[:1])) + string(s[1:]) }

// markKnown applies the known failures to a point, and puts its new problems first.
func (r *Report) markKnown(p *Point) {
	p.IsKnown = false
	if len(r.Known) == 0 || len(p.Problems) == 0 {
		return
	}
	record := r.recordOf(*p)
	isKnown := map[metrics.Signature]bool{}
	for _, s := range record.Failures() {
		isKnown[s.Signature] = metrics.IsKnown(record, s)
	}
	var fresh, known []Problem
	for _, problem := range p.Problems {
		if problem.IsKnown = isKnown[problem.Signature]; problem.IsKnown {
			known = append(known, problem)
		} else {
			fresh = append(fresh, problem)
		}
	}
	p.Problems = slices.Concat(fresh, known)
	p.Reason = p.Problems[0].Reason
	p.IsKnown = len(fresh) == 0
}

// window has the evidence by which reports put the mildest fault first.
func (p Point) window() history.FaultWindow {
	w := history.FaultWindow{
		ID: p.Fault, Fault: p.Fault, Effective: true, Facts: map[string]int64{},
		Killed: p.Fault == kill || p.Fault == powerCut, DiskFailed: p.Fault == DiskFull || p.Fault == diskError,
	}
	if p.Fault == powerCut {
		w.Facts[history.DisksCut] = 1
	}
	return w
}

func (r *Report) record(number int, fault string, f metrics.Finding) metrics.Record {
	return metrics.Record{
		Schema: metrics.Schema, Format: storedfile.Format,
		Campaign: filepath.Base(r.Dir), Seed: r.Seed.String(), StartedAt: r.StartedAt, Attempts: 1,
		Family: history.Commands, Cycle: number, Fault: fault, FaultSpec: fault, Verdict: f.Verdict, Findings: []metrics.Finding{f},
		Notes: append([]string{r.rule("the script of --check")}, r.Notes...),
	}
}

// Summarize returns the summary of the records.
func (r *Report) Summarize() metrics.Summary {
	records := r.Records()
	name := filepath.Base(r.Command[0])
	config := map[string]any{"system": name}
	if len(r.Known) > 0 {
		config["known"] = r.Known
	}
	return metrics.Summarize(metrics.CampaignInfo{
		ID: filepath.Base(r.Dir), Service: metrics.Service{Name: name}, Config: config, Known: r.Known, Planned: len(records),
		StartedAt: r.StartedAt, EndedAt: r.StartedAt.Add(time.Duration(r.DurationMS * float64(time.Millisecond))),
	}, records)
}
