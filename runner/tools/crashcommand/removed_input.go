package crashcommand

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"

	"chaosctl/cluster/hook/filecall"
	"chaosctl/internal/files/workcopy"
	"chaosctl/internal/stdlib/each"
)

// input is a file that an undisturbed run reads, and then removes or empties. Its outputs are the files that the run changes after the read.
//
// Suppose that a command adds the rows of inbox.csv to ledger.json. No line of the first is in the second, so no move shows that. But if
// a fault leaves inbox.csv gone and ledger.json old, nothing of it was saved. The next run has the last word: if that still leaves
// the outputs of an undisturbed run, they have not needed the file, as with a stale lock. A command that only deletes has no input, because
// it reads nothing, or writes nothing but a log.
type input struct {
	name    string
	outputs []string
}

var logFile = regexp.MustCompile(`(?i)(^|[/._-])log(\.txt)?$`)

// findInputs takes an undisturbed run, and the paths of the files that it has only read. A duplicate of one of those cannot get lost.
func findInputs(v *versions, x *execution, unchanged []string) (inputs []input) {
	lastChange := map[string]int{}
	renamed := map[string]string{}
	for i, c := range x.calls {
		if c.Name == filecall.Rename {
			renamed[c.File] = c.To
		}
		if name := cmp.Or(c.To, c.File); c.Name != filecall.Sync && v.fresh[name].Size > 0 && !logFile.MatchString(name) {
			lastChange[name] = i
		}
	}
	outputs := slices.SortedFunc(maps.Keys(lastChange), func(a, b string) int { return lastChange[a] - lastChange[b] })
	for _, name := range slices.Sorted(maps.Keys(v.fresh)) {
		readAt, isRead := x.opened[x.space.currentPath(name)]
		if !isRead && renamed[name] != "" {
			readAt, isRead = x.opened[x.space.currentPath(renamed[name])]
		}
		if !isRead || v.old(name).Size == 0 || v.fresh[name].Size > 0 || v.log.of(name).isEmptiedUnread {
			continue
		}
		isDuplicate := func(path string) bool {
			other, _ := x.space.locate(path)
			return v.old(other) == v.old(name)
		}
		first := slices.IndexFunc(outputs, func(output string) bool { return lastChange[output] >= readAt })
		if first >= 0 && !slices.ContainsFunc(unchanged, isDuplicate) {
			inputs = append(inputs, input{name: name, outputs: outputs[first:]})
		}
	}
	return inputs
}

// unsavedInputs returns those that a run has removed, although no file has their content, and none of their outputs has anything new.
func unsavedInputs(v *versions, inputs []input, c changes) []input {
	isOld := map[workcopy.Content]bool{} // a backup of an output saves nothing
	for name := range v.fresh {
		isOld[v.old(name)] = true
	}
	isKept := map[workcopy.Content]bool{}
	hasNew := map[string]bool{} // by name, and by pattern for the names that differ between runs
	for name, content := range c {
		isKept[content] = true
		if _, isUsual := v.fresh[name]; !isUsual {
			name = filecall.Pattern(name)
		}
		hasNew[name] = hasNew[name] || content.Size > 0 && !isOld[content]
	}
	isSaved := func(output string) bool {
		return hasNew[output] || c[output+"-wal"].Size > 0 || !v.old(output).Exists && hasNew[filecall.Pattern(output)]
	}
	unsaved := each.Filter(inputs, func(in input) bool {
		now, hasChanged := c[in.name]
		return hasChanged && now.Size == 0 && !isKept[v.old(in.name)] && !slices.ContainsFunc(in.outputs, isSaved)
	})
	return unsaved[:min(len(unsaved), maxListed)]
}

// unfinished returns the outputs that a next run has not brought to the result of an undisturbed one.
func (in input) unfinished(v *versions, r *rerun) []fileState {
	return each.Filter(r.states, func(f fileState) bool {
		hasOtherName := v.sporadic[f.name] && !r.hasFailed && r.hasCreatedLike(v, f.name)
		return slices.Contains(in.outputs, f.name) && v.grade(f, allDone) != intact && !hasOtherName
	})
}

// hasCreatedLike reports whether a next run has left a file like one whose name differs between runs, such as backup-0704.tar.
func (r *rerun) hasCreatedLike(v *versions, name string) bool {
	return slices.ContainsFunc(r.states, func(f fileState) bool {
		return !f.old.Exists && filecall.Pattern(f.name) == filecall.Pattern(name) && f.now.Size > 0 && f.now.Size >= v.fresh[name].Size-digitSlack
	})
}

func (j *judgement) applyInputs() {
	p := j.point
	for _, in := range p.unsaved {
		reason := fmt.Sprintf("%s is gone before %s is saved", in.name, someOf(in.outputs))
		if p.rerun == nil {
			j.addDoubt(reason + "; only --check can judge whether that loses data")
			continue
		}
		switch unfinished := in.unfinished(j.versions, p.rerun); {
		case len(unfinished) == 0:
		case !j.isConfirmed && slices.ContainsFunc(unfinished, j.versions.mayVary):
			j.addDoubt(reason + ", but its new content may vary")
		default:
			j.problems = append(j.problems, fileProblem(lostFile, in.name, reason+", and the next run does not make up for that"))
		}
	}
}
