package durable

import (
	"bytes"
	"maps"
	"slices"

	"golang.org/x/sys/unix"

	"chaosctl/internal/sys/filecall"
)

// fileState is the part of an inode that concerns a regular file.
type fileState struct {
	unsynced *unsyncedData // nil if there is nothing to undo
	// failed has what the disk holds in place of pages whose sync has failed. The kernel takes them for written until they change again.
	failed map[int64][]byte

	writers, syncWriters int           // calls in flight
	sharedLength         int64         // of those that use the offset of their descriptor
	modified             unix.Timespec // when the last of them had ended
}

// unsyncedData undoes the changes of a file since its last sync. Pages lack their trailing zeros.
type unsyncedData struct {
	size     int64            // at the sync
	floor    int64            // the least size since then
	pages    map[int64][]byte // as synced, of those that may have changed
	isMapped bool             // any page may have changed, and one that is missing had only zeros
	order    int              // higher for a later change

	leastExplained, mostExplained int64 // the sizes that the calls can have caused
	savedBytes                    int64
}

func newUnsyncedData(size int64) *unsyncedData {
	return &unsyncedData{size: size, floor: size, pages: map[int64][]byte{}, leastExplained: size, mostExplained: size}
}

// pageOverhead is about the memory of an entry in a map of pages.
const pageOverhead = 64

// fileLog saves the contents of files before they change.
type fileLog struct {
	inodes     *inodeTable
	pending    map[*inode]bool // with unsynced data or failed pages; it holds them
	savedBytes int64
	changes    int
	// hasOverflowed is set if a page could not be saved. Nothing may then be undone.
	hasOverflowed bool
}

func newFileLog(inodes *inodeTable) *fileLog {
	return &fileLog{inodes: inodes, pending: map[*inode]bool{}}
}

func (l *fileLog) add(file *inode) {
	if !l.pending[file] {
		l.pending[file] = true
		l.inodes.hold(file)
	}
}

// begin returns the record of a file that is about to change.
func (l *fileLog) begin(file *inode) *unsyncedData {
	if file.unsynced == nil {
		stat := file.stat()
		file.unsynced = newUnsyncedData(stat.Size)
		file.modified = stat.Mtim
		l.add(file)
	}
	l.changes++
	file.unsynced.order = l.changes
	return file.unsynced
}

func (l *fileLog) save(u *unsyncedData, number int64, page []byte) {
	if l.savedBytes > 2*MaxSavedBytes { // the model checks its limit only between calls
		l.hasOverflowed = true
		return
	}
	grown := int64(len(page) - len(u.pages[number]))
	if _, isSaved := u.pages[number]; !isSaved {
		grown += pageOverhead
	}
	u.pages[number] = page
	u.savedBytes += grown
	l.savedBytes += grown
}

// canSave reports whether the old contents of an extent fit into the memory of the model.
func (l *fileLog) canSave(file *inode, e filecall.Extent) bool {
	return e.KeepsData || e.Length <= MaxSavedBytes || file.stat().Size-e.Offset <= MaxSavedBytes
}

func (l *fileLog) beginWrite(file *inode, e filecall.Extent) {
	if e.IsSync {
		file.syncWriters++
		l.sync(file)
	}
	if file.syncWriters == 0 { // otherwise the old size may lack a write that is durable a moment later
		l.saveExtent(file, e)
	}
	if !e.KeepsData {
		l.reviveFailed(file, e)
	}
	file.writers++
	if !e.HasOffset {
		file.sharedLength = e.Length
	}
}

func (l *fileLog) saveExtent(file *inode, e filecall.Extent) {
	u := l.begin(file)
	end := e.Offset + e.Length
	u.mostExplained = max(u.mostExplained, end)
	if e.KeepsData || u.isMapped || e.Offset >= u.size {
		return
	}
	for number := e.Offset / pageSize; number < pagesIn(min(end, u.size)); number++ {
		if _, isSaved := u.pages[number]; !isSaved {
			l.save(u, number, file.readPage(number))
		}
	}
}

// reviveFailed lets the next sync write the failed pages in an extent.
func (l *fileLog) reviveFailed(file *inode, e filecall.Extent) {
	for number, page := range file.failed {
		if (number+1)*pageSize <= e.Offset || number*pageSize >= e.Offset+e.Length {
			continue
		}
		delete(file.failed, number)
		if file.unsynced != nil {
			l.save(file.unsynced, number, page)
		}
	}
}

func (l *fileLog) endWrite(file *inode, isSync bool) {
	file.writers--
	if isSync {
		file.syncWriters--
	}
	if file.writers == 0 {
		file.sharedLength = 0
	}
	stat := file.stat()
	file.modified = stat.Mtim
	if file.unsynced != nil {
		file.unsynced.floor = min(file.unsynced.floor, stat.Size)
	}
}

// isExplained reports whether the calls account for the size of a file, and for the time of its last change.
func (l *fileLog) isExplained(file *inode) bool {
	u := file.unsynced
	if u == nil {
		return len(file.failed) == 0 || file.writers > 0 || file.stat().Mtim == file.modified
	}
	stat := file.stat()
	u.floor = min(u.floor, stat.Size)
	mayHaveChanged := file.writers > 0 || u.isMapped
	return stat.Size >= u.leastExplained && stat.Size <= u.mostExplained && (mayHaveChanged || stat.Mtim == file.modified)
}

func (l *fileLog) beginMapping(file *inode) {
	u := l.begin(file)
	if u.isMapped {
		return
	}
	u.isMapped = true
	for number, page := range file.dataPages() {
		if _, isSaved := u.pages[number]; !isSaved && number < pagesIn(u.size) {
			l.save(u, number, bytes.Clone(page))
		}
		if l.hasOverflowed {
			return
		}
	}
}

// changedPages returns the pages that differ from those of the last sync, in order. Of a file that is not mapped, it omits appended ones.
func changedPages(file *inode) []int64 {
	u := file.unsynced
	var changed []int64
	withData := map[int64]bool{}
	if u.isMapped {
		for number, page := range file.dataPages() {
			withData[number] = true
			if !bytes.Equal(page, u.pages[number]) {
				changed = append(changed, number)
			}
		}
	}
	for number, saved := range u.pages {
		if !withData[number] && !bytes.Equal(saved, file.readPage(number)) {
			changed = append(changed, number)
		}
	}
	slices.Sort(changed)
	return changed
}

// sync makes the data of a file durable, except for its failed pages.
func (l *fileLog) sync(file *inode) {
	u := file.unsynced
	if u != nil && u.isMapped {
		l.syncMapped(file)
		return
	}
	if len(file.failed) == 0 {
		l.drop(file)
		return
	}
	if u != nil {
		l.savedBytes -= u.savedBytes
		file.unsynced = nil
	}
	file.modified = file.stat().Mtim
}

func (l *fileLog) syncMapped(file *inode) {
	u := file.unsynced
	for _, number := range changedPages(file) {
		l.save(u, number, file.readPage(number))
		delete(file.failed, number)
	}
	u.size = file.stat().Size
	u.floor = u.size
	u.leastExplained = u.size
	if file.writers == 0 {
		u.mostExplained = u.size
	}
}

// failSync loses the changed pages of a file for good, unless they change again.
func (l *fileLog) failSync(file *inode) {
	u := file.unsynced
	if u == nil {
		return
	}
	lost := map[int64][]byte{}
	for _, number := range changedPages(file) {
		lost[number] = u.pages[number]
	}
	for number := u.floor / pageSize; number < pagesIn(file.stat().Size) && !u.isMapped; number++ {
		page := file.readPage(number)
		if _, isLost := lost[number]; !isLost && number*pageSize+int64(len(page)) > max(u.floor, number*pageSize) {
			lost[number] = page
		}
	}
	for number, page := range lost {
		lost[number] = bytes.Clone(page[:min(int64(len(page)), max(0, u.floor-number*pageSize))])
		if u.isMapped { // so that the next sync sees whether it has changed again
			l.save(u, number, file.readPage(number))
		}
	}
	maps.Copy(lost, file.failed) // an earlier failure has left the older contents
	file.failed = lost
}

func (l *fileLog) drop(file *inode) {
	if file.unsynced != nil {
		l.savedBytes -= file.unsynced.savedBytes
	}
	file.unsynced = nil
	file.failed = nil
	if l.pending[file] {
		delete(l.pending, file)
		l.inodes.release(file)
	}
}

// dropIfDeleted releases a file that no power cut can bring back.
func (l *fileLog) dropIfDeleted(file *inode) {
	if l.pending[file] && file.references == 1 && file.stat().Nlink == 0 {
		l.drop(file)
	}
}
