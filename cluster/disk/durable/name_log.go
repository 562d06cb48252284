package durable

import (
	"path/filepath"

	"golang.org/x/sys/unix"

	"chaosctl/internal/files/nodepath"
)

// directoryState is the part of an inode that concerns a directory.
type directoryState struct {
	entries map[string]*entry // that calls may have changed since the last sync
	// partners have exchanged a file with it. A rename is atomic, so they are synced together.
	partners map[*inode]bool
	// hasMovedDirectory makes its sync one of all directories. Otherwise two moves could leave a loop.
	hasMovedDirectory bool
}

// entry is a name in a directory.
type entry struct {
	dir     *inode
	name    string
	synced  *inode   // nil if the name was free
	current identity // after the last call on it
}

func (e *entry) hasChanged() bool {
	if e.synced == nil {
		return e.current != identity{}
	}
	return e.current != e.synced.id
}

// nameLog saves the entries of directories before they change.
type nameLog struct {
	inodes   *inodeTable
	pending  map[*inode]bool              // directories with entries; it holds them
	newNames map[identity]map[*entry]bool // the changed entries, by their current file
	onFreed  func(*inode)                 // gets a file whose synced name is gone
}

func newNameLog(inodes *inodeTable, onFreed func(*inode)) *nameLog {
	return &nameLog{inodes: inodes, onFreed: onFreed, pending: map[*inode]bool{}, newNames: map[identity]map[*entry]bool{}}
}

// save takes the entries of one call.
func (l *nameLog) save(changes []nameChange) {
	for _, change := range changes {
		l.add(change.dir, change.name, change.former)
	}
	if len(changes) < 2 || changes[0].dir == changes[1].dir {
		return
	}
	for i, change := range changes {
		change.dir.partners[changes[1-i].dir] = true
		if change.former != nil && change.former.isDirectory() {
			change.dir.hasMovedDirectory = true
		}
	}
}

func (l *nameLog) add(dir *inode, name string, synced *inode) {
	if !l.pending[dir] {
		l.pending[l.inodes.hold(dir)] = true
		dir.directoryState = directoryState{entries: map[string]*entry{}, partners: map[*inode]bool{}}
	}
	if dir.entries[name] != nil {
		return
	}
	e := &entry{dir: dir, name: name, synced: l.inodes.hold(synced)}
	if synced != nil {
		e.current = synced.id
	}
	dir.entries[name] = e
}

// refresh reads an entry again after a call.
func (l *nameLog) refresh(dir *inode, name string) {
	e := dir.entries[name]
	if e == nil {
		return
	}
	l.unindex(e)
	e.current = dir.child(name)
	if !e.hasChanged() || e.current == (identity{}) {
		return
	}
	if l.newNames[e.current] == nil {
		l.newNames[e.current] = map[*entry]bool{}
	}
	l.newNames[e.current][e] = true
}

func (l *nameLog) unindex(e *entry) {
	delete(l.newNames[e.current], e)
	if len(l.newNames[e.current]) == 0 {
		delete(l.newNames, e.current)
	}
}

// sync makes the entries of a directory durable, and the names by which a file or directory is reached. It reports each directory.
func (l *nameLog) sync(id identity, path string, report func(dir *inode)) {
	if dir := l.inodes.open[id]; l.pending[dir] {
		l.syncDirectory(dir, report)
		return
	}
	l.syncPath(id, path, report)
}

// syncPath syncs the directories that have a new name for a file or for one of its parents.
func (l *nameLog) syncPath(id identity, path string, report func(*inode)) {
	l.syncNewNames(id, report)
	for len(l.newNames) > 0 {
		path = filepath.Dir(path)
		var stat unix.Stat_t
		if relative, ok := nodepath.Below(l.inodes.root(), path); !ok || relative == "." {
			return
		}
		if unix.Lstat(path, &stat) == nil {
			l.syncNewNames(identityOf(&stat), report)
		}
	}
}

func (l *nameLog) syncNewNames(id identity, report func(*inode)) {
	for e := range l.newNames[id] {
		l.syncDirectory(e.dir, report)
	}
}

func (l *nameLog) syncDirectory(dir *inode, report func(*inode)) {
	if !l.pending[dir] {
		return
	}
	state := dir.directoryState
	dir.directoryState = directoryState{}
	delete(l.pending, dir)
	defer l.inodes.release(dir)
	report(dir)
	for _, e := range state.entries {
		l.unindex(e)
	}
	for _, e := range state.entries {
		if e.synced != nil && e.hasChanged() { // what has only moved must not vanish with its old name
			l.syncNewNames(e.synced.id, report)
			l.syncRemoved(e.synced, report)
		}
		l.inodes.release(e.synced)
		l.onFreed(e.synced)
	}
	for partner := range state.partners {
		l.syncDirectory(partner, report)
	}
	if state.hasMovedDirectory {
		l.syncAll(report)
	}
	l.syncPath(dir.id, dir.path(), report)
}

func (l *nameLog) syncRemoved(n *inode, report func(*inode)) {
	if l.pending[n] && n.stat().Nlink == 0 {
		l.syncDirectory(n, report)
	}
}

func (l *nameLog) syncAll(report func(*inode)) {
	for dir := range l.pending {
		l.syncDirectory(dir, report)
	}
}
