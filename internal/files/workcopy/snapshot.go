// Package workcopy keeps a folder in memory, and restores a copy of it again and again. A restore reads the metadata of all files, and
// writes only those that have changed.
package workcopy

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// Limits of a folder.
const (
	maxBytes = 512 << 20
	maxFiles = 50_000
)

type identity struct{ device, inode uint64 }

// entry is a file, a folder, a link or a named pipe.
type entry struct {
	name     string
	mode     fs.FileMode
	modified time.Time
	data     []byte // or the target of a link
	first    *entry // of the names of a file with hard links; nil if it has only this one in the folder

	stamp     stamp // of its copy
	isPresent bool  // during a restore
}

// Snapshot is the content of a folder.
type Snapshot struct {
	dir     string
	entries []*entry // each folder before its content
	byName  map[string]*entry
	files   map[identity]*entry
}

// List reads the names in a folder, without one of its subfolders, sockets and devices. It ends as soon as a limit is exceeded.
func List(dir, without string) (*Snapshot, error) {
	s := &Snapshot{dir: dir, byName: map[string]*entry{}, files: map[identity]*entry{}}
	size := int64(0)
	return s, walk(dir, func(name string, info fs.FileInfo) error {
		if info.IsDir() && filepath.Join(dir, name) == without {
			return fs.SkipDir
		}
		if info.Mode()&(fs.ModeSocket|fs.ModeDevice) != 0 {
			return nil
		}
		s.add(name, info)
		if info.Mode().IsRegular() {
			size += info.Size()
		}
		if size > maxBytes || len(s.entries) > maxFiles {
			return fmt.Errorf("it is too large, with more than %d MiB or %d files", maxBytes>>20, maxFiles)
		}
		return nil
	})
}

func (s *Snapshot) add(name string, info fs.FileInfo) {
	e := &entry{name: name, mode: info.Mode(), modified: info.ModTime()}
	s.entries = append(s.entries, e)
	s.byName[name] = e
	id := stampOf(info).identity
	if first := s.files[id]; first != nil && e.mode.IsRegular() {
		first.first = first
		e.first = first
	} else {
		s.files[id] = e
	}
}

// Load reads the contents. A function adapts the targets of symbolic links to the copy.
func (s *Snapshot) Load(retarget func(string) string) (err error) {
	for _, e := range s.entries {
		switch path := filepath.Join(s.dir, e.name); e.mode.Type() {
		case 0:
			e.data, err = os.ReadFile(path)
		case fs.ModeSymlink:
			path, err = os.Readlink(path)
			e.data = []byte(retarget(path))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// HasInode reports whether a file has a name in the original folder.
func (s *Snapshot) HasInode(stat *unix.Stat_t) bool {
	return s.files[identity{stat.Dev, stat.Ino}] != nil
}

// Has reports whether a name belongs to a file or a link.
func (s *Snapshot) Has(name string) bool {
	return s.byName[name] != nil && !s.byName[name].mode.IsDir()
}

// Content returns the original content behind a name.
func (s *Snapshot) Content(name string) Content {
	if !s.Has(name) {
		return Content{}
	}
	return contentOf(s.byName[name].mode, s.byName[name].data)
}

// stamp changes with each change of a file, unless that falls into the same tick of the kernel's clock.
type stamp struct {
	identity
	mode              fs.FileMode
	size              int64
	modified, changed syscall.Timespec
}

func stampOf(info fs.FileInfo) stamp {
	stat := info.Sys().(*syscall.Stat_t)
	return stamp{identity{stat.Dev, stat.Ino}, info.Mode(), stat.Size, stat.Mtim, stat.Ctim}
}

// walk visits each folder before it reads it. It follows no link, and accepts names that are not UTF-8.
func walk(dir string, visit func(name string, info fs.FileInfo) error) error {
	return filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := d.Info()
		if err != nil {
			return err
		}
		name, err := filepath.Rel(dir, path)
		if err != nil {
			return err
		}
		return visit(name, info)
	})
}
