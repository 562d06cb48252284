package crashcommand

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"chaosctl/cluster/hook/confine"
	"chaosctl/cluster/hook/filecall"
	"chaosctl/internal/input/message"
	"chaosctl/metrics"
)

// Problem is one thing that a point breaks, such as one file.
type Problem struct {
	Signature metrics.Signature `json:"signature"` // for a file of known failures
	File      string            `json:"file,omitempty"`
	Table     string            `json:"table,omitempty"`
	Reason    string            `json:"reason"`
	IsKnown   bool              `json:"known,omitempty"`
}

// The signatures of problems. Those of a file end with its name.
const (
	failedCheck = "the check fails"
	failedRerun = "the next run fails"
	damagedFile = "damaged file"
	lostFile    = "lost content"
	wrongMode   = "wrong mode"
	spoiledFile = "wrong after the next run"
)

func fileProblem(kind, file, reason string) Problem {
	return Problem{Signature: metrics.Signature(kind + ": " + message.OneLine(file)), File: file, Reason: reason}
}

// failedRun returns the problem of a check or a second run.
func failedRun(kind, ending string, output []string) Problem {
	return Problem{Signature: metrics.Signature(kind), Reason: kind + " (" + ending + ")" + lastLine(output)}
}

func hungReason(run, ending string) string {
	return run + " has " + ending + "; --timeout gives it more time"
}

// judge derives the verdict on files from the evidence. Until the versions are confirmed, it does not blame content that may only have a
// later timestamp.
func (p *Point) judge(v *versions, isConfirmed bool) {
	j := judgement{point: p, versions: v, isConfirmed: isConfirmed, doubt: p.doubt}
	p.Damage = nil
	p.Notes = nil
	p.incomplete = nil
	if p.CheckEnding == "" {
		j.applyRule()
	} else {
		j.applyCheck()
	}
	if len(j.problems) == 0 && p.rerun != nil && v.twice != nil {
		j.applyRerun(p.rerun)
	}
	if len(j.problems) == 0 {
		j.applyInputs()
	}
	p.decide(j.problems, j.doubt)
	if p.Verdict == metrics.Fail && p.wasCutShort {
		p.decide(nil, "the command went on after the fault until chaosctl killed it (see --timeout); then "+p.Reason)
	}
}

// decide sets the verdict for both subjects. It never blames the command for a stopped change, a refusal or a check that hangs.
func (p *Point) decide(problems []Problem, doubt string) {
	p.Verdict = metrics.Inconclusive
	p.Problems = nil
	switch {
	case len(p.stopped) > 0:
		p.Reason = stoppedReason(p.stopped)
	case p.hasHungCheck:
		p.Reason = hungReason("the check", p.CheckEnding)
	case len(problems) > 0 && len(p.refused) > 0:
		p.Reason = refusedReason(p.refused) + "; without that server, " + problems[0].Reason
	case len(problems) > 0:
		p.Verdict = metrics.Fail
		p.Problems = problems
		p.Reason = problems[0].Reason
	case doubt != "":
		p.Reason = doubt
	default:
		p.Verdict = metrics.Pass
		p.Reason = ""
	}
}

// judgement collects the problems and the first doubt of a point.
type judgement struct {
	point       *Point
	versions    *versions
	isConfirmed bool

	problems []Problem
	doubt    string
}

func (j *judgement) addDoubt(text string) { j.doubt = cmp.Or(j.doubt, text) }

func (p *Point) claim() claim {
	switch {
	case p.HasSucceeded && (p.Fault == DiskFull || p.Fault == diskError):
		return allDone
	case p.HasSucceeded && p.Fault == ctrlC:
		return wholeOutput
	}
	return nothing
}

func (j *judgement) applyRule() {
	p := j.point
	for _, f := range p.states {
		d := f.damage(j.versions)
		if p.claim() != nothing {
			d.Left += ", although the command reported success"
		}
		switch g := j.gradeOf(f); g {
		case intact:
		case incomplete:
			p.incomplete = append(p.incomplete, f.name)
		case tornLog:
			p.Notes = append(p.Notes, "the disk can cut the last lines of "+f.name+" short; the earlier ones stay")
		case unclear:
			j.addDoubt(d.String() + ", but its new content may vary")
		case damaged:
			p.Damage = append(p.Damage, d)
			j.addDamage(f, d)
		}
	}
	j.addProblems(lostFile, "", p.lost)
	j.addProblems(wrongMode, "", p.wrongModes)
}

// addProblems takes reasons by file. It leaves out the files whose content is damaged anyway.
func (j *judgement) addProblems(kind, opening string, reasons map[string]string) {
	for _, name := range slices.Sorted(maps.Keys(reasons)) {
		if !slices.ContainsFunc(j.point.Damage, func(d Damage) bool { return d.File == name }) {
			j.problems = append(j.problems, fileProblem(kind, name, opening+reasons[name]))
		}
	}
}

func (j *judgement) gradeOf(f fileState) grade {
	p := j.point
	g := j.versions.grade(f, p.claim())
	switch {
	case g != damaged:
		return g
	case f.isTornLog && p.claim() == nothing && p.Fault != DiskFull:
		return tornLog
	case !j.isConfirmed && j.versions.mayVary(f):
		return unclear
	}
	return damaged
}

func (j *judgement) addDamage(f fileState, d Damage) {
	name := f.name
	if !f.old.Exists && !j.versions.fresh[name].Exists {
		name = filecall.Pattern(name) // it has another name in each run
	}
	switch {
	case f.hasJournal && f.now.Size > 0:
		j.addDoubt(d.String() + ", but has a journal beside it; only --check can judge whether the program recovers")
	case f.isSplit:
		j.addDoubt(d.String() + ", but a rename to it has crossed file systems only in the overlay; let the command use $TMPDIR")
	default:
		j.problems = append(j.problems, fileProblem(damagedFile, name, d.String()))
	}
}

// applyCheck lists the damage only to explain a failed check.
func (j *judgement) applyCheck() {
	p := j.point
	for _, f := range p.states {
		if g := j.versions.grade(f, p.claim()); g == damaged || g == incomplete {
			p.Damage = append(p.Damage, f.damage(j.versions))
		}
	}
	if !p.hasFailedCheck {
		return
	}
	problem := failedRun(failedCheck, p.CheckEnding, p.CheckOutput)
	if p.HasSucceeded {
		problem.Reason = "the command reported success, and " + problem.Reason
	}
	j.problems = append(j.problems, problem)
}

func (j *judgement) applyRerun(r *rerun) {
	p := j.point
	spoiled := r.spoiled(j.versions)
	switch {
	case !r.hasFailed && len(spoiled)+len(r.wrongModes) == 0:
		return
	case r.lock != "":
		p.Notes = append(p.Notes, "a fault can leave the lock "+r.lock+"; the next run names it, and changes nothing")
		return
	case r.hasHung:
		j.addDoubt(hungReason("the next run", p.RerunEnding))
		return
	case r.hasFailed:
		j.problems = append(j.problems, failedRun(failedRerun, p.RerunEnding, p.RerunOutput))
		return
	}
	for _, f := range spoiled {
		reason := "after the next run, " + f.damage(j.versions).String()
		if !j.isConfirmed && j.versions.mayVary(f) {
			j.addDoubt(reason + ", but its new content may vary")
		} else {
			j.problems = append(j.problems, fileProblem(spoiledFile, f.name, reason))
		}
	}
	if len(j.problems) == 0 {
		j.addProblems(wrongMode, "after the next run, ", r.wrongModes)
	}
}

func lastLine(output []string) string {
	for _, line := range slices.Backward(output) {
		if line = strings.TrimSpace(line); line != "" {
			return fmt.Sprintf(": %.200s", line)
		}
	}
	return ""
}

// restsOnStableContent reports whether the verdict would change if one of the point's files varied by itself.
func (p *Point) restsOnStableContent(v *versions) bool {
	if p.CheckEnding != "" {
		return false
	}
	isSuspect := func(f fileState) bool { return v.mayVary(f) && v.grade(f, p.claim()) == damaged }
	if slices.ContainsFunc(p.states, isSuspect) {
		return true
	}
	isUnfinished := func(in input) bool {
		return slices.ContainsFunc(in.unfinished(v, p.rerun), func(f fileState) bool { return v.mayVary(f) || !f.old.Exists })
	}
	return p.rerun != nil && (slices.ContainsFunc(p.rerun.spoiled(v), v.mayVary) || slices.ContainsFunc(p.unsaved, isUnfinished))
}

func stoppedReason(all []confine.Violation) string {
	if all[0].Path == "" {
		return "chaosctl stopped " + all[0].Call
	}
	return fmt.Sprintf("chaosctl stopped a change that it cannot discard: %s of %s", all[0].Call, all[0].Path)
}
