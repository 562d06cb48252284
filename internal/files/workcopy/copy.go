package workcopy

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"

	"chaosctl/internal/files/filetree"
)

// Copy is the one copy of a snapshot. No process may use it during Changes and Restore.
type Copy struct {
	*Snapshot
	Dir string

	touched map[identity]bool
}

// maxNeighbours bounds the links in each folder above a copy.
const maxNeighbours = 5000

// NewCopy prepares a copy with the full path of the original below a root. The folders above it get links to the neighbours of the
// original. So the copy of /src/app is ROOT/src/app, and ../lib still leads to /src/lib.
func NewCopy(s *Snapshot, root string) (*Copy, error) {
	c := &Copy{Snapshot: s, Dir: filepath.Join(root, s.dir), touched: map[identity]bool{}}
	if err := os.MkdirAll(c.Dir, 0o755); err != nil {
		return nil, err
	}
	for dir := s.dir; dir != "/"; dir = filepath.Dir(dir) {
		neighbours, _ := os.ReadDir(filepath.Dir(dir)) // the user may have no right to list it
		for _, neighbour := range neighbours[:min(len(neighbours), maxNeighbours)] {
			path := filepath.Join(filepath.Dir(dir), neighbour.Name())
			if path == dir {
				continue
			}
			if err := os.Symlink(path, filepath.Join(root, path)); err != nil {
				return nil, err
			}
		}
	}
	return c, nil
}

// Touch notes that a file may change, even if its times will not show that.
func (c *Copy) Touch(stat *unix.Stat_t) { c.touched[identity{stat.Dev, stat.Ino}] = true }

func (c *Copy) isIntact(e *entry, info fs.FileInfo) bool {
	return e != nil && e.stamp == stampOf(info) && !c.touched[e.stamp.identity]
}

// walk also enters folders whose mode forbids that. It returns the functions that give those modes back.
func (c *Copy) walk(visit func(name string, info fs.FileInfo) error) (revokes []func(), err error) {
	for _, e := range c.entries {
		e.isPresent = false
	}
	if _, err := os.Lstat(c.Dir); errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	err = walk(c.Dir, func(name string, info fs.FileInfo) error {
		if info.IsDir() {
			revoke, err := grant(filepath.Join(c.Dir, name), info.Mode(), 0o700)
			if err != nil {
				return err
			}
			revokes = append(revokes, revoke)
		}
		return visit(name, info)
	})
	return revokes, err
}

// Changes returns the contents that differ from the snapshot, by name.
func (c *Copy) Changes() (map[string]Content, error) {
	changes := map[string]Content{}
	revokes, err := c.walk(func(name string, info fs.FileInfo) error {
		if info.IsDir() {
			return nil
		}
		e := c.byName[name]
		if e != nil {
			e.isPresent = true
		}
		if c.isIntact(e, info) {
			return nil
		}
		content, err := readOwn(filepath.Join(c.Dir, name), info.Mode())
		if content != c.Content(name) {
			changes[name] = content
		}
		return err
	})
	for _, e := range c.entries {
		if !e.isPresent && !e.mode.IsDir() {
			changes[e.name] = Content{}
		}
	}
	for _, revoke := range slices.Backward(revokes) {
		revoke()
	}
	return changes, err
}

// Restore makes the copy equal to the snapshot.
func (c *Copy) Restore() error {
	if _, err := c.walk(c.removeIfChanged); err != nil {
		return err
	}
	clear(c.touched)
	for _, e := range c.entries {
		if e.isPresent {
			continue
		}
		if err := c.create(e); err != nil {
			return err
		}
	}
	for _, e := range slices.Backward(c.entries) { // a folder may lose the rights that its content needs
		if e.isPresent && !e.mode.IsDir() {
			continue
		}
		if err := c.restoreAttributes(e); err != nil {
			return err
		}
	}
	return nil
}

// removeIfChanged also removes all hard links, which must be made together.
func (c *Copy) removeIfChanged(name string, info fs.FileInfo) error {
	e := c.byName[name]
	staysFolder := e != nil && e.mode.IsDir() && info.IsDir()
	if staysFolder || c.isIntact(e, info) && e.first == nil {
		e.isPresent = true
		return nil
	}
	err := filetree.Remove(filepath.Join(c.Dir, name))
	if info.IsDir() {
		return cmp.Or(err, fs.SkipDir)
	}
	return err
}

func (c *Copy) create(e *entry) error {
	switch path := filepath.Join(c.Dir, e.name); {
	case e.mode.IsDir():
		return os.Mkdir(path, 0o700)
	case e.mode.Type() == fs.ModeSymlink:
		return os.Symlink(string(e.data), path)
	case e.mode.Type() == fs.ModeNamedPipe:
		return unix.Mkfifo(path, 0o600)
	case e.first != nil && e.first != e:
		return os.Link(filepath.Join(c.Dir, e.first.name), path)
	default:
		return os.WriteFile(path, e.data, 0o600)
	}
}

func (c *Copy) restoreAttributes(e *entry) error {
	path := filepath.Join(c.Dir, e.name)
	info, err := os.Lstat(path)
	if err != nil {
		return err
	}
	mode := e.mode &^ fs.ModeSetuid // the copy may have another owner
	if info.Mode() != mode || !info.ModTime().Equal(e.modified) {
		if mode.Type() != fs.ModeSymlink {
			err = os.Chmod(path, mode)
		}
		at := unix.NsecToTimespec(e.modified.UnixNano())
		if err := errors.Join(err, unix.UtimesNanoAt(unix.AT_FDCWD, path, []unix.Timespec{at, at}, unix.AT_SYMLINK_NOFOLLOW)); err != nil {
			return err
		}
		if info, err = os.Lstat(path); err != nil {
			return err
		}
	}
	e.stamp = stampOf(info)
	return nil
}
