package crashcommand

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"chaosctl/cluster/sqlstate"
	"chaosctl/internal/input/message"
	"chaosctl/metrics"
)

// The signatures of problems in a database. They end with the name of a table.
const (
	wrongSchema = "wrong schema"
	wrongData   = "wrong data"
	hungRerun   = "the next run does not end"
)

// hasCommittedAll reports whether the fault came too late to matter, so that the next run was like any second one.
func (d *databaseSweep) hasCommittedAll() bool {
	return d.next != nil && len(d.comparison.Differences(d.once.state, d.disturbed.state)) == 0
}

// judge derives the verdict of the newest point from its runs, and from the undisturbed runs so far.
func (d *databaseSweep) judge(p *Point) {
	p.Notes = nil
	p.Differences = nil
	p.refused = d.newRefusals(p.refused)
	isSecondRun := d.hasCommittedAll()
	differences := d.differences(p, isSecondRun)
	for _, difference := range differences[:min(len(differences), maxListed)] {
		p.Differences = append(p.Differences, difference.String())
	}
	var problems []Problem
	var doubt string
	switch next := d.next; {
	case len(p.stopped) > 0, p.hasHungCheck: // decide gives the reason
	case next != nil && next.hasHung && next.took < hangFactor*d.once.took:
		doubt = hungReason("the next run", p.RerunEnding)
	case next != nil && !next.hasSucceeded() && (!isSecondRun || next.Status != d.twice.Status):
		problems = []Problem{rerunProblem(next)}
		p.Differences = nil // they only repeat that the work is unfinished
	case p.hasFailedCheck:
		problems = []Problem{failedRun(failedCheck, p.CheckEnding, p.CheckOutput)}
	case d.task.Check == "":
		problems = problemsOf(differences, p.HasSucceeded)
	}
	p.decide(problems, doubt)
}

// differences compares the final state with that of one undisturbed run, and after a late fault also with that of two.
func (d *databaseSweep) differences(p *Point, isSecondRun bool) []sqlstate.Difference {
	final := cmp.Or(d.next, d.disturbed).state
	fromOne := d.comparison.Differences(d.once.state, final)
	if !isSecondRun {
		return fromOne
	}
	if !d.next.hasSucceeded() && d.next.Status == d.twice.Status {
		p.Notes = append(p.Notes, fmt.Sprintf("after a fault at the last commit, the next run fails as any second run does (%s)", d.next.ending()))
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
	problem := failedRun(failedRerun, next.ending(), append(slices.Clip(next.Output), next.Error))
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
