package diskcalls

import (
	"io/fs"
	"os"
	"path/filepath"
	"unsafe"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/disk/simdisk/drive"
	"chaosctl/cluster/hook/filecall"
	"chaosctl/internal/stdlib/each"
)

// needsSpace reports whether a write fails on a full disk. An append does unless its file has reserved further blocks: the rest of the
// last block would only put the error off by a few records. In doubt, it leaves the decision to the disk.
func needsSpace(call filecall.Call) bool {
	span, ok := call.Span()
	if !ok {
		span, ok = call.Reservation()
	}
	if !ok || span.Length == 0 {
		return false
	}
	file, err := os.Open(descriptorPath(call))
	if err != nil {
		return false
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return false
	}
	size := info.Size()
	if span.IsAppend {
		span.Offset = size
	}
	end := span.Offset + span.Length
	if end > size {
		nextBlock := (size + drive.BlockSize - 1) / drive.BlockSize * drive.BlockSize
		end = max(end, nextBlock+1)
	}
	return hasHole(file, uint64(span.Offset), uint64(end))
}

// hasHole reports whether a part of a file is known to lack a block.
func hasHole(file *os.File, from, to uint64) bool {
	extents, ok := readExtents(file, from, to-from)
	if !ok || len(extents) == maxExtents {
		return false
	}
	for _, e := range extents {
		if e.logical > from {
			return true
		}
		from = e.logical + e.length
	}
	return from < to
}

// countInTextLogs returns how many of the blocks of the drive belong to text logs.
func (d *Filter) countInTextLogs(blocks []int64) int {
	if len(blocks) == 0 {
		return 0
	}
	dir, _ := filepath.EvalSymlinks(d.dir) // without it, no file is a log
	inLogs := map[int64]bool{}
	_ = filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() && d.logs.Contains(dir, path) {
			addBlocks(inLogs, path)
		}
		return nil
	})
	return each.Count(blocks, func(block int64) bool { return inLogs[block] })
}

func addBlocks(blocks map[int64]bool, path string) {
	file, err := os.Open(path)
	if err != nil {
		return // the node has removed it
	}
	defer file.Close()
	extents, _ := readExtents(file, 0, 1<<62)
	for _, e := range extents {
		for at := e.physical; e.physical != 0 && at < e.physical+e.length; at += drive.BlockSize {
			blocks[int64(at/drive.BlockSize)] = true
		}
	}
}

// FS_IOC_FIEMAP and its argument, from linux/fiemap.h. Unlike FIBMAP, it writes nothing back.
const (
	fiemapRequest = 0xc020660b
	maxExtents    = 256
)

type extent struct {
	logical, physical, length uint64
	_                         [4]uint64
}

type fiemap struct {
	start, length           uint64
	flags, mapped, count, _ uint32
	extents                 [maxExtents]extent
}

// readExtents returns the first extents of a part of a file. They include space that is reserved, or promised to data in the cache.
func readExtents(file *os.File, start, length uint64) (_ []extent, ok bool) {
	m := fiemap{start: start, length: length, count: maxExtents}
	_, _, errno := unix.Syscall(unix.SYS_IOCTL, file.Fd(), fiemapRequest, uintptr(unsafe.Pointer(&m)))
	return m.extents[:m.mapped], errno == 0
}
