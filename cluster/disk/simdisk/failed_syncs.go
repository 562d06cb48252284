package simdisk

import (
	"bytes"
	"os"
	"path/filepath"
	"sync"

	"chaosctl/cluster/disk/durable"
	"chaosctl/metrics/history"
)

// Limits of what a power cut compares.
const (
	maxFailedSyncs = 16       // files
	maxCompared    = 16 << 20 // bytes of each, up to where it ended at the sync
)

// failedSyncs has the files whose write-back has failed since the last power cut, as they were at the last such time.
type failedSyncs struct {
	mu    sync.Mutex
	files []os.FileInfo
}

// NoteFailedSync takes a file whose write-back has just failed.
func (d *Disk) NoteFailedSync(path string) {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() {
		return
	}
	f := &d.failedSyncs
	f.mu.Lock()
	defer f.mu.Unlock()
	for i, other := range f.files {
		if os.SameFile(info, other) {
			f.files[i] = info
			return
		}
	}
	if len(f.files) < maxFailedSyncs {
		f.files = append(f.files, info)
	}
}

// CachedParts holds the data of failed syncs as the node sees it. The kernel has marked those pages as clean, and the file keeps its
// size. So only its contents after a power cut show what is lost.
type CachedParts []cachedPart

type cachedPart struct {
	inventoryFile
	path   string
	offset int64
	data   []byte
}

// TakeFailedSyncs reads those files of an inventory, under their present names.
func (d *Disk) TakeFailedSyncs(before Inventory) (parts CachedParts) {
	d.failedSyncs.mu.Lock()
	failed := d.failedSyncs.files
	d.failedSyncs.files = nil
	d.failedSyncs.mu.Unlock()
	if len(failed) == 0 {
		return nil
	}
	for _, f := range before.files {
		path := filepath.Join(d.dir, f.name)
		now, _ := os.Stat(path) // nil is the same as no file
		for _, then := range failed {
			if os.SameFile(now, then) {
				offset := max(0, then.Size()-maxCompared)
				parts = append(parts, cachedPart{f, path, offset, readPart(path, offset, then.Size()-offset)})
			}
		}
	}
	return parts
}

// readPart returns as much as it can read.
func readPart(path string, offset, length int64) []byte {
	data := make([]byte, length)
	n := 0
	_ = withFile(path, os.O_RDONLY, func(file *os.File) (err error) {
		n, err = file.ReadAt(data, offset)
		return err
	})
	return data[:n]
}

// Lost compares the parts with the disk after a power cut.
func (parts CachedParts) Lost(node int) []history.UnsyncedFile {
	const sector = 512
	var changes []durable.Change
	for _, p := range parts {
		info, err := os.Stat(p.path)
		if err != nil {
			continue // the inventory reports its name
		}
		stored := readPart(p.path, p.offset, int64(len(p.data)))
		lost := int64(len(p.data) - len(stored))
		for at := 0; at < len(stored); at += sector {
			if end := min(at+sector, len(stored)); !bytes.Equal(stored[at:end], p.data[at:end]) {
				lost += sector
			}
		}
		mayBeOverwrites := info.Size() == p.size && lost <= p.dirty
		if lost > 0 && !mayBeOverwrites {
			changes = append(changes, p.change(history.FileSyncFailed, lost))
		}
	}
	return durable.Group(changes, node)
}
