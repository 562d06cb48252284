package simdisk

import (
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/disk/durable"
	"chaosctl/metrics/history"
)

// Inventory lists the files of a disk at one time. It reads none of them, so that it costs a power cut little.
type Inventory struct {
	files map[fileID]inventoryFile // nil if the disk could not be listed
}

type inventoryFile struct {
	name     string // relative to the disk
	size     int64
	dirty    int64 // bytes that wait for write-back; 0 before Linux 6.5
	modified time.Time
}

// Inventory returns the files as the node sees them.
func (d *Disk) Inventory() Inventory {
	files, err := d.listFiles()
	if err != nil {
		return Inventory{}
	}
	d.mu.Lock()
	mountedAt := d.mountedAt
	d.mu.Unlock()
	all := make(map[fileID]inventoryFile, len(files))
	for _, f := range files {
		name, _ := filepath.Rel(d.dir, f.path) // it is in the directory
		entry := inventoryFile{name: name, size: f.size, modified: f.modified}
		if f.modified.After(mountedAt.Add(-time.Second)) { // the clock of files is coarse
			entry.dirty = min(f.size, dirtyBytes(f.path))
		}
		all[f.id] = entry
	}
	return Inventory{all}
}

// dirtyBytes also counts changes through a mapping.
func dirtyBytes(path string) int64 {
	var stat unix.Cachestat_t
	_ = withFile(path, os.O_RDONLY, func(file *os.File) error { // without an answer, only sizes and names show a loss
		return unix.Cachestat(uint(file.Fd()), &unix.CachestatRange{}, &stat, 0)
	})
	return int64(stat.Dirty) * int64(os.Getpagesize())
}

// Len returns the number of files.
func (i Inventory) Len() int { return len(i.files) }

// Undone compares an inventory with the one after a power cut, and returns the changes that are gone, the newest first.
func (i Inventory) Undone(after Inventory, node int) []history.UnsyncedFile {
	return Undone(i, i, after, node)
}

// Undone is Inventory.Undone for a power cut at some time between two inventories. It names only what both agree on.
func Undone(earlier, later, after Inventory, node int) []history.UnsyncedFile {
	if earlier.files == nil || later.files == nil || after.files == nil {
		return nil
	}
	var changes []durable.Change
	returned := map[string]bool{}
	for id, f := range after.files {
		_, wasThere := earlier.files[id]
		_, isThere := later.files[id]
		returned[f.name] = !wasThere && !isThere
	}
	for id, f := range earlier.files {
		next, stays := later.files[id]
		if !stays || next.name != f.name {
			continue
		}
		if kind, bytes := compare(f, next, after.files[id], returned[f.name]); kind != "" {
			changes = append(changes, f.change(kind, bytes))
		}
		delete(returned, f.name)
	}
	for _, f := range after.files {
		if returned[f.name] {
			changes = append(changes, f.change(history.FileRemoved, 0))
		}
	}
	return durable.Group(changes, node)
}

func (f inventoryFile) change(kind history.FileChange, bytes int64) durable.Change {
	return durable.Change{File: f.name, Kind: kind, Bytes: bytes, Modified: f.modified}
}

// compare returns "" if a file has survived. That after the power cut has no name if it is gone.
func compare(earlier, later, after inventoryFile, hasOldFile bool) (history.FileChange, int64) {
	size := min(earlier.size, later.size)
	switch {
	case after.name != earlier.name && hasOldFile:
		return history.FileReplaced, size
	case after.name == "":
		return history.FileCreated, size
	case after.name != earlier.name:
		return history.FileRenamed, 0
	case after.size < size:
		return history.FileWritten, size - after.size
	case after.size > max(earlier.size, later.size):
		return history.FileTruncated, 0
	case min(earlier.dirty, later.dirty) > 0:
		return history.FileOverwritten, min(earlier.dirty, later.dirty)
	}
	return "", 0
}
