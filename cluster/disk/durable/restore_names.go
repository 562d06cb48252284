package durable

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"

	"chaosctl/internal/files/filetree"
	"chaosctl/metrics/history"
)

// nameRestorer gives the changed entries of directories their synced files back. It reaches them through descriptors and follows no link.
type nameRestorer struct {
	*cutter
	entries []*entry
	staging string // a folder in the node's directory, for files between two names
	staged  map[identity]string
	count   int
}

// prepare selects the entries, and makes copies of the files that have left the directory.
func (r *nameRestorer) prepare(log *nameLog) (err error) {
	var dirs []*inode
	for dir := range log.pending {
		if len(r.paths[dir.id]) > 0 {
			dirs = append(dirs, dir)
		}
	}
	r.staged = map[identity]string{}
	for i := 0; i < len(dirs); i++ { // it grows by the directories that return
		for _, e := range dirs[i].entries {
			if !e.hasChanged() {
				continue
			}
			r.entries = append(r.entries, e)
			if e.synced == nil || len(r.paths[e.synced.id]) > 0 {
				continue
			}
			if err := r.revive(e); err != nil {
				return err
			}
			dirs = append(dirs, e.synced)
		}
	}
	slices.SortFunc(r.entries, func(a, b *entry) int { return cmp.Compare(r.entryPath(a), r.entryPath(b)) })
	return nil
}

func (r *nameRestorer) entryPath(e *entry) string { return filepath.Join(r.pathOf(e.dir.id), e.name) }

// newPlace returns a free path in the staging folder.
func (r *nameRestorer) newPlace() (path string, err error) {
	if r.staging == "" {
		r.staging, err = os.MkdirTemp(r.inodes.root(), ".power-cut-")
	}
	r.count++
	return filepath.Join(r.staging, fmt.Sprint(r.count)), err
}

// revive makes the synced inode of an entry stand for a copy in the staging folder. That of a directory is empty.
func (r *nameRestorer) revive(e *entry) error {
	n := e.synced
	place, err := r.newPlace()
	if err != nil {
		return err
	}
	fd, err := copyInode(n, place)
	if err != nil {
		return err
	}
	_ = unix.Close(n.fd)
	n.fd = fd
	r.staged[n.id] = place
	r.paths[n.id] = []string{r.entryPath(e)}
	for _, child := range n.entries {
		child.current = identity{}
	}
	return nil
}

func copyInode(n *inode, path string) (fd int, err error) {
	stat := n.stat()
	pages := n.dataPages(allPages())
	fd, err = createInode(path, attributesOf(n), stat.Size, pages)
	if err != nil || n.kind == unix.S_IFLNK {
		return fd, err
	}
	for name, value := range extendedAttributes(n) {
		_ = unix.Fsetxattr(fd, name, value, 0) // some need a privilege
	}
	return fd, nil
}

// restore first frees all names, because files may have exchanged them.
func (r *nameRestorer) restore() error {
	r.reportEntries()
	for _, e := range r.entries {
		if err := r.vacate(e); err != nil {
			return fmt.Errorf("%s: %w", r.entryPath(e), err)
		}
	}
	for _, e := range r.entries {
		if err := r.refill(e); err != nil {
			return fmt.Errorf("%s: %w", r.entryPath(e), err)
		}
	}
	return nil
}

func (r *nameRestorer) vacate(e *entry) error {
	if e.current == (identity{}) && e.synced == nil {
		return nil
	}
	place, err := r.newPlace()
	if err != nil {
		return err
	}
	err = withAccess(func() error { return unix.Renameat(e.dir.fd, e.name, unix.AT_FDCWD, place) }, e.dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	r.staged[e.current] = place
	return err
}

func (r *nameRestorer) refill(e *entry) error {
	n := e.synced
	if n == nil {
		return nil
	}
	place, isStaged := r.staged[n.id]
	return withAccess(func() error {
		switch {
		case n.kind == unix.S_IFLNK:
			return unix.Symlinkat(n.target(), e.dir.fd, e.name)
		case !n.isDirectory():
			return unix.Linkat(unix.AT_FDCWD, n.link(), e.dir.fd, e.name, unix.AT_SYMLINK_FOLLOW)
		case isStaged:
			return unix.Renameat(unix.AT_FDCWD, place, e.dir.fd, e.name)
		}
		return nil // a directory stays where something else has moved it
	}, e.dir)
}

// reportEntries replaces the reports about the data of files that are gone.
func (r *nameRestorer) reportEntries() {
	hadName := map[identity]bool{}
	hasName := map[identity]bool{}
	for _, e := range r.entries {
		hasName[e.current] = true
		if e.synced != nil {
			hadName[e.synced.id] = true
		}
	}
	data := map[string]Change{}
	for _, change := range r.loss.Changes {
		data[change.File] = change
	}
	gone := map[string]bool{}
	ofData := r.loss.Changes
	r.loss.Changes = nil
	for _, e := range r.entries {
		path := r.entryPath(e)
		var stat unix.Stat_t
		_ = unix.Fstatat(e.dir.fd, e.name, &stat, unix.AT_SYMLINK_NOFOLLOW) // the name may be free
		size := stat.Size + data[path].Bytes
		modified := e.dir.stat().Mtim
		switch {
		case e.current == identity{}:
			if e.synced != nil && !hasName[e.synced.id] {
				r.report(path, history.FileRemoved, 0, modified)
			}
		case e.synced != nil:
			r.report(path, history.FileReplaced, size, modified)
		case hadName[e.current]:
			r.report(path, history.FileRenamed, 0, modified)
		case kindOf(&stat) != unix.S_IFDIR:
			r.report(path, history.FileCreated, size, modified)
		}
		gone[path] = e.current != identity{} && !hadName[e.current]
	}
	r.loss.Changes = append(r.loss.Changes, slices.DeleteFunc(ofData, func(c Change) bool { return gone[c.File] })...)
	r.loss.TornAppends = slices.DeleteFunc(r.loss.TornAppends, func(path string) bool { return gone[path] })
}

func (r *nameRestorer) close() error {
	if r.staging == "" {
		return nil
	}
	return filetree.Remove(r.staging)
}
