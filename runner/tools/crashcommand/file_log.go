package crashcommand

import (
	"golang.org/x/sys/unix"

	"chaosctl/cluster/hook/filecall"
	"chaosctl/internal/files/workcopy"
)

// fileLog notes how one run has changed each file, by name.
type fileLog map[string]*fileHistory

type fileHistory struct {
	// saved has the versions that a rename or a link has put in place, while no fault could have spoiled them.
	saved []workcopy.Content
	// isSavedEarly means that the command has gone on writing to such a version without a new open, so it was not complete.
	isSavedEarly bool
	isJustSaved  bool
	// isWrittenAfterSave is also set after a new open, and for appends.
	isWrittenAfterSave bool

	writes          int
	isEmptiedUnread bool // only undisturbed runs set it
	isAppended      bool // through O_APPEND
	isHarmed        bool // a write has failed, or the disk has lost some of it
	isSplit         bool // a rename to it has failed only because of the place
}

func (l fileLog) of(name string) *fileHistory {
	if l[name] == nil {
		l[name] = &fileHistory{}
	}
	return l[name]
}

// add takes a call that is about to run, or to fail. isDisturbed means that a fault has come before it.
func (l fileLog) add(a *filecall.Access, c Call, isDisturbed bool) {
	f := l.of(c.File)
	switch c.Name {
	case filecall.Write:
		f.writes++
		f.isWrittenAfterSave = f.isWrittenAfterSave || len(f.saved) > 0
		f.isAppended = a.Extent().IsAppend
		f.isHarmed = f.isHarmed || c.Error != ""
		f.isSavedEarly = f.isSavedEarly || f.isJustSaved && !f.isAppended
	case filecall.Truncate, filecall.Unlink:
		f.isHarmed = false
		f.isJustSaved = false
	case filecall.Open:
		f.isJustSaved = false
	case filecall.Rename, filecall.Link:
		to := l.of(c.To)
		to.isHarmed = f.isHarmed
		to.isJustSaved = true
		to.writes = f.writes
		f.writes = 0
		if isDisturbed || !c.isJudged || a.Targets[0].Is(unix.S_IFDIR) {
			return
		}
		if version, err := workcopy.Read(a.Targets[0].Path); err == nil && version.Size > 0 {
			to.saved = append(to.saved, version)
		}
	}
}
