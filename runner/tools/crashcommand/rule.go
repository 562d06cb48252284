package crashcommand

import (
	"cmp"
	"slices"

	"chaosctl/internal/files/workcopy"
)

// grade is the verdict on one file.
type grade int

const (
	intact     grade = iota
	incomplete       // it did not exist before, and the command has not claimed to have written it
	tornLog          // no program can prevent that
	unclear
	damaged
)

// claim says what the exit status of a disturbed run promises.
type claim int

const (
	nothing     claim = iota
	wholeOutput       // status 0 after a Ctrl-C: the command may have stopped early, but within no file
	allDone           // status 0 after an error of the disk
)

// digitSlack is the number of bytes by which times and counters may shorten a file.
const digitSlack = 8

// grade applies the rule without a check to a file.
func (v *versions) grade(f fileState, c claim) grade {
	isLeftover := !f.old.Exists && !v.fresh[f.name].Exists
	switch {
	case slices.Contains(v.finalsOf(f.name), f.now):
		return intact
	case isLeftover && c == allDone && f.isHarmed && v.isLikeSporadic(f.name):
		return damaged
	case isLeftover, v.isScratch(f.name):
		return intact
	case c == allDone && f.now == f.old:
		return damaged
	case c == allDone:
		return v.gradeBySize(f, v.finalsOf(f.name))
	case f.now == f.old, f.isSaved, f.hasWholeLines, slices.Contains(v.saved[f.name], f.now):
		return intact
	}
	g := v.gradeBySize(f, slices.Concat(v.finalsOf(f.name), v.saved[f.name]))
	if g != intact && !f.old.Exists && c == nothing {
		return incomplete
	}
	return g
}

// gradeBySize is for content that no undisturbed run has left. That is damage unless the file varies, as with a timestamp. Such a file
// counts as whole if all its writes have worked, and it is as long as some version.
func (v *versions) gradeBySize(f fileState, known []workcopy.Content) grade {
	known = slices.DeleteFunc(slices.Clone(known), func(c workcopy.Content) bool { return !c.Exists })
	if !v.varies(f.name) || f.now.Size == 0 || f.isHarmed || len(known) == 0 {
		return damaged
	}
	bySize := func(a, b workcopy.Content) int { return cmp.Compare(a.Size, b.Size) }
	least := slices.MinFunc(known, bySize).Size
	finals := v.finalsOf(f.name)
	spread := slices.MaxFunc(finals, bySize).Size - slices.MinFunc(finals, bySize).Size
	switch {
	case f.now.Size < least/2 && f.now.Size < least-digitSlack:
		return damaged
	case f.isUnfinished, f.now.Size < least-spread-digitSlack:
		return unclear
	}
	return intact
}

// mayVary reports whether another undisturbed run could change the grade of a file.
func (v *versions) mayVary(f fileState) bool {
	return f.now.Size > 0 && f.now != f.old && !f.isHarmed && !v.varies(f.name) && (f.old.Exists || v.fresh[f.name].Exists)
}
