// Package keepdata copies the data folders of stopped nodes for their owner alone. It follows no link.
package keepdata

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"chaosctl/internal/files/private"
)

// Limits of one copy. Holes and blocks of zeros take no space, and do not count.
const (
	MaxBytes   = 128 << 20
	maxEntries = 20_000
)

// LeftOutFile names the files that a copy lacks.
const LeftOutFile = "LEFT-OUT.txt"

const blockSize = 64 << 10

type file struct {
	folder *os.Root
	name   string // within the folder
	copy   string // the path of its copy
	size   int64
}

// Copy copies each of some folders into a new one, under its base name. Beyond the limits it leaves out the largest files.
func Copy(folders []string, to string) error {
	if err := private.MkdirAll(to, private.FolderMode); err != nil {
		return err
	}
	defer private.GiveAll(to)
	c := &copier{entries: maxEntries, room: MaxBytes}
	for _, folder := range folders {
		if info, err := os.Lstat(folder); err != nil || !info.IsDir() {
			continue
		}
		root, err := os.OpenRoot(folder)
		if err != nil {
			return err
		}
		defer root.Close() //nolint:gocritic,errcheck // the files of all folders are copied together
		if err := c.copyNames(root, filepath.Join(to, filepath.Base(folder))); err != nil {
			return err
		}
	}
	slices.SortStableFunc(c.files, func(a, b file) int { return cmp.Compare(a.size, b.size) })
	for _, f := range c.files {
		if err := c.copyFile(f); err != nil {
			c.leaveOut(f.copy, err)
			_ = os.Remove(f.copy) // it may not exist
		}
	}
	if len(c.leftOut) == 0 {
		return nil
	}
	text := strings.ReplaceAll(strings.Join(c.leftOut, ""), to+"/", "")
	return os.WriteFile(filepath.Join(to, LeftOutFile), []byte(text), 0o600)
}

type copier struct {
	entries int   // that may follow
	room    int64 // bytes
	files   []file
	leftOut []string
	block   []byte
}

var errTooLarge = fmt.Errorf("beyond the limit of %d MiB or %d entries", MaxBytes>>20, maxEntries)

func (c *copier) leaveOut(path string, cause error) {
	if pathErr, ok := errors.AsType[*fs.PathError](cause); ok {
		cause = pathErr.Err
	}
	c.leftOut = append(c.leftOut, fmt.Sprintf("%q: %v\n", path, cause))
}

// copyNames copies folders and links, and collects the regular files.
func (c *copier) copyNames(folder *os.Root, to string) error {
	return fs.WalkDir(folder.FS(), ".", func(name string, entry fs.DirEntry, err error) error {
		path := filepath.Join(to, name)
		if c.entries == 0 {
			c.leaveOut(path+" and all after it", errTooLarge)
			return fs.SkipAll
		}
		c.entries--
		if err == nil {
			err = c.copyName(folder, name, path, entry)
		}
		if err != nil {
			c.leaveOut(path, err)
		}
		return nil
	})
}

func (c *copier) copyName(folder *os.Root, name, path string, entry fs.DirEntry) error {
	switch {
	case entry.IsDir():
		return os.Mkdir(path, 0o700)
	case entry.Type() == fs.ModeSymlink:
		target, err := folder.Readlink(name)
		if err != nil {
			return err
		}
		return os.Symlink(target, path)
	case !entry.Type().IsRegular():
		return nil
	}
	info, err := entry.Info()
	if err == nil {
		c.files = append(c.files, file{folder, name, path, info.Size()})
	}
	return err
}

func (c *copier) copyFile(f file) (err error) {
	in, err := f.folder.OpenFile(f.name, os.O_RDONLY|unix.O_NOFOLLOW|unix.O_NONBLOCK, 0)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.OpenFile(f.copy, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, out.Close()) }()
	written, err := c.copyData(in, out)
	if err != nil {
		return err
	}
	c.room -= written
	return out.Truncate(f.size)
}

// copyData skips holes, and reads at most twice the limit, because services fill large files with zeros in advance.
func (c *copier) copyData(in, out *os.File) (written int64, err error) {
	if c.block == nil {
		c.block = make([]byte, blockSize)
	}
	for offset, read := int64(0), int64(0); ; {
		if offset, err = in.Seek(offset, unix.SEEK_DATA); errors.Is(err, unix.ENXIO) {
			return written, nil
		} else if err != nil {
			return written, err
		}
		n, err := in.ReadAt(c.block, offset)
		if err != nil && !errors.Is(err, io.EOF) {
			return written, err
		}
		data := bytes.TrimRight(c.block[:n], "\x00")
		written += int64(len(data))
		read += int64(n)
		if written > c.room || read > 2*MaxBytes {
			return written, errTooLarge
		}
		if _, err := out.WriteAt(data, offset); err != nil || n == 0 {
			return written, err
		}
		offset += int64(n)
	}
}
