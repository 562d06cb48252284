package simdisk

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/disk/durable"
)

// On some file systems, such as ext4 with data=writeback, the length of a file can reach the drive before its data. A disk
// simulates that on the files after a power cut. The mount option would affect every power cut, would need a journal commit
// between each write and its fsync, and would expose the blocks of deleted files, against which no checksum helps.

// Limits of Tails. Appended bytes before a tail count as lost sectors.
const (
	maxTails    = 64
	maxTailSize = 256 << 10
)

// fileID stays the same after a rename or a power cut. Unlike the number of an inode, it is not reused.
type fileID string

type fileInfo struct {
	id       fileID
	path     string
	size     int64
	modified time.Time
}

// listFiles returns each regular file once, by path.
func (d *Disk) listFiles() (files []fileInfo, err error) {
	seen := map[fileID]bool{}
	err = filepath.WalkDir(d.dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		handle, _, err := unix.NameToHandleAt(unix.AT_FDCWD, path, 0)
		if err != nil {
			return fmt.Errorf("identify %s: %w", path, err)
		}
		if id := fileID(handle.Bytes()); !seen[id] {
			seen[id], files = true, append(files, fileInfo{id, path, info.Size(), info.ModTime()})
		}
		return nil
	})
	return files, err
}

// Lengths are the sizes of all files of a disk.
type Lengths map[fileID]int64

// Lengths returns the current sizes. After Restore or Load, no sync has covered a byte beyond them.
func (d *Disk) Lengths() (Lengths, error) {
	files, err := d.listFiles()
	lengths := Lengths{}
	for _, f := range files {
		lengths[f.id] = f.size
	}
	return lengths, err
}

// Tails are the last bytes of files.
type Tails map[fileID]tail

type tail struct {
	offset int64
	data   []byte
}

// Tails returns the ends of the files that were written last, synced or not. It skips files that a damaged disk cannot read.
func (d *Disk) Tails() Tails {
	files, _ := d.listFiles()
	slices.SortStableFunc(files, func(a, b fileInfo) int { return b.modified.Compare(a.modified) })
	tails := Tails{}
	for _, f := range files[:min(len(files), maxTails)] {
		t := tail{max(0, f.size-maxTailSize), make([]byte, min(f.size, maxTailSize))}
		if withFile(f.path, os.O_RDONLY, func(file *os.File) error { _, err := file.ReadAt(t.data, t.offset); return err }) == nil {
			tails[f.id] = t
		}
	}
	return tails
}

// AppendTorn gives the files that a power cut has shortened a torn part of their tails back. It returns their relative paths.
func (d *Disk) AppendTorn(tails Tails, seed uint64) ([]string, error) {
	files, err := d.listFiles()
	synced := Lengths{}
	for _, f := range files {
		synced[f.id] = f.size
		t := tails[f.id]
		if skip := max(0, f.size-t.offset); err == nil && skip < int64(len(t.data)) {
			err = withFile(f.path, os.O_WRONLY, func(file *os.File) error { _, err := file.WriteAt(t.data[skip:], t.offset+skip); return err })
		}
	}
	if err != nil {
		return nil, err
	}
	return d.TearAppends(synced, seed)
}

// TearAppends damages the bytes of each file beyond its durable length, and returns the relative paths of those files.
func (d *Disk) TearAppends(synced Lengths, seed uint64) (torn []string, err error) {
	files, err := d.listFiles()
	if err != nil {
		return nil, err
	}
	for _, f := range files {
		if f.size <= synced[f.id] {
			continue
		}
		err := withFile(f.path, os.O_WRONLY, func(file *os.File) error {
			return durable.TearAppend(file, synced[f.id], f.size, seed+uint64(len(torn)))
		})
		if err != nil {
			return nil, fmt.Errorf("tear an append: %w", err)
		}
		relative, _ := filepath.Rel(d.dir, f.path) // it is in the directory
		torn = append(torn, relative)
	}
	return torn, d.Sync()
}

func withFile(path string, flags int, do func(*os.File) error) error {
	file, err := os.OpenFile(path, flags|unix.O_NOFOLLOW, 0)
	if err != nil {
		return err
	}
	return errors.Join(do(file), file.Close())
}
