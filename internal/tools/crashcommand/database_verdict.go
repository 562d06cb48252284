package crashcommand

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"chaosctl/internal/input/message"
	"chaosctl/internal/sys/sqlstate"
	"chaosctl/metrics"
)

// The signatures of problems in a database. They end with the name of a table.
const (
	wrongSchema = "wrong schema"
	wrongData   = "wrong data"
	hungRerun   = "the next run does not end"
)

// outcome is the evidence of a point at a request.
type outcome struct {
	disturbed *databaseRun
	next      *databaseRun // nil if the disturbed run has reported success
	check     *execution   // nil without a check
}

// hasCommittedAll reports whether the fault came too late to matter, so that the next run was like any second one.
func (d *databaseSweep) hasCommittedAll(o outcome) bool {
	return o.next != nil && len(d.comparison.Differences(d.once.state, o.disturbed.state)) == 0
}

// judge fills in the evidence and the verdict of a point.
func (d *databaseSweep) judge(p Point, o outcome) Point {
	p.observeOutcome(o)
	d.addRun(&p, o.disturbed.execution)
	if o.next != nil {
		d.addRun(&p, o.next.execution)
	}
	if o.check != nil {
		d.addRun(&p, o.check)
	}
	isSecondRun := d.hasCommittedAll(o)
	differences := d.differences(&p, o, isSecondRun)
	for _, difference := range differences[:min(len(differences), maxListed)] {
		p.Differences = append(p.Differences, difference.String())
	}
	var doubt string
	switch next := o.next; {
	case len(p.stopped) > 0:
		doubt = stoppedReason(p.stopped)
	case p.hasHungCheck:
		doubt = "the check has " + p.CheckEnding + "; --timeout gives it more time"
	case next != nil && next.hasHung && next.took < hangFactor*d.once.took:
		doubt = "the next run has " + p.RerunEnding + "; --timeout gives it more time"
	case next != nil && !next.hasSucceeded() && (!isSecondRun || next.Status != d.twice.Status):
		p.Problems = []Problem{rerunProblem(next)}
		p.Differences = nil // they only repeat that the work is unfinished
	case p.hasFailedCheck:
		p.Problems = []Problem{{Signature: failedCheck, Reason: failedCheck + " (" + p.CheckEnding + ")" + lastLine(p.CheckOutput)}}
	case o.check == nil:
		p.Problems = problemsOf(differences, p.HasSucceeded)
	}
	if len(p.Problems) > 0 && len(p.refused) > 0 {
		doubt = refusedReason(p.refused) + "; without that server, " + p.Problems[0].Reason
		p.Problems = nil
	}
	switch {
	case doubt != "":
		p.Verdict = metrics.Inconclusive
		p.Reason = doubt
	case len(p.Problems) > 0:
		p.Verdict = metrics.Fail
		p.Reason = p.Problems[0].Reason
	default:
		p.Verdict = metrics.Pass
	}
	return p
}

func (p *Point) observeOutcome(o outcome) {
	first := o.disturbed
	p.Calls = first.log.callsAround()
	p.Ending = first.ending()
	p.HasSucceeded = first.hasSucceeded()
	p.hasHung = first.hasHung
	p.wasCutShort = first.hasHung
	p.Output = first.Output
	p.stopped = slices.Clone(first.Violations)
	if o.next != nil {
		p.RerunEnding = o.next.ending()
		p.RerunOutput = o.next.Output
		p.stopped = append(p.stopped, o.next.Violations...)
	}
	if o.check != nil {
		p.observeCheck(o.check)
	}
}

// differences compares the final state with that of one undisturbed run, and after a late fault also with that of two.
func (d *databaseSweep) differences(p *Point, o outcome, isSecondRun bool) []sqlstate.Difference {
	final := cmp.Or(o.next, o.disturbed).state
	fromOne := d.comparison.Differences(d.once.state, final)
	if !isSecondRun {
		return fromOne
	}
	if !o.next.hasSucceeded() && o.next.Status == d.twice.Status {
		p.Notes = append(p.Notes, fmt.Sprintf("after a fault at the last commit, the next run fails as any second run does (%s)", o.next.ending()))
	}
	if len(fromOne) == 0 {
		return nil
	}
	fromTwo := d.comparison.Differences(d.twice.state, final)
	if len(fromTwo) == 0 {
		p.Notes = append(p.Notes, "after a fault at the last commit, the next run does the work again, as any second run does")
	}
	return fromTwo
}

// rerunProblem has the error in its signature, so that a known entry for one migration does not hide the next one.
func rerunProblem(next *databaseRun) Problem {
	if next.hasHung {
		return Problem{Signature: hungRerun, Reason: "the next run has " + next.ending() + lastLine(next.Output)}
	}
	problem := Problem{Signature: failedRerun, Reason: failedRerun + " (" + next.ending() + ")" + lastLine(append(slices.Clip(next.Output), next.Error))}
	if text := message.Normalize(next.Error); text != "" {
		problem.Signature += metrics.Signature(": " + text)
	}
	return problem
}

// isDifference reports whether a problem comes from the comparison of the database.
func (p Problem) isDifference() bool {
	kind, _, _ := strings.Cut(string(p.Signature), ": ")
	return kind == wrongSchema || kind == wrongData
}

// problemsOf returns one for each table, from its first difference.
func problemsOf(differences []sqlstate.Difference, hasSucceeded bool) (problems []Problem) {
	opening := "after the next run, "
	if hasSucceeded {
		opening = "the command reported success, but "
	}
	var names []string
	for _, d := range differences {
		name := cmp.Or(d.Table, d.Object.String())
		if slices.Contains(names, name) {
			continue
		}
		names = append(names, name)
		kind := wrongSchema
		if d.IsOfData {
			kind = wrongData
		}
		problems = append(problems, Problem{Signature: metrics.Signature(kind + ": " + message.OneLine(name)), Table: d.Table, Reason: opening + d.String()})
	}
	return problems
}
