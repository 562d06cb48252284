package overlay

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/internal/files/filetree"
)

// Touched returns the sorted paths at and below a path that may differ from the host's. It reads no folder that a command has left alone.
func (v *View) Touched(path string) (paths []string) {
	if !v.Discards(path) {
		return nil
	}
	t := v.treeOf(path)
	_ = filepath.WalkDir(t.inUpper(path), func(upper string, entry fs.DirEntry, err error) error {
		if err != nil { // the path is untouched
			return nil //nolint:nilerr // as said
		}
		name := t.root + strings.TrimPrefix(upper, t.upper)
		paths = append(paths, name)
		if hidesLower := !entry.IsDir() || isOpaque(upper); hidesLower {
			v.walkReal(name, func(hidden string, _ fs.FileInfo) { paths = append(paths, hidden) })
		}
		return nil
	})
	slices.Sort(paths)
	return slices.Compact(paths)
}

// Commit carries the changes at and below a path over to the host, except those that a function rejects.
func (v *View) Commit(path string, isExcluded func(string) bool) error {
	for _, name := range v.Touched(path) {
		if isExcluded(name) {
			continue
		}
		if err := commit(name, v.Real(name)); err != nil {
			return fmt.Errorf("keep the change of %s: %w", name, err)
		}
	}
	return nil
}

// commit writes a file in place, which keeps its owner and its readers. It replaces one with hard links, whose other names must not change.
func commit(from, to string) error {
	info, err := os.Lstat(from)
	former, formerErr := os.Lstat(to)
	isGone := errors.Is(err, fs.ErrNotExist) || errors.Is(err, unix.ENOTDIR)
	switch {
	case isGone && formerErr == nil:
		return filetree.Remove(to)
	case isGone:
		return nil
	case err != nil:
		return err
	case formerErr != nil:
		if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
			return err
		}
	case info.IsDir() && former.IsDir(), isUnchanged(info, former):
		return nil
	case info.Mode().IsRegular() && former.Mode().IsRegular() && !hasLinks(former):
		return overwrite(from, to, info)
	case info.IsDir() || former.IsDir():
		if err := filetree.Remove(to); err != nil {
			return err
		}
	}
	if info.Mode()&(fs.ModeSocket|fs.ModeDevice) != 0 {
		return nil
	}
	staged := filepath.Join(filepath.Dir(to), fmt.Sprint(".chaosctl-", os.Getpid()))
	if err := copyEntry(from, staged, info); err != nil {
		return err
	}
	copyAttributes(from, staged, info)
	return os.Rename(staged, to)
}

func isUnchanged(a, b fs.FileInfo) bool {
	return a.Mode() == b.Mode() && a.Size() == b.Size() && a.ModTime().Equal(b.ModTime())
}

func overwrite(from, to string, info fs.FileInfo) error {
	if err := copyFile(from, to, info.Mode().Perm()); err != nil {
		return err
	}
	_ = os.Chmod(to, info.Mode()) // the user may write the file without owning it
	_ = os.Chtimes(to, time.Time{}, info.ModTime())
	return nil
}
