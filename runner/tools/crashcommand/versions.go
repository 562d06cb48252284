package crashcommand

import (
	"io/fs"
	"maps"
	"slices"

	"chaosctl/cluster/hook/filecall"
	"chaosctl/internal/files/workcopy"
)

// versions knows what undisturbed runs make of each file.
type versions struct {
	old   func(name string) workcopy.Content
	fresh changes // of the first undisturbed run
	log   fileLog // of the same
	twice changes // after a second run on its files; nil if the command cannot run twice

	finals   map[string][]workcopy.Content // of all undisturbed runs, without repetitions
	saved    map[string][]workcopy.Content // on their way
	modes    map[string][]fs.FileMode      // at their end
	sporadic map[string]bool               // the new files that only some runs create
}

func newVersions(old func(string) workcopy.Content) *versions {
	return &versions{
		old: old, finals: map[string][]workcopy.Content{}, saved: map[string][]workcopy.Content{}, sporadic: map[string]bool{},
		modes: map[string][]fs.FileMode{},
	}
}

func (v *versions) contentIn(c changes, name string) workcopy.Content {
	if content, hasChanged := c[name]; hasChanged {
		return content
	}
	return v.old(name)
}

// notNew returns the files that differ from the first undisturbed run.
func (v *versions) notNew(c changes) []string {
	names := slices.AppendSeq(slices.Collect(maps.Keys(c)), maps.Keys(v.fresh))
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool {
		now, hasChanged := c[name]
		fresh, changes := v.fresh[name]
		return hasChanged == changes && now == fresh
	})
}

func withNew[T comparable](all []T, values ...T) []T {
	for _, value := range values {
		if !slices.Contains(all, value) {
			all = append(all, value)
		}
	}
	return all
}

func (v *versions) addUndisturbed(c changes, log fileLog) {
	if v.fresh == nil {
		v.fresh = c
		v.log = log
	}
	for name, f := range log {
		if !f.isSavedEarly && len(f.saved) > 0 {
			v.saved[name] = withNew(v.saved[name], f.saved...)
		}
	}
	for _, name := range v.notNew(c) {
		v.finals[name] = withNew(v.finalsOf(name), v.contentIn(c, name))
		if !v.old(name).Exists && c[name].Exists != v.fresh[name].Exists {
			v.sporadic[name] = true
		}
	}
}

func (v *versions) finalsOf(name string) []workcopy.Content {
	if v.varies(name) {
		return v.finals[name]
	}
	return []workcopy.Content{v.contentIn(v.fresh, name)}
}

// isScratch reports whether an undisturbed run empties a file unread and later removes it, as it does with the temporary file of an
// earlier crash.
func (v *versions) isScratch(name string) bool {
	f := v.log[name]
	return f != nil && f.isEmptiedUnread && !v.contentIn(v.fresh, name).Exists && !v.varies(name)
}

// varies reports whether a file differs between undisturbed runs.
func (v *versions) varies(name string) bool { return len(v.finals[name]) > 1 }

func (v *versions) varying() []string { return slices.Sorted(maps.Keys(v.finals)) }

// isLikeSporadic reports whether a name may be this run's form of one that differs between runs, such as backup-0704.tar.
func (v *versions) isLikeSporadic(name string) bool {
	for other := range v.sporadic {
		if filecall.Pattern(other) == filecall.Pattern(name) {
			return true
		}
	}
	return false
}

// changesExisting reports whether an undisturbed run changes or removes a file of the user.
func (v *versions) changesExisting() bool {
	for name := range v.fresh {
		if v.old(name).Exists {
			return true
		}
	}
	return false
}

// isAllSporadic reports whether no file of an undisturbed run has the same name in all others.
func (v *versions) isAllSporadic() bool {
	for name := range v.fresh {
		if !v.sporadic[name] {
			return false
		}
	}
	return true
}
