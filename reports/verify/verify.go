// Package verify derives the verdict of a stored run from its files alone. It also reads the files of an earlier harness, which may be
// empty, damaged or contradictory. Missing evidence is never a pass.
package verify

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"chaosctl/metrics"
	"chaosctl/reports"
)

// Report is the verdict of a run and its reasons.
type Report struct {
	Directory  string          `json:"directory"`
	CampaignID string          `json:"campaign_id"`
	Service    metrics.Service `json:"service,omitzero"`
	Verdict    metrics.Verdict `json:"verdict"`
	Recorded   *bool           `json:"recorded_overall_pass"` // null if the run has no valid summary
	Differs    bool            `json:"differs"`               // the recorded verdict is not the one of the evidence
	Reasons    []string        `json:"reasons"`               // why the verdict is not a pass
	Remarks    []string        `json:"remarks"`               // what is unusual, but does not change the verdict
	Parts      []Part          `json:"parts"`

	RecordedVerdict *metrics.Verdict `json:"-"` // nil if the summary has none
}

// Part is the verdict of one phase, of one node in phase 1, or of the cycles of a campaign.
type Part struct {
	Name    string          `json:"name"`
	File    string          `json:"file"`
	Verdict metrics.Verdict `json:"verdict"`
	Checks  []Check         `json:"checks"`

	document document // nil if the file is missing or unreadable
}

// Check is one requirement of a part.
type Check struct {
	Name    string          `json:"name"` // what must hold; may begin with its subject, as in "kill: every cycle has a result"
	Verdict metrics.Verdict `json:"verdict"`
	Detail  string          `json:"detail"` // what was found
}

// reason returns why the check did not pass. It leaves out what must hold, because that is not true then.
func (c Check) reason() string {
	if subject, _, found := strings.Cut(c.Name, ": "); found {
		return subject + ": " + c.Detail
	}
	return c.Detail
}

// HasCycles reports whether a run has records or histories of cycles.
func HasCycles(dir string) bool {
	info, err := os.Stat(dir)
	if err != nil || !info.IsDir() {
		return err == nil // a file of records
	}
	return exists(dir, reports.RecordsFile) || exists(dir, "history") || exists(dir, reports.CampaignFile)
}

// Run returns the verdict of a run. The summary is the result of evaluating its cycles again, or nil if it has none.
func Run(dir string, cycles *metrics.Summary) Report { return Revised(dir, cycles, nil) }

// Revised is Run for cycles whose histories pass today, although they were recorded with the given verdicts. Those explain the same
// verdict of the run, which can then pass.
func Revised(dir string, cycles *metrics.Summary, overturned []metrics.Verdict) Report {
	summary, err := readDocument(dir, reports.SummaryFile)
	var parts []Part
	if cycles == nil && summary.text("schema") == metrics.Schema {
		cycles = &metrics.Summary{Reasons: []string{reports.RecordsFile + " is missing"}}
	}
	if isGate(dir, summary) {
		parts = readPhases(dir, cycles)
	} else if cycles != nil {
		parts = []Part{cyclesPart(*cycles)}
	}
	r := newReport(dir, parts)
	if recorded := new(metrics.Verdict); recorded.UnmarshalText([]byte(summary.text("verdict"))) == nil {
		r.RecordedVerdict = recorded
	}
	r.compare(summary, err, cycles, r.RecordedVerdict != nil && slices.Contains(overturned, *r.RecordedVerdict))
	return r
}

// Gate returns the verdict of a release gate that has no summary yet.
func Gate(dir string, cycles metrics.Summary) Report {
	r := newReport(dir, readPhases(dir, &cycles))
	r.Service = cycles.Service
	return r
}

func newReport(dir string, parts []Part) Report {
	r := Report{Directory: dir, CampaignID: filepath.Base(filepath.Clean(dir)), Reasons: []string{}, Remarks: []string{}, Parts: parts}
	r.conclude()
	return r
}

// isGate reports whether the run must have all phases of a release gate, not only cycles.
func isGate(dir string, summary document) bool {
	_, hasPhases := summary["phases"]
	if hasPhases || summary != nil && summary.text("schema") == "" {
		return true
	}
	settings, _ := readDocument(dir, reports.CampaignFile)
	phases, _ := settings.number("phases")
	return phases > 0 || len(phaseFiles(dir)) > 0
}

func escapeGlob(path string) string {
	return strings.NewReplacer(`\`, `\\`, `*`, `\*`, `?`, `\?`, `[`, `\[`).Replace(path)
}

// conclude derives the verdict from the parts.
func (r *Report) conclude() {
	if len(r.Parts) == 0 {
		r.Reasons = append(r.Reasons, "there is no evidence: the run has no phase files and no records")
		return
	}
	var verdicts []metrics.Verdict
	missing := 0
	for _, p := range r.Parts {
		verdicts = append(verdicts, p.Verdict)
		if len(p.Checks) == 1 && p.Checks[0].Name == fileExists {
			missing++
		}
	}
	r.Verdict = metrics.Merge(verdicts...)
	if missing == len(r.Parts) {
		r.Reasons = append(r.Reasons, "there is no evidence: the run has no phase files")
		return
	}
	for _, p := range r.Parts {
		r.Reasons = append(r.Reasons, p.Reasons()...)
	}
}

// Reasons returns those of a report that come from the checks of the part.
func (p Part) Reasons() (reasons []string) {
	for _, c := range p.Checks {
		if c.Verdict != metrics.Pass {
			reasons = append(reasons, p.Name+": "+c.reason())
		}
	}
	return reasons
}

// compare compares the verdict with the recorded one. A recorded failure prevents a pass unless it is overturned: something that the
// files do not show may have failed.
func (r *Report) compare(summary document, err error, cycles *metrics.Summary, isOverturned bool) {
	if id := summary.text("campaign_id"); id != "" {
		r.CampaignID = id
	}
	recorded, known := summary.get("overall_pass").(bool)
	reasons, _ := summary.get("reasons").([]any)
	problems := slices.Concat(summary.recordedProblems(), summary.disagreements("fault_spec", cycles))
	problem := ""
	switch {
	case errors.Is(err, fs.ErrNotExist):
		problem = reports.SummaryFile + " is missing: the run did not end"
	case err != nil:
		problem = fmt.Sprintf("%s: %v", reports.SummaryFile, err)
	case !known:
		problem = reports.SummaryFile + " has no verdict"
	case !recorded && isOverturned:
		r.Remarks = append(r.Remarks, "the current checkers pass the cycles that the run did not pass")
	case !recorded && summary.text("verdict") == metrics.Inconclusive.String() && len(reasons) > 0:
		problem = fmt.Sprint("the run was inconclusive: ", reasons[0])
	case !recorded:
		problem = "the run recorded a failure that its other files do not show"
	case len(problems) > 0:
		problem = fmt.Sprintf("%s has a pass, but also problems: %s", reports.SummaryFile, strings.Join(problems, "; "))
	}
	if problem != "" && r.Verdict == metrics.Pass {
		r.Verdict = metrics.Inconclusive
		r.Reasons = append(r.Reasons, problem)
	}
	if found := slices.Concat(contradictions(r.Directory, summary, r.Parts), totalsDisagreements(r.Directory, summary, cycles)); len(found) > 0 {
		r.Verdict = metrics.Merge(r.Verdict, metrics.Inconclusive)
		r.Reasons = append(r.Reasons, found...)
	}
	if known {
		r.Recorded, r.Differs = &recorded, recorded != (r.Verdict == metrics.Pass)
	}
	r.Remarks = append(r.Remarks, summary.describeReconstruction(reports.SummaryFile)...)
	for _, p := range r.Parts {
		r.Remarks = append(r.Remarks, p.document.describeReconstruction(p.File)...)
	}
	started, completed := reports.ParseTime(summary.text("started_at")), reports.ParseTime(summary.text("completed_at"))
	if !completed.IsZero() && completed.Before(started) {
		r.Remarks = append(r.Remarks, "the run ended before it started: the clock was changed")
	}
}

// describeReconstruction returns a remark if people wrote a file after the run, for example from logs.
func (d document) describeReconstruction(file string) []string {
	source, note := d.get("_reconstructed_from"), strings.TrimRight(d.text("_reconstruction_note"), ". \n")
	if source == nil && note == "" {
		return nil
	}
	text := file + " was reconstructed"
	if source != nil {
		text += fmt.Sprintf(" from %v", source)
	}
	if note != "" {
		text += ": " + note
	}
	return []string{text}
}

// cyclesPart is the verdict of the cycles of a campaign.
func cyclesPart(s metrics.Summary) Part {
	detail, cycles := strings.Join(s.Reasons, "; "), 0
	for _, f := range s.Faults {
		cycles += f.TotalCycles
	}
	if detail == "" {
		detail = fmt.Sprintf("%d cycles", cycles)
	}
	return Part{
		Name: "cycles", File: reports.RecordsFile, Verdict: s.Verdict,
		Checks: []Check{{Name: "every cycle passes the current checkers", Verdict: s.Verdict, Detail: detail}},
	}
}
