package durable

import (
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/hook/filecall"
)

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
	isInside := make([]bool, len(c.Names))
	for i, path := range c.Names {
		dir, name := c.parentOf(path)
		if dir == nil {
			continue
		}
		isInside[i] = true
		change := nameChange{dir, name, m.inodes.acquire(dir.fd, name)}
		if change.former == nil && dir.child(name) != (identity{}) { // another thread has just taken the name, or the file is unreadable
			change.former = m.inodes.acquire(dir.fd, name)
			canUndo = canUndo && (change.former != nil || dir.entries[name] != nil)
		}
		m.tape.prepareName(dir, name)
		m.attributes.save(dir, m.tape)
		changes = append(changes, change)
	}
	switch {
	case len(changes) == 0:
		return
	case c.Kind == filecall.Creates && c.Source != "" && shareMount(c.Source, parentPath(c.Names[0])):
		c.adopt(c.Source)
	case len(changes) == len(c.Names):
	case !isTaken(c.Names[0]) || !shareMount(parentPath(c.Names[0]), parentPath(c.Names[1])): // the rename fails
	case isInside[0]:
		canUndo = false
	default:
		canUndo = canUndo && m.outside.isTemporary(c.Names[0])
		c.adoptTree(c.Source)
	}
	if canUndo {
		m.names.save(changes)
	} else { // nothing earlier may then be undone either
		m.tape.capture(m.flights)
		for _, change := range changes {
			m.syncMetadata(change.dir.id, change.dir.path())
			m.ledger.keepName(change.dir, change.name)
		}
	}
	m.flights[c.Thread] = flight{names: changes}
}

// parentPath does not clean a path, which would misread ".." after a link.
func parentPath(path string) string {
	parent, _ := filepath.Split(strings.TrimRight(path, "/"))
	return parent
}

// shareMount reports whether a rename or a link between two places can work.
func shareMount(a, b string) bool {
	var first, second unix.Statx_t
	return unix.Statx(unix.AT_FDCWD, a, 0, unix.STATX_MNT_ID, &first) == nil &&
		unix.Statx(unix.AT_FDCWD, b, 0, unix.STATX_MNT_ID, &second) == nil && first.Mnt_id == second.Mnt_id
}

func (c *call) adoptTree(path string) {
	var stat unix.Stat_t
	if unix.Lstat(path, &stat) != nil {
		return
	}
	if kindOf(&stat) == unix.S_IFREG {
		c.adopt(path)
	}
	if kindOf(&stat) != unix.S_IFDIR {
		return
	}
	c.model.outside.hasMovedIn[identityOf(&stat)] = true
	entries, _ := os.ReadDir(path) // a cut names the files that this misses
	for _, entry := range entries {
		c.adoptTree(path + "/" + entry.Name())
	}
}

// adopt follows a file that is about to get its first name in the node's directory. It comes from outside, or from O_TMPFILE.
func (c *call) adopt(path string) {
	m := c.model
	written := m.outside.take(path)
	if written == nil {
		return
	}
	file := m.inodes.acquireDescriptor(path)
	if file == nil {
		return
	}
	defer m.inodes.release(file)
	m.ledger.beginCall(file)
	switch {
	case written.isOverwritten:
		m.ledger.keep(file.id)
	case written.isUnsynced:
		u := m.files.begin(file)
		u.size = min(u.size, written.syncedSize)
		u.floor = u.size
		m.tape.adopt(file, u.size)
	}
	if written.isMapped {
		c.beginMapping(file)
	}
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
