package durable

import (
	"golang.org/x/sys/unix"

	"chaosctl/cluster/hook/filecall"
)

func (c *call) isSync() bool {
	switch c.Kind {
	case filecall.Syncs:
		return c.id != identity{}
	case filecall.SyncsMapping:
		return true
	case filecall.SyncsAll:
		return c.File == "" || c.id != identity{} || mayShareFileSystem(c.File, c.model.inodes.root())
	default:
		return c.extent.IsSync
	}
}

// mayShareFileSystem goes by the type, because the subvolumes of btrfs have devices of their own. An overlay syncs its upper layer.
func mayShareFileSystem(path, dir string) bool {
	var theirs, ours unix.Statfs_t
	if unix.Statfs(path, &theirs) != nil || unix.Statfs(dir, &ours) != nil {
		return true
	}
	return theirs.Type == ours.Type || theirs.Type == unix.OVERLAYFS_SUPER_MAGIC
}

func (c *call) fail() {
	isSync := c.Kind == filecall.Syncs || c.Kind == filecall.WritesBack
	if isSync && c.file != nil && c.file.unsynced != nil {
		c.model.checkExplained(c.file)
		c.model.files.failSync(c.file)
	}
}

func (c *call) sync() {
	m := c.model
	if c.file != nil && !c.file.isDirectory() {
		c.landReturned()
		m.checkExplained(c.file)
	}
	m.tape.capture(m.flights)
	if c.extent.IsSync {
		m.tape.previewWrite(c.file, c.extent, c.Thread)
	}
	m.tape.addFlush(c.file, c.Kind == filecall.Writes, m.flights)
	switch {
	case c.Kind == filecall.SyncsAll:
		m.syncAll()
		m.ledger.acceptAll()
	case c.Kind == filecall.SyncsMapping:
		c.forMappedFiles(c.syncMapping)
	case c.extent.IsSync:
		c.beginSyncWrite()
	case c.file == nil || c.file.isDirectory():
		path, _ := m.inodes.locate(c.Thread, c.File)
		m.syncMetadata(c.id, path)
		delete(m.ledger.kept, c.id)
		if c.file == nil {
			m.ledger.explain(c.stat)
		}
	default:
		c.syncFile(c.file, allPages(), c.IsDataOnly)
	}
}

func (c *call) syncMapping(file *inode, r pageRange) {
	c.model.checkExplained(file)
	if r.first == 0 && r.end >= pagesIn(file.stat().Size) {
		r = allPages()
	}
	c.syncFile(file, r, true)
}

func (c *call) syncFile(file *inode, r pageRange, isDataOnly bool) {
	m := c.model
	commits := c.commits(file, r, file.stat().Size, isDataOnly)
	m.syncData(file, r)
	if commits {
		m.syncMetadata(file.id, file.path())
	}
	if r == allPages() {
		delete(m.ledger.kept, file.id)
	}
}

// beginSyncWrite syncs the metadata at once. The pages follow when the call lands.
func (c *call) beginSyncWrite() {
	m := c.model
	if c.mayStopBeforeUnsynced() {
		m.ledger.keep(c.id)
	}
	c.beginWrite(c.extent)
	f, isValid := m.flights[c.Thread]
	if !isValid {
		return
	}
	size := max(c.file.stat().Size, f.extent.Offset+f.extent.Length)
	if c.commits(c.file, f.synced, size, c.extent.IsDataOnly) {
		m.syncMetadata(c.id, c.file.path())
	}
}

// mayStopBeforeUnsynced reports whether the range of a copy, such as sendfile, has unsynced data beyond its first page. The copy ends
// early with its source, so the model cannot know whether it syncs that data.
func (c *call) mayStopBeforeUnsynced() bool {
	u := c.file.unsynced
	if u == nil || c.Input() == "" {
		return false
	}
	rest := pagesOf(c.extent.Span)
	rest.first++
	size := c.file.stat().Size
	hasAppended := size > u.size && max(rest.first, u.size/pageSize) < min(rest.end, pagesIn(size))
	return hasAppended || len(changedPages(c.file, rest)) > 0
}

// commits reports whether the sync of some pages saves metadata, too. ext4 commits its journal only if the file needs that. So fsync
// saves the rename of a file, but fdatasync after an overwrite does not.
func (c *call) commits(file *inode, r pageRange, size int64, isDataOnly bool) bool {
	m := c.model
	if len(m.names.pending) == 0 && len(m.attributes.synced) == 0 {
		return false
	}
	if _, isKept := m.ledger.kept[file.id]; isKept || file.unsavedWriters > 0 || needsMetadata(file, r, size) {
		return true
	}
	if isDataOnly {
		return false
	}
	m.refreshNames()
	return file.unsynced != nil || m.attributes.has(file) || len(m.names.newNames[file.id]) > 0
}

// landReturned lands the calls of other threads on the file that are over, if one of the calls is a write that syncs itself. An idle
// thread of a pool would otherwise make later writes to the same pages durable.
func (c *call) landReturned() {
	if c.file.writers == 0 {
		return
	}
	for thread, f := range c.model.flights {
		if f.file == c.file && (f.isSync() || c.extent.IsSync) && f.hasReturned() {
			c.model.land(thread)
		}
	}
}

// widenSyncs follows the start of a change beside others. A write without an offset of its own may then go anywhere in the file.
func (c *call) widenSyncs() {
	for thread, f := range c.model.flights {
		if f.file == c.file && f.isSync() && (f.extent.IsAppend || !f.extent.HasOffset) {
			f.synced = allPages()
			c.model.flights[thread] = f
		}
	}
}
