package durable

import (
	"bytes"
	"maps"
	"slices"

	"chaosctl/cluster/hook/filecall"
)

// fileState is the part of an inode that concerns a regular file.
type fileState struct {
	unsynced *unsyncedData // nil if there is nothing to undo
	// failed has what the disk holds in place of pages whose sync has failed. The kernel takes them for written until they change again.
	failed map[int64][]byte

	writers        int   // calls in flight
	unsavedWriters int   // those of them that cannot be undone, so that the file counts as synced
	sharedLength   int64 // of those that use the offset of their descriptor

	leastExplained, mostExplained int64 // the sizes that the calls can have caused
}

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
		file.unsynced = newUnsyncedData(file.stat().Size)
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
	l.savedBytes -= u.savedBytes
	u.save(number, page)
	l.savedBytes += u.savedBytes
}

// canSave reports whether the old contents of an extent fit into the memory of the model.
func (l *fileLog) canSave(file *inode, e filecall.Extent) bool {
	return e.KeepsData || e.Length <= MaxSavedBytes || file.stat().Size-e.Offset <= MaxSavedBytes
}

func (l *fileLog) beginWrite(file *inode, e filecall.Extent, isUnsaved bool) {
	if isUnsaved {
		file.unsavedWriters++
		l.sync(file)
	}
	if file.unsavedWriters == 0 { // otherwise the old size may lack a write that is durable a moment later
		l.saveExtent(file, e)
	}
	if !e.KeepsData {
		l.reviveFailed(file, e)
	}
	if !e.HasOffset {
		file.sharedLength = e.Length
	}
}

func (l *fileLog) saveExtent(file *inode, e filecall.Extent) {
	u := l.begin(file)
	end := e.Offset + e.Length
	if e.SetsSize && end > file.stat().Size {
		u.setSize = end
	}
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

// endWrite gets the size of the file.
func (l *fileLog) endWrite(file *inode, size int64, isUnsaved bool) {
	file.writers--
	if isUnsaved {
		file.unsavedWriters--
	}
	if file.writers == 0 {
		file.sharedLength = 0
	}
	if file.unsynced != nil {
		file.unsynced.floor = min(file.unsynced.floor, size)
	}
}

func (l *fileLog) beginMapping(file *inode) {
	u := l.begin(file)
	if u.isMapped {
		return
	}
	u.isMapped = true
	for number, page := range file.dataPages(allPages()) {
		if _, isSaved := u.pages[number]; !isSaved && number < pagesIn(u.size) {
			l.save(u, number, bytes.Clone(page))
		}
		if l.hasOverflowed {
			return
		}
	}
}

// changedPages returns the pages that differ from those of the last sync, in order. Of a file that is not mapped, it omits appended ones.
func changedPages(file *inode, r pageRange) []int64 {
	u := file.unsynced
	var changed []int64
	withData := map[int64]bool{}
	if u.isMapped {
		for number, page := range file.dataPages(r) {
			withData[number] = true
			if !bytes.Equal(page, u.pages[number]) {
				changed = append(changed, number)
			}
		}
	}
	for number, saved := range r.within(u.pages) {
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
}

func (l *fileLog) syncMapped(file *inode) {
	u := file.unsynced
	for _, number := range changedPages(file, allPages()) {
		l.save(u, number, file.readPage(number))
		delete(file.failed, number)
	}
	u.size = file.stat().Size
	u.floor = u.size
}

// syncRange is sync for some pages.
func (l *fileLog) syncRange(file *inode, r pageRange) {
	u := file.unsynced
	if u == nil {
		return
	}
	if u.isMapped && len(file.failed) > 0 {
		for _, number := range changedPages(file, r) {
			delete(file.failed, number)
		}
	}
	size := file.stat().Size
	l.savedBytes -= u.savedBytes
	u.syncRange(r, size, file.dataPages)
	l.savedBytes += u.savedBytes
	if file.writers == 0 && u.isEmpty(size) {
		l.sync(file)
	}
}

// needsMetadata reports whether some pages cannot be read back without new metadata: the file is new, has another size, or gets blocks.
// A page of zeros counts as a hole.
func needsMetadata(file *inode, r pageRange, size int64) bool {
	u := file.unsynced
	switch {
	case size == 0:
		return true
	case u == nil:
		return false
	case u.floor < u.size || u.sizeAfter(r, size) != u.size:
		return true
	case u.isMapped:
		return slices.ContainsFunc(changedPages(file, r), func(number int64) bool { return len(u.pages[number]) == 0 })
	}
	for _, page := range r.within(u.pages) {
		if len(page) == 0 {
			return true
		}
	}
	return false
}

// failSync loses the changed pages of a file for good, unless they change again.
func (l *fileLog) failSync(file *inode) {
	u := file.unsynced
	if u == nil {
		return
	}
	lost := map[int64][]byte{}
	for _, number := range changedPages(file, allPages()) {
		lost[number] = u.pages[number]
	}
	for number := u.floor / pageSize; number < pagesIn(file.stat().Size) && !u.isMapped; number++ {
		page := file.readPage(number)
		if _, isLost := lost[number]; !isLost && number*pageSize+int64(len(page)) > max(u.floor, number*pageSize) {
			lost[number] = page
		}
	}
	for number, page := range lost {
		lost[number] = pageBelow(u.floor, number, page)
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
