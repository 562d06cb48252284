package crashcommand

import (
	"fmt"
	"maps"
	"slices"

	"chaosctl/internal/sys/workcopy"
)

// changes has the contents that differ from the user's folder, by name.
type changes = map[string]workcopy.Content

// Damage is a file that is neither old nor new.
type Damage struct {
	File  string `json:"file"`
	Left  string `json:"left"` // such as "is empty (old 4 bytes, new 6 bytes)"
	Bytes int64  `json:"bytes"`
	IsNew bool   `json:"new_file,omitempty"` // it was not in the user's folder
}

// String returns the damage for people.
func (d Damage) String() string { return d.File + " " + d.Left }

// versions knows the old and the new content of each file.
type versions struct {
	old      *workcopy.Snapshot
	fresh    changes         // of the first undisturbed run
	varying  map[string]bool // between undisturbed runs
	sporadic map[string]bool // those of them that only some runs create
}

func (v *versions) contentIn(c changes, name string) workcopy.Content {
	if content, hasChanged := c[name]; hasChanged {
		return content
	}
	return v.old.Content(name)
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

func (v *versions) addUndisturbed(c changes) {
	if v.fresh == nil {
		v.fresh = c
	}
	for _, name := range v.notNew(c) {
		v.varying[name] = true
		if !v.old.Has(name) && c[name].Exists != v.fresh[name].Exists {
			v.sporadic[name] = true
		}
	}
}

// damage leaves out temporary files, which no undisturbed run leaves.
func (v *versions) damage(c changes, mustBeNew bool) (all []Damage) {
	holders := map[workcopy.Content]string{}
	for name, content := range c {
		if content.Size > 0 {
			holders[content] = max(name, holders[content])
		}
	}
	for _, name := range v.notNew(c) {
		now, hasChanged := c[name]
		d := Damage{File: name, Bytes: now.Size, IsNew: !v.old.Has(name)}
		switch {
		case d.IsNew && !v.fresh[name].Exists, !hasChanged && !mustBeNew:
			continue
		case hasChanged:
			d.Left = describe(now, v.old.Content(name), v.contentIn(v.fresh, name), holders)
		default:
			d.Bytes = v.old.Content(name).Size
			d.Left = "is still old, although the command reported success"
		}
		all = append(all, d)
	}
	return all
}

// gap explains a state that is "old or new" but may have lost data: a file is gone before a new one is complete. Only a check knows
// whether the new file replaces it, as with gzip. It returns "" for other states.
func (v *versions) gap(c changes) string {
	present := map[workcopy.Content]bool{}
	for _, content := range c {
		present[content] = true
	}
	var removed []string
	for name, fresh := range v.fresh {
		if _, hasChanged := c[name]; !fresh.Exists && hasChanged {
			removed = append(removed, name)
		} else if !fresh.Exists { // it may be about to get a new name
			present[v.old.Content(name)] = true
		}
	}
	isLost := func(content workcopy.Content) bool { return content.Size > 0 && !present[content] }
	removed = slices.DeleteFunc(removed, func(name string) bool { return !isLost(v.old.Content(name)) })
	if len(removed) == 0 {
		return ""
	}
	for _, name := range v.notNew(c) {
		if !v.old.Has(name) && isLost(v.fresh[name]) {
			return fmt.Sprintf("%s is gone before %s is complete; only --check can judge whether that loses data", slices.Min(removed), name)
		}
	}
	return ""
}

func describe(now, old, fresh workcopy.Content, holders map[workcopy.Content]string) string {
	text := fmt.Sprintf("has %d bytes that are neither old nor new", now.Size)
	if !now.Exists {
		text = "is missing"
	} else if now.Size == 0 {
		text = "is empty"
	}
	text += fmt.Sprintf(" (old: %s, new: %s)", sizeOf(old), sizeOf(fresh))
	if holder := holders[old]; holder != "" {
		return text + "; " + holder + " has the old content"
	}
	if holder := holders[fresh]; holder != "" {
		return text + "; " + holder + " has the new content"
	}
	return text
}

func sizeOf(c workcopy.Content) string {
	if !c.Exists {
		return "no file"
	}
	return fmt.Sprint(c.Size, " bytes")
}
