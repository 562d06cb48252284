// Package evaluation derives the verdict of stored campaigns. It evaluates their histories again with the current checkers, and compares
// them with the other files. Damaged and contradictory files are never a pass. Cycles of an older format keep their stored verdict.
package evaluation

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/reports"
	"chaosctl/reports/internal/judge"
	"chaosctl/reports/verify"
)

// Result is a stored run as the current checkers evaluate it.
type Result struct {
	Run         string               `json:"run"`
	Histories   int                  `json:"histories"` // cycles evaluated from their history; the others from their record
	Differences []metrics.Difference `json:"differences"`
	Changes     []Change             `json:"changes,omitempty"`
	Summary     metrics.Summary      `json:"summary"`

	Skipped      int      `json:"-"` // histories that were not evaluated, because of Options.MaxHistories
	OtherReasons []string `json:"-"` // those of the summary that Verify found in other files than those of the cycles

	keptVerdicts int // cycles of an older format whose stored verdict counts, although today's checkers give another
}

// Options of an evaluation. The zero value evaluates everything.
type Options struct {
	// MaxHistories limits the time for long campaigns. If there are more histories, so many are read, spread evenly. A tenth of these is
	// evaluated, and the others are only checked for damage. 0 means no limit.
	MaxHistories int
	// WithoutHistograms leaves out the latencies of writes, unless gates of the campaign need them.
	WithoutHistograms bool
	Handle            func(recorded metrics.Verdict, evaluated metrics.Record) // receives each cycle; may be nil
	// JudgesAgain gives a cycle of an older format the verdict of today's rules, in place of its stored one.
	JudgesAgain bool
	// Checkers are those of this program; nil means check.All(). A campaign that names another one cannot pass.
	Checkers []check.Checker
}

// Verify returns the verdict of a run from all of its files, and the evaluation of its cycles. The summary has the same verdict, and the
// reasons of both.
func Verify(path string, o Options) (verify.Report, Result) {
	run, err := Evaluate(path, o)
	if err != nil {
		run.Summary.Reasons = []string{err.Error()}
	}
	cycles := &run.Summary
	if !verify.HasCycles(path) {
		cycles, run.Summary.Reasons = nil, []string{}
		run.Differences = slices.DeleteFunc(run.Differences, func(d metrics.Difference) bool { return d.Kind == metrics.PlanMissing })
	}
	report := verify.Revised(path, cycles, run.overturned())
	report.Service = run.Summary.Service
	if run.keptVerdicts > 0 {
		report.Remarks = append(report.Remarks, run.describeKeptVerdicts())
	}
	run.addReport(report)
	return report, run
}

func (r *Result) describeKeptVerdicts() string {
	return fmt.Sprintf("the campaign has an older format and keeps its stored verdicts; today's checkers judge %d of its cycles differently", r.keptVerdicts)
}

// addReport adds the reasons of a report that do not repeat those of the cycles.
func (r *Result) addReport(report verify.Report) {
	s := &r.Summary
	ofCycles := strings.Join(s.Reasons, "; ")
	for _, reason := range report.Reasons {
		if ofCycles == "" || !strings.HasSuffix(reason, ": "+ofCycles) {
			r.OtherReasons = append(r.OtherReasons, reason)
		}
	}
	if old := report.RecordedVerdict; old != nil && *old != report.Verdict {
		r.Changes = slices.Insert(r.Changes, 0, Change{Old: *old, New: report.Verdict})
	}
	s.Reasons = append(s.Reasons, r.OtherReasons...)
	s.CampaignID, s.Verdict, s.OverallPass = report.CampaignID, report.Verdict, report.Verdict == metrics.Pass
}

// Evaluate evaluates the cycles of a campaign's folder or of a single records file. The error wraps fs.ErrNotExist if the path does not
// exist. Other problems are differences.
func Evaluate(path string, o Options) (Result, error) {
	e := evaluator{
		Result: Result{Run: path, Differences: []metrics.Difference{}}, options: o, byCycle: map[cycleID]*cycleHistory{},
	}
	var err error
	if e.stored, err = reports.ReadRunFacts(path); errors.Is(err, fs.ErrNotExist) {
		return e.Result, err
	} else if err != nil {
		e.addDifference(metrics.SummaryUnreadable, metrics.Record{}, "%v", err)
	}
	if e.judge, err = judge.New(e.stored, o.Checkers); err != nil {
		e.addDifference(metrics.SummaryUnreadable, metrics.Record{}, "%v", err)
	}
	files, err := reports.HistoryFiles(path)
	if err != nil {
		e.addDifference(metrics.HistoryUnreadable, metrics.Record{}, "%v", err)
	}
	e.hasHistories = len(files) > 0
	e.readHistories(files)
	for _, name := range e.judge.Missing() {
		e.addDifference(metrics.CheckerMissing, metrics.Record{}, "%s", check.Missing(name).Reason)
	}
	e.readRecords(path)
	e.skipInterrupted(path)
	e.addCyclesWithoutRecord()
	e.summarize()
	return e.Result, nil
}

// evaluator collects the results of a run.
type evaluator struct {
	Result
	options      Options
	stored       reports.StoredRun
	judge        judge.Judge
	histories    []*cycleHistory // of different cycles, in the order of their files
	byCycle      map[cycleID]*cycleHistory
	hasHistories bool // also if all of them are unreadable
	unread       int  // histories that were not read and belong to no record yet
	cycles       int
	summary      metrics.SummaryBuilder
	losses       []metrics.Record // what the sequential test needs; empty without one
}

// cycleID identifies a cycle within a run.
type cycleID struct {
	fault, spec string
	cycle       int
}

func idOf(r metrics.Record) cycleID { return cycleID{r.Fault, r.FaultSpec, r.Cycle} }

func (e *evaluator) readRecords(path string) {
	for r, err := range reports.Records(path) {
		if err != nil {
			e.addDifference(metrics.RecordsUnreadable, metrics.Record{}, "%s: %v", filepath.Base(reports.RecordsPath(path)), err)
			return
		}
		e.Differences = append(e.Differences, metrics.Contradictions(r)...)
		e.add(r.Verdict, e.evaluate(r), e.entriesFor(r))
	}
}

// entriesFor returns the known entries that may accept the failures of a stored cycle. If its campaign has rejected an entry, that
// decision stays, although today's rules may match more.
func (e *evaluator) entriesFor(stored metrics.Record) []metrics.KnownFailure {
	return slices.DeleteFunc(slices.Clone(e.stored.Facts.Known), func(k metrics.KnownFailure) bool {
		isSame := func(other metrics.KnownFailure) bool {
			return k.Signature.Matches(other.Signature) && slices.Equal(k.Faults, other.Faults)
		}
		return slices.ContainsFunc(stored.Symptoms, k.Names) && !slices.ContainsFunc(stored.Known, isSame)
	})
}

// skipInterrupted accounts for the histories of interrupted cycles that have run again. They may lie beside the new ones.
func (e *evaluator) skipInterrupted(path string) {
	for r, err := range reports.Records(filepath.Join(path, reports.InterruptedFile)) {
		if err != nil { // most campaigns have no such file
			return
		}
		if h := e.byCycle[idOf(r)]; h != nil && r.Generated && (h.record.Interrupted || !h.isEvaluated) {
			h.hasRecord = true
		}
	}
}

// evaluate returns the result of a cycle that has a record.
func (e *evaluator) evaluate(stored metrics.Record) metrics.Record {
	h := e.byCycle[idOf(stored)]
	switch {
	case h == nil && e.unread > 0:
		e.unread--
		return e.judge.Record(JudgeRecord(stored))
	case h == nil:
		return e.judge.Record(e.evaluateRecord(stored))
	}
	h.hasRecord = true
	if h.isEvaluated {
		r := e.judge.Restore(h.record, stored.Findings)
		r.Purpose = stored.Purpose                                                      // a cycle does not know it
		lacksChecker := len(e.judge.Missing()) > 0 && r.Verdict == metrics.Inconclusive // one difference says that for all cycles
		if !lacksChecker {
			e.addChanges(stored, r)
		}
		if h.mayLoseData { // the model decides which writes had to survive, so the number is no evidence
			stored.Acked = r.Acked
		}
		e.Differences = append(e.Differences, slices.DeleteFunc(metrics.CompareRecords(stored, r), func(d metrics.Difference) bool {
			return lacksChecker && d.Kind == metrics.VerdictChanged && stored.Verdict == metrics.Pass
		})...)
		kept := r.WithStoredVerdict(stored)
		if kept.Verdict != r.Verdict && e.options.JudgesAgain {
			kept = r
		} else if kept.Verdict != r.Verdict && !lacksChecker {
			e.keptVerdicts++
		}
		return kept.WithDiagnoses(stored.Diagnoses)
	}
	if stored.Campaign != h.record.Campaign || stored.Seed != h.record.Seed {
		e.addDifference(metrics.EvidenceDiffers, stored, "the record and the history belong to different campaigns")
	}
	return e.judge.Record(JudgeRecord(stored))
}

// evaluateRecord evaluates a cycle that has no history.
func (e *evaluator) evaluateRecord(old metrics.Record) metrics.Record {
	r := metrics.EvaluateStoredRecord(old)
	if e.hasHistories {
		e.addDifference(metrics.HistoryMissing, r, "evaluated from its record")
	}
	if old.Verdict != r.Verdict {
		e.addDifference(metrics.VerdictChanged, r, "the record says %v, but its evidence says %v", old.Verdict, r.Verdict)
	}
	return r
}
