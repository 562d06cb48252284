package durable

import (
	"cmp"
	"slices"
	"time"

	"chaosctl/cluster/hook/filecall"
	"chaosctl/internal/files/nodepath"
	"chaosctl/metrics/history"
)

// maxUnsynced is the number of groups that a power cut reports.
const maxUnsynced = 16

// Change is a change of a file that a power cut has undone.
type Change struct {
	File     string // relative to the disk
	Kind     history.FileChange
	Bytes    int64
	Modified time.Time
}

// Group joins the changes of files that play the same part.
func Group(changes []Change, node int) (groups []history.UnsyncedFile) {
	slices.SortFunc(changes, func(a, b Change) int { return cmp.Or(b.Modified.Compare(a.Modified), cmp.Compare(a.File, b.File)) })
	positions := map[string]int{}
	for _, c := range changes {
		name := nodepath.InMount(c.File)
		key := string(c.Kind) + " " + filecall.Pattern(name)
		if i, isKnown := positions[key]; isKnown {
			groups[i].Others++
			groups[i].Bytes += c.Bytes
		} else if len(groups) < maxUnsynced {
			positions[key] = len(groups)
			groups = append(groups, history.UnsyncedFile{Node: node, File: name, Change: c.Kind, Bytes: c.Bytes})
		}
	}
	return groups
}

// WithTorn puts the files whose appends a power cut has torn first.
func WithTorn(unsynced []history.UnsyncedFile, torn []string, node int) []history.UnsyncedFile {
	for _, file := range torn[:min(len(torn), maxUnsynced)] {
		name := nodepath.InMount(file)
		unsynced = slices.DeleteFunc(unsynced, func(u history.UnsyncedFile) bool { return u.File == name && u.Others == 0 })
		unsynced = slices.Insert(unsynced, 0, history.UnsyncedFile{Node: node, File: name, Change: history.FileTorn})
	}
	return unsynced[:min(len(unsynced), maxUnsynced)]
}
