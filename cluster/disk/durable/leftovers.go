package durable

import (
	"maps"
	"os"
	"sync"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/hook/filecall"
)

// Leftovers finds unsynced data that one run of a node leaves outside its directory, and that a later run reads. No power cut of
// chaosctl takes such data, although a real one would. It is safe for concurrent use.
type Leftovers struct {
	isOutside func(e filecall.Effect, path string) bool

	mu        sync.Mutex // guards the fields below
	log       *outsideLog
	isWorking bool
	left      map[*outsideFile]bool
	late      map[*outsideFile]bool     // unsynced at an acknowledgement
	renamed   map[*outsideFile]identity // with the directory whose sync would save the name
	read      string
}

// NewLeftovers takes a function that selects the files. It gets their paths as the node sees them.
func NewLeftovers(isOutside func(e filecall.Effect, path string) bool) *Leftovers {
	return &Leftovers{
		isOutside: isOutside, log: newOutsideLog(),
		left: map[*outsideFile]bool{}, late: map[*outsideFile]bool{}, renamed: map[*outsideFile]identity{},
	}
}

// BeginWork makes writes count. Earlier ones, such as to a pid file, hold no data of clients. An earlier mapping may.
func (l *Leftovers) BeginWork() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.isWorking = true
}

// NoteAcknowledged follows an acknowledgement while no request is in flight. Data that is unsynced now counts as left, even if a timer
// syncs it before the node ends.
func (l *Leftovers) NoteAcknowledged() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, f := range l.log.files {
		if _, isRenamed := l.renamed[f]; f.isUnsynced || isRenamed {
			l.late[f] = true
		}
	}
}

// leave marks the files that the previous run did not sync in time.
func (l *Leftovers) leave() {
	for _, f := range l.log.files {
		if _, isRenamed := l.renamed[f]; l.isWorking && (f.isUnsynced || isRenamed || l.late[f]) {
			l.left[f] = true
		}
	}
}

// syncNames forgets the renames that a call saves: a sync of their directory, or as on ext4, of the file itself.
func (l *Leftovers) syncNames(e filecall.Effect) {
	switch {
	case e.Kind == filecall.SyncsAll:
		clear(l.renamed)
	case e.Kind == filecall.Syncs && len(l.renamed) > 0:
		synced, id, _ := l.log.find(e.File)
		maps.DeleteFunc(l.renamed, func(f *outsideFile, dir identity) bool { return f == synced || dir == id })
	}
}

// Result reports whether a run has unsynced data. It returns the first such file that a later run has read, or "".
func (l *Leftovers) Result() (exist bool, read string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, f := range l.log.files {
		exist = exist || f.isUnsynced
	}
	return exist || len(l.left)+len(l.renamed) > 0, l.read
}

// Follow is a diskcalls.Follower.
func (l *Leftovers) Follow(e filecall.Effect, _ bool) (wait <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.checkInput(e)
	l.syncNames(e)
	var stat unix.Stat_t
	switch e.Kind {
	case filecall.Starts:
		l.leave()
	case filecall.Renames:
		if f, _, _ := l.log.find(e.Source); f != nil && unix.Stat(parentPath(e.Names[1]), &stat) == nil {
			l.renamed[f] = identityOf(&stat)
		}
	case filecall.Opens, filecall.Truncates:
		isEmptied := e.Empties || e.Kind == filecall.Truncates && e.Length == 0
		if isEmptied {
			delete(l.left, l.log.take(e.File))
		}
	case filecall.SyncsAll, filecall.SyncsMapping:
		l.log.follow(e, &stat)
	case filecall.Writes, filecall.Maps, filecall.Syncs:
		if e.Kind == filecall.Writes && !l.isWorking || unix.Stat(e.File, &stat) != nil || kindOf(&stat) != unix.S_IFREG {
			break
		}
		if path, err := os.Readlink(e.File); err == nil && l.isOutside(e, path) {
			l.log.follow(e, &stat)
		}
	default:
	}
	return nil
}

func (l *Leftovers) checkInput(e filecall.Effect) {
	link := e.Input()
	if link == "" || len(l.left) == 0 || l.read != "" {
		return
	}
	if f, _, _ := l.log.find(link); l.left[f] {
		path, _ := os.Readlink(link)                                                                 // it is open
		if l.isOutside(filecall.Effect{Kind: filecall.Writes, Thread: e.Thread, File: link}, path) { // it may have moved in
			l.read = path
		}
	}
}
