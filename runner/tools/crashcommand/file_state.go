package crashcommand

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"slices"

	"chaosctl/internal/files/workcopy"
)

// maxText bounds the bytes of one file in which the rule looks for lines.
const maxText = 64 << 20

// Damage is a file that is neither old nor new.
type Damage struct {
	File  string `json:"file"`
	Left  string `json:"left"` // such as "is empty (old 4 bytes, new 6 bytes)"
	Bytes int64  `json:"bytes"`
	IsNew bool   `json:"new_file,omitempty"` // it was not in the user's folder
}

// String returns the damage for people.
func (d Damage) String() string { return d.File + " " + d.Left }

// fileState has the evidence on a file that a run has left unlike the first undisturbed one. It is graded later, because further
// undisturbed runs may show that the file varies by itself.
type fileState struct {
	name     string
	now, old workcopy.Content
	holder   string // names another file that has the old or the new content

	isSaved       bool // this run has put it in place atomically, before its fault
	hasWholeLines bool // after the old content or a saved one
	isTornLog     bool // the disk has lost a part of what was appended
	isHarmed      bool
	isUnfinished  bool // this run has made only some of the usual writes to it
	isSplit       bool
	hasJournal    bool
}

// statesOf reads the files that a run has left.
func statesOf(w *workspace, v *versions, c changes, log fileLog) (all []fileState) {
	holders := map[workcopy.Content]string{}
	for name, content := range c {
		if content.Size > 0 {
			holders[content] = max(name, holders[content])
		}
	}
	for _, name := range v.notNew(c) {
		run := log.of(name)
		usual := v.log.of(name)
		f := fileState{
			name: name, now: v.contentIn(c, name), old: v.old(name), isHarmed: run.isHarmed, isSplit: run.isSplit,
			isUnfinished: run.writes > 0 && run.writes < usual.writes,
			hasJournal:   c[name+"-journal"].Size > 0 || c[name+"-wal"].Size > 0,
		}
		bases := []workcopy.Content{f.old}
		if !usual.isSavedEarly {
			f.isSaved = slices.Contains(run.saved, f.now)
			bases = append(bases, run.saved...)
		}
		for _, base := range bases {
			if tail := appendedTo(base, f.now, w.currentPath(name)); len(tail) > 0 {
				f.hasWholeLines = f.hasWholeLines || bytes.HasSuffix(tail, []byte("\n")) && !bytes.Contains(tail, []byte{0})
				f.isTornLog = run.isAppended && run.isHarmed
			}
		}
		if holder := holders[f.old]; holder != "" {
			f.holder = "; " + holder + " has the old content"
		} else if holder := holders[v.fresh[name]]; holder != "" {
			f.holder = "; " + holder + " has the new content"
		}
		all = append(all, f)
	}
	return all
}

// appendedTo returns the bytes of a file after an earlier content, or nil if it does not begin with that.
func appendedTo(base, now workcopy.Content, path string) []byte {
	if !base.Exists || base.Type != 0 || now.Type != 0 || now.Size <= base.Size || now.Size-base.Size > maxText {
		return nil
	}
	file, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer file.Close()
	hash := sha256.New()
	if _, err := io.CopyN(hash, file, base.Size); err != nil || [sha256.Size]byte(hash.Sum(nil)) != base.Hash {
		return nil
	}
	tail, _ := io.ReadAll(file) // a part of it is no whole line
	return tail
}

func (f fileState) damage(v *versions) Damage {
	text := fmt.Sprintf("has %d bytes that are neither old nor new", f.now.Size)
	switch {
	case f.now == f.old && f.old.Exists:
		return Damage{File: f.name, Bytes: f.now.Size, Left: "is still old"}
	case !f.now.Exists:
		text = "is missing"
	case f.now.Size == 0:
		text = "is empty"
	}
	text += fmt.Sprintf(" (old: %s, new: %s)%s", sizeOf(f.old), sizeOf(v.contentIn(v.fresh, f.name)), f.holder)
	return Damage{File: f.name, Bytes: f.now.Size, IsNew: !f.old.Exists, Left: text}
}

func sizeOf(c workcopy.Content) string {
	if !c.Exists {
		return "no file"
	}
	return fmt.Sprint(c.Size, " bytes")
}
