package durable

import (
	"golang.org/x/sys/unix"

	"chaosctl/cluster/hook/filecall"
)

// maxOutsideFiles bounds an outsideLog. Beyond it, the log forgets any file, which then counts as unexplained if it moves in.
const maxOutsideFiles = 1 << 16

// outsideLog notes what a node has synced of files without a name in its directory. It neither opens them nor saves their data, because
// most are logs and temporary files that never move in.
type outsideLog struct {
	files       map[identity]*outsideFile
	syncedDirs  map[identity]bool
	hasMovedIn  map[identity]bool // of directories
	hasMappings bool
}

// outsideFile is a file that the node has written.
type outsideFile struct {
	born          unix.StatxTimestamp // tells it from a later file with the same number
	isUnsynced    bool
	syncedSize    int64 // if it is unsynced
	isOverwritten bool  // its length alone does not undo its changes
	isMapped      bool
}

func newOutsideLog() *outsideLog {
	return &outsideLog{files: map[identity]*outsideFile{}, syncedDirs: map[identity]bool{}, hasMovedIn: map[identity]bool{}}
}

func (f *outsideFile) sync() {
	f.isUnsynced = false
	f.isOverwritten = false
}

// find returns nil for a file that the node has not written.
func (l *outsideLog) find(path string) (f *outsideFile, id identity, born unix.StatxTimestamp) {
	var stat unix.Statx_t
	if unix.Statx(unix.AT_FDCWD, path, 0, unix.STATX_INO|unix.STATX_BTIME, &stat) != nil {
		return nil, id, born
	}
	id = identity{unix.Mkdev(stat.Dev_major, stat.Dev_minor), stat.Ino}
	if f = l.files[id]; f == nil || f.born != stat.Btime {
		return nil, id, stat.Btime
	}
	return f, id, f.born
}

// take is find, and forgets the file.
func (l *outsideLog) take(path string) *outsideFile {
	f, id, _ := l.find(path)
	delete(l.files, id)
	return f
}

func (l *outsideLog) findOrAdd(path string) *outsideFile {
	f, id, born := l.find(path)
	if f != nil {
		return f
	}
	for other := range l.files {
		if len(l.files) < maxOutsideFiles {
			break
		}
		delete(l.files, other)
	}
	l.files[id] = &outsideFile{born: born}
	return l.files[id]
}

// follow takes a call with the state of its file, if it has one.
func (l *outsideLog) follow(e filecall.Effect, stat *unix.Stat_t) {
	switch {
	case e.Kind == filecall.SyncsAll:
		for _, f := range l.files {
			f.sync()
		}
	case e.Kind == filecall.SyncsMapping && l.hasMappings:
		l.syncMappings(e)
	case e.Kind == filecall.Syncs && kindOf(stat) == unix.S_IFDIR:
		l.syncedDirs[identityOf(stat)] = true
	case kindOf(stat) != unix.S_IFREG:
	case e.Kind == filecall.Syncs:
		l.findOrAdd(e.File).sync()
	case e.Kind == filecall.Writes:
		l.findOrAdd(e.File).write(e, stat.Size)
	case e.Kind == filecall.Truncates, e.Kind == filecall.Opens && e.Empties:
		f := l.findOrAdd(e.File)
		f.syncedSize = min(f.syncedSize, max(0, e.Length))
	case e.Kind == filecall.Maps:
		f := l.findOrAdd(e.File)
		f.isMapped = true
		f.isUnsynced = true
		f.isOverwritten = true
		l.hasMappings = true
	}
}

func (f *outsideFile) write(e filecall.Effect, size int64) {
	extent := e.Extent()
	if extent.KeepsData || extent.IsSync && !f.isUnsynced {
		return
	}
	if !f.isUnsynced {
		f.isUnsynced = true
		f.syncedSize = size
	}
	f.syncedSize = min(f.syncedSize, size)
	f.isOverwritten = f.isOverwritten || extent.IsSync || !extent.IsAppend && extent.Offset < f.syncedSize
}

func (l *outsideLog) syncMappings(e filecall.Effect) {
	mapped, _ := e.MappedFiles() // the model notices a process that it cannot inspect
	for _, m := range mapped {
		for id, f := range l.files {
			if id.number == m.Inode {
				f.sync()
			}
		}
	}
}

// isTemporary reports whether a cut may take a file that moves in from a path, without putting it back there. It may not if the file
// is someone else's, or if the node syncs that directory, as for a spool.
func (l *outsideLog) isTemporary(path string) bool {
	var stat, parent unix.Stat_t
	if unix.Lstat(path, &stat) != nil || unix.Stat(parentPath(path), &parent) != nil {
		return false
	}
	f, _, _ := l.find(path)
	isForeign := f == nil && kindOf(&stat) == unix.S_IFREG && stat.Size > 0
	return !isForeign && !l.syncedDirs[identityOf(&parent)]
}
