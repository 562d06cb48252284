package durable

import (
	"math"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"chaosctl/internal/sys/filecall"
)

// call applies one system call to a model, whose lock is held.
type call struct {
	filecall.Effect
	model *Model

	exists bool     // its file does, in or outside of the node's directory
	id     identity // of its file, if that is the node's
	file   *inode   // nil unless it could be opened, too
	extent filecall.Extent
}

// resolve finds the file of the call.
func (c *call) resolve() {
	if c.File == "" {
		return
	}
	var stat unix.Stat_t
	if err := unix.Stat(c.File, &stat); err != nil {
		c.checkAccess()
		return
	}
	c.exists = true
	if !isModelled(&stat) || c.Kind == filecall.Opens && !c.Empties {
		return
	}
	inodes := c.model.inodes
	c.file = inodes.hold(inodes.open[identityOf(&stat)])
	if c.file == nil {
		path, ok := inodes.locate(c.Thread, c.File)
		if !ok {
			return
		}
		c.id = identityOf(&stat)
		c.file = inodes.acquire(unix.AT_FDCWD, path)
		if c.file == nil && stat.Nlink > 0 && strings.HasSuffix(path, " (deleted)") { // it has another name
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

func (c *call) apply() {
	m := c.model
	if !c.Fails {
		c.report()
	}
	switch {
	case m.blindness != "":
	case c.Kind == filecall.Hides:
		m.goBlind(c.Reason)
	case c.Fails:
		c.fail()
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
	}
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
	m.tape.capture(m.flights)
	if c.extent.IsSync {
		m.tape.previewWrite(c.file, c.extent, c.Thread)
	}
	m.tape.addFlush(c.file, m.flights)
	switch {
	case c.Kind == filecall.SyncsAll:
		m.syncAll()
	case c.Kind == filecall.SyncsMapping:
		c.forMappedFiles(m.syncInode)
	case c.file == nil:
		path, _ := m.inodes.locate(c.Thread, c.File)
		m.syncNames(c.id, path)
	default:
		m.syncInode(c.file)
	}
	if c.extent.IsSync {
		c.beginWrite(c.extent)
	}
}

func (m *Model) syncInode(n *inode) {
	if !n.isDirectory() {
		m.checkExplained(n)
		m.syncData(n)
	}
	if len(m.names.pending) > 0 {
		m.syncNames(n.id, n.path())
	}
}

// unprotect follows the files of mappings that become writable. Runtimes do that all the time for other memory.
func (c *call) unprotect() {
	m := c.model
	if !m.mayUnprotect {
		return
	}
	c.forMappedFiles(func(file *inode) {
		m.checkExplained(file)
		m.tape.touchData(file, filecall.Extent{})
		m.files.beginMapping(file)
	})
}

// forMappedFiles goes by the number of an inode and by its path, because neither is reliable on every file system.
func (c *call) forMappedFiles(do func(*inode)) {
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
			do(named)
		}
		for file := range m.files.pending {
			if file != named && file.id.number == f.Inode {
				do(file)
			}
		}
		m.inodes.release(named)
	}
}

func (c *call) changeData() {
	m := c.model
	m.checkExplained(c.file)
	m.tape.touchData(c.file, filecall.Extent{})
	switch c.Kind {
	case filecall.Writes:
		c.beginWrite(c.extent)
	case filecall.Truncates, filecall.Opens:
		c.beginTruncation()
	case filecall.Maps:
		m.files.beginMapping(c.file)
	case filecall.Shifts:
		c.file.failed = nil
		c.beginWrite(filecall.Extent{Span: filecall.Span{Length: math.MaxInt64, HasOffset: true}, IsSync: true})
	default:
	}
}

func (c *call) beginWrite(extent filecall.Extent) {
	m := c.model
	if extent.Offset < 0 || extent.Length < 0 || extent.Offset > math.MaxInt64-extent.Length { // the call fails
		return
	}
	if extent.IsAppend {
		extent.Offset = c.file.stat().Size
	}
	if c.file.writers > 0 && !extent.HasOffset { // threads may share the offset
		extent.Length += c.file.sharedLength
	}
	extent.IsSync = extent.IsSync || !m.files.canSave(c.file, extent)
	m.files.beginWrite(c.file, extent)
	m.flights[c.Thread] = flight{file: m.inodes.hold(c.file), extent: extent}
}

func (c *call) beginTruncation() {
	size := c.file.stat().Size
	if c.Length < 0 || c.Length == size && c.file.unsynced == nil { // otherwise it explains a new time
		return
	}
	span := filecall.Span{Offset: min(size, c.Length), Length: max(size, c.Length) - min(size, c.Length), HasOffset: true}
	c.beginWrite(filecall.Extent{Span: span, KeepsData: c.Length > size})
	if u := c.file.unsynced; u != nil {
		u.leastExplained = min(u.leastExplained, c.Length)
	}
}

// checkExplained counts a file as synced if it has changed without a call that the model has seen. The writer may have synced it, too.
func (m *Model) checkExplained(file *inode) {
	if m.files.isExplained(file) {
		return
	}
	file.failed = nil
	m.tape.touchData(file, filecall.Extent{Span: filecall.Span{Length: math.MaxInt64}})
	m.tape.capture(m.flights)
	m.syncData(file)
	m.syncNames(file.id, file.path())
}

// nameChange is an entry of a directory that a call may change.
type nameChange struct {
	dir    *inode
	name   string
	former *inode // nil if the name was free
}

func (c *call) changeNames() {
	m := c.model
	var changes []nameChange
	canUndo := true
	for _, path := range c.Names {
		dir, name := c.parentOf(path)
		if dir == nil {
			canUndo = false
			continue
		}
		change := nameChange{dir, name, m.inodes.acquire(dir.fd, name)}
		canUndo = canUndo && (change.former != nil || dir.child(name) == identity{})
		m.tape.prepareName(dir, name)
		changes = append(changes, change)
	}
	if len(changes) == 0 {
		return
	}
	if canUndo {
		m.names.save(changes)
	} else { // such as a rename from outside; nothing earlier may then be undone either
		m.tape.capture(m.flights)
		for _, change := range changes {
			m.syncInode(change.dir)
		}
	}
	m.flights[c.Thread] = flight{names: changes}
}

// parentOf returns nil unless a path names an entry in the node's directory. The names within an overlay are kept, because the
// kernel stores them together with whiteouts and attributes.
func (c *call) parentOf(path string) (dir *inode, name string) {
	parent, name := filepath.Split(strings.TrimRight(path, "/"))
	var stat unix.Stat_t
	if name == "." || name == ".." || unix.Stat(parent, &stat) != nil {
		return nil, ""
	}
	inodes := c.model.inodes
	if known := inodes.open[identityOf(&stat)]; known != nil {
		return inodes.hold(known), name
	}
	if located, ok := inodes.locate(c.Thread, parent); ok {
		dir = inodes.acquire(unix.AT_FDCWD, located)
	}
	if dir != nil && dir.id != identityOf(&stat) {
		inodes.release(dir)
		return nil, ""
	}
	return dir, name
}

// report tells the observer about a call that is likely to succeed.
func (c *call) report() {
	m := c.model
	if m.observer == nil {
		return
	}
	switch c.Kind {
	case filecall.Opens, filecall.Truncates:
		if c.file != nil && c.Length < c.file.stat().Size {
			m.observer("truncate", m.inodes.relative(c.file.path()))
		} else if c.MayCreate && !c.exists {
			c.reportName("create", c.Names[0])
		}
	case filecall.Creates:
		if !isTaken(c.Names[0]) {
			c.reportName("create", c.Names[0])
		}
	case filecall.Removes:
		if isTaken(c.Names[0]) {
			c.reportName("unlink", c.Names[0])
		}
	case filecall.Renames:
		if isTaken(c.Names[0]) {
			c.reportName("rename", c.Names[1])
		}
	default:
	}
}

func isTaken(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

func (c *call) reportName(operation, path string) {
	parent, name := filepath.Split(strings.TrimRight(path, "/"))
	if dir, ok := c.model.inodes.locate(c.Thread, parent); ok {
		c.model.observer(operation, c.model.inodes.relative(filepath.Join(dir, name)))
	}
}
