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

// hasCommittedAll reports whether the fault came after all work, so that the next run was like any second one.
func (d *databaseSweep) hasCommittedAll() bool {
	damage, _ := d.logs.split(d.comparison.Differences(d.once.state, d.disturbed.state))
	return d.next != nil && len(damage) == 0
}

// judge derives the verdict of the newest point from its runs, and from the undisturbed runs so far.
func (d *databaseSweep) judge(p *Point) {
	p.Notes = nil
	p.Differences = nil
	p.refused = d.newRefusals(p.refused)
	damage, ofLogs := d.logs.split(d.comparison.Differences(d.once.state, cmp.Or(d.next, d.disturbed).state))
	differences := slices.Concat(damage, ofLogs)
	for _, difference := range differences[:min(len(differences), maxListed)] {
		p.Differences = append(p.Differences, difference.String())
	}
	for _, difference := range ofLogs {
		p.Notes = append(p.Notes, fmt.Sprintf("%v can differ after a fault, which is no damage in a log or a count of attempts", difference.Object))
	}
	refusesRepeat := d.hasCommittedAll() && !d.next.hasSucceeded() && d.next.Status == d.twice.Status
	if refusesRepeat {
		p.Notes = append(p.Notes, fmt.Sprintf("after a fault at the last commit, the next run fails as any second run does (%s)", d.next.ending()))
	}
	var problems []Problem
	var doubt string
	switch next := d.next; {
	case len(p.stopped) > 0, p.hasHungCheck: // decide gives the reason
	case next != nil && next.hasHung && next.took < hangFactor*d.once.took:
		doubt = hungReason("the next run", p.RerunEnding)
	case next != nil && !next.hasSucceeded() && !refusesRepeat:
		problems = []Problem{rerunProblem(next)}
		p.Differences = nil // they only repeat that the work is unfinished
	case p.hasFailedCheck:
		problems = []Problem{failedRun(failedCheck, p.CheckEnding, p.CheckOutput)}
	case d.task.Check == "":
		problems = problemsOf(damage, p.HasSucceeded)
	}
	p.decide(problems, doubt)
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
