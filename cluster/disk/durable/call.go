package durable

import (
	"math"
	"os"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/hook/filecall"
)

// call applies one system call to a model, whose lock is held.
type call struct {
	filecall.Effect
	model *Model

	exists bool        // its file does, in or outside of the node's directory
	stat   unix.Stat_t // if it exists
	id     identity    // of its file, if that is the node's
	file   *inode      // nil unless it could be opened, too
	extent filecall.Extent
}

// resolve finds the file of the call.
func (c *call) resolve() {
	if c.File == "" {
		return
	}
	stat := &c.stat
	if err := unix.Stat(c.File, stat); err != nil {
		c.checkAccess()
		return
	}
	c.exists = true
	usesPipe := kindOf(stat) == unix.S_IFIFO && c.Kind != filecall.SetsAttributes
	if !isModelled(stat) || usesPipe || c.Kind == filecall.Opens && !c.Empties {
		return
	}
	inodes := c.model.inodes
	c.file = inodes.hold(inodes.open[identityOf(stat)])
	if c.file == nil {
		path, ok := inodes.locate(c.Thread, c.File)
		if !ok {
			return
		}
		c.id = identityOf(stat)
		c.file = inodes.acquire(unix.AT_FDCWD, path)
		if c.file == nil && stat.Nlink > 0 && kindOf(stat) == unix.S_IFREG { // it has another name
			c.file = inodes.acquireDescriptor(c.File)
		}
	}
	if c.file != nil {
		c.id = c.file.id // that below an overlay
	}
	if c.file != nil && c.Kind == filecall.Writes {
		c.extent = c.Extent()
	}
}

// checkAccess notices a process that hides its descriptors. Its syncs would be missed.
func (c *call) checkAccess() {
	if _, err := os.Readlink(threadPath(c.Thread) + "/cwd"); filecall.IsForbidden(c.Thread, err) {
		c.model.goBlind(filecall.IsUninspectable)
	}
}

func (c *call) apply() {
	m := c.model
	if !c.Fails {
		c.report()
	}
	if isOutside := c.file == nil || c.Kind == filecall.SyncsAll; isOutside && !c.Fails && m.blindness == "" {
		m.outside.follow(c.Effect, &c.stat)
	}
	switch {
	case m.blindness != "":
	case c.Fails:
		c.fail()
	case c.Kind == filecall.Hides:
		m.goBlind(c.Reason)
	case c.isSync():
		c.sync()
	case c.Kind == filecall.Opens && !c.exists && c.MayCreate, c.Kind == filecall.Creates, c.Kind == filecall.Removes, c.Kind == filecall.Renames:
		c.changeNames()
	case c.Kind == filecall.MapsForReads:
		m.mayUnprotect = m.mayUnprotect || c.file != nil
	case c.Kind == filecall.Unprotects:
		c.unprotect()
	case c.file != nil && c.file.kind == unix.S_IFREG:
		c.changeData()
	case c.file != nil && c.Kind == filecall.SetsAttributes:
		c.beginFlight(flight{})
	}
}

// unprotect follows the files of mappings that become writable. Runtimes do that all the time for other memory.
func (c *call) unprotect() {
	m := c.model
	if !m.mayUnprotect {
		return
	}
	c.forMappedFiles(func(file *inode, _ pageRange) {
		m.checkExplained(file)
		c.beginMapping(file)
	})
}

// forMappedFiles goes by the number of an inode and by its path, because neither is reliable on every file system.
func (c *call) forMappedFiles(do func(*inode, pageRange)) {
	m := c.model
	mapped, err := c.MappedFiles()
	if err != nil {
		c.checkAccess()
	}
	for _, f := range mapped {
		var named *inode
		if path, ok := m.inodes.finder.Path(c.Thread, f.Path); ok {
			named = m.inodes.acquire(unix.AT_FDCWD, path)
		}
		if named != nil {
			do(named, pagesOf(f.Span))
		}
		for file := range m.files.pending {
			if file != named && file.id.number == f.Inode {
				do(file, pagesOf(f.Span))
			}
		}
		m.inodes.release(named)
	}
}

func (c *call) changeData() {
	m := c.model
	c.landReturned()
	m.checkExplained(c.file)
	m.tape.touchData(c.file, filecall.Extent{})
	switch c.Kind {
	case filecall.Writes:
		c.beginWrite(c.extent)
	case filecall.Truncates, filecall.Opens:
		c.beginTruncation()
	case filecall.Maps:
		c.beginMapping(c.file)
	case filecall.SetsAttributes:
		c.beginFlight(flight{})
	case filecall.Shifts:
		c.file.failed = nil
		c.beginWrite(wholeFile())
		c.file.leastExplained = 0
	default:
	}
}

func wholeFile() filecall.Extent {
	return filecall.Extent{Span: filecall.Span{Length: math.MaxInt64, HasOffset: true}}
}

func (c *call) beginMapping(file *inode) {
	m := c.model
	m.tape.touchData(file, filecall.Extent{})
	m.ledger.beginCall(file)
	m.attributes.save(file, m.tape)
	m.files.beginMapping(file)
}

// beginFlight precedes each change of the file or its attributes.
func (c *call) beginFlight(f flight) {
	m := c.model
	m.ledger.beginCall(c.file)
	m.attributes.save(c.file, m.tape)
	c.file.writers++
	f.file = m.inodes.hold(c.file)
	f.hasReturned = c.HasReturned
	m.flights[c.Thread] = f
}

func (c *call) beginWrite(extent filecall.Extent) {
	m := c.model
	file := c.file
	if extent.Offset < 0 || extent.Length < 0 || extent.Offset > math.MaxInt64-extent.Length { // the call fails
		return
	}
	if extent.IsAppend {
		extent.Offset = file.stat().Size
	}
	isConcurrent := file.writers > 0
	if isConcurrent && (extent.IsAppend || !extent.HasOffset) { // threads may share the offset
		file.mostExplained += min(extent.Length, math.MaxInt64-file.mostExplained)
		extent.Length += file.sharedLength
	}
	f := flight{extent: extent, isUnsaved: c.Kind == filecall.Shifts || !m.files.canSave(file, extent)}
	if f.isUnsaved {
		f.synced = allPages()
		m.ledger.keep(file.id)
	} else if extent.IsSync {
		f.synced = pagesOf(extent.Span)
	}
	c.beginFlight(f)
	file.mostExplained = max(file.mostExplained, extent.Offset+extent.Length)
	m.files.beginWrite(file, extent, f.isUnsaved)
	if isConcurrent {
		c.widenSyncs()
	}
}

func (c *call) beginTruncation() {
	size := c.file.stat().Size
	if c.Length < 0 || c.Length == size && c.file.unsynced == nil && c.file.writers == 0 { // it sets at most the time
		c.beginFlight(flight{})
		return
	}
	span := filecall.Span{Offset: min(size, c.Length), Length: max(size, c.Length) - min(size, c.Length), HasOffset: true}
	c.beginWrite(filecall.Extent{Span: span, KeepsData: c.Length > size})
	c.file.leastExplained = min(c.file.leastExplained, c.Length)
	if u := c.file.unsynced; u != nil && c.Length != size {
		u.setSize = c.Length
	}
}
