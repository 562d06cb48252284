package durable

import (
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/internal/files/nodepath"
)

// ledger tells the changes that calls explain from others, and lists what a cut keeps although the node has not synced it.
type ledger struct {
	inodes   *inodeTable
	since    time.Time                  // earlier changes have installed the node
	modified map[identity]unix.Timespec // after the last call on each file
	kept     map[identity]string        // until the node syncs them; for a directory, with the name that is at stake
}

func newLedger(inodes *inodeTable) *ledger {
	return &ledger{inodes: inodes, since: time.Now(), modified: map[identity]unix.Timespec{}, kept: map[identity]string{}}
}

// explain accepts the current contents of a file.
func (l *ledger) explain(stat unix.Stat_t) { l.modified[identityOf(&stat)] = stat.Mtim }

func (l *ledger) hasSeen(stat unix.Stat_t) bool {
	modified, isKnown := l.modified[identityOf(&stat)]
	return isKnown && modified == stat.Mtim
}

// acceptAll follows a sync of everything.
func (l *ledger) acceptAll() {
	l.since = time.Now()
	clear(l.kept)
}

func (l *ledger) keep(id identity) { l.kept[id] = "" }

func (l *ledger) keepName(dir *inode, name string) { l.kept[dir.id] = name }

// isExplained reports whether the calls account for the size of a file, and for the time of its last change.
func (l *ledger) isExplained(file *inode, stat unix.Stat_t) bool {
	if file.unsynced == nil && len(file.failed) == 0 {
		return file.writers > 0 || !l.hasChangedUnseen(stat)
	}
	mayHaveChanged := file.writers > 0 || file.unsynced != nil && file.unsynced.isMapped
	return stat.Size >= file.leastExplained && stat.Size <= file.mostExplained && (mayHaveChanged || l.hasSeen(stat))
}

// hasChangedUnseen is for a file of which nothing is saved.
func (l *ledger) hasChangedUnseen(stat unix.Stat_t) bool {
	isRecent := min(stat.Mtim.Nano(), stat.Ctim.Nano()) > l.since.UnixNano()
	return kindOf(&stat) == unix.S_IFREG && stat.Size > 0 && isRecent && !l.hasSeen(stat)
}

// beginCall notes the state of a file before a call, unless other calls may still change it.
func (l *ledger) beginCall(file *inode) {
	if file.writers == 0 {
		stat := file.stat()
		file.leastExplained = stat.Size
		file.mostExplained = stat.Size
		l.explain(stat)
	}
}

// keptFiles returns the paths of what a cut keeps without a sync. All calls must have landed.
func (l *ledger) keptFiles(files *fileLog, paths map[identity][]string) (kept []string) {
	for id, names := range paths {
		var stat unix.Stat_t
		if unix.Lstat(filepath.Join(l.inodes.root(), names[0]), &stat) != nil || strings.HasPrefix(names[0], nodepath.Scratch) {
			continue
		}
		name, isKept := l.kept[id]
		if file := l.inodes.open[id]; files.pending[file] {
			isKept = isKept || !hasAllNames(file, names)
		} else {
			isKept = isKept || l.hasChangedUnseen(stat)
		}
		if isKept {
			kept = append(kept, nodepath.InMount(filepath.Join(names[0], name)))
		}
	}
	slices.Sort(kept)
	return slices.Compact(kept)
}

// checkExplained counts a file as synced if it has changed without a call that the model has seen. The writer may have synced it, too.
func (m *Model) checkExplained(file *inode) {
	stat := file.stat()
	if u := file.unsynced; u != nil {
		u.floor = min(u.floor, stat.Size)
	}
	if m.ledger.isExplained(file, stat) {
		return
	}
	file.failed = nil
	file.leastExplained = min(file.leastExplained, stat.Size)
	file.mostExplained = max(file.mostExplained, stat.Size)
	m.ledger.explain(stat)
	m.ledger.keep(file.id)
	m.tape.touchData(file, wholeFile())
	m.tape.capture(m.flights)
	m.syncData(file, allPages())
	m.syncMetadata(file.id, file.path())
}

// keepUnexplained counts files and directories as synced that something has changed without the hook.
func (m *Model) keepUnexplained() {
	for file := range m.files.pending {
		m.checkExplained(file)
	}
	hadName := map[identity]bool{}
	for dir := range m.names.pending {
		for _, e := range dir.entries {
			if e.synced != nil {
				hadName[e.synced.id] = true
			}
		}
	}
	for dir := range m.names.pending {
		for _, e := range dir.entries {
			isNew := e.hasChanged() && !hadName[e.current]
			if dir.child(e.name) != e.current || isNew && m.hasUnseenContents(e) {
				m.syncMetadata(dir.id, dir.path())
				m.ledger.keepName(dir, e.name)
				break
			}
		}
	}
}

// hasUnseenContents reports whether a new file or directory holds something that no call has put there.
func (m *Model) hasUnseenContents(e *entry) bool {
	n := m.inodes.acquire(e.dir.fd, e.name)
	if n == nil {
		return e.current != identity{}
	}
	defer m.inodes.release(n)
	stat := n.stat()
	if m.ledger.hasSeen(stat) || m.outside.hasMovedIn[n.id] {
		return false
	}
	if !n.isDirectory() {
		return n.kind == unix.S_IFREG && stat.Size > 0 && stat.Nlink == 1 && !m.files.pending[n]
	}
	return slices.ContainsFunc(n.childNames(), func(name string) bool {
		child := n.entries[name]
		return n.child(name) != identity{} && (child == nil || child.synced != nil)
	})
}
