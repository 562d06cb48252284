package simdisk

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/disk/simdisk/drive"
)

// eachFile calls a function for the regular files that can be opened. The node may remove some meanwhile.
func (d *Disk) eachFile(do func(fd int)) {
	_ = filepath.WalkDir(d.dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() {
			if fd, err := unix.Open(path, unix.O_RDONLY|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0); err == nil {
				do(fd)
				_ = unix.Close(fd)
			}
		}
		return nil
	})
}

// StartWriteBack sends the unsynced data of all files to the drive without a flush, as the kernel may do at any time.
func (d *Disk) StartWriteBack() {
	d.eachFile(func(fd int) {
		_ = unix.SyncFileRange(fd, 0, 0, unix.SYNC_FILE_RANGE_WRITE|unix.SYNC_FILE_RANGE_WAIT_AFTER) // the node gets the errors, too
	})
}

// DropCaches makes the next reads of the node reach the drive, except those of mapped pages. It does nothing after failed writes:
// without their pages, ext4 may refuse to read those blocks until the next mount, which would outlast the fault.
func (d *Disk) DropCaches() {
	if !d.hasFailedWrites.Load() {
		d.eachFile(func(fd int) { _ = unix.Fadvise(fd, 0, 0, unix.FADV_DONTNEED) }) // it is only advice
	}
}

// Fill takes all free space with a file that has no name, until that is closed. It returns its size.
func (d *Disk) Fill() (filler *os.File, bytes int64, err error) {
	if filler, err = os.OpenFile(d.dir, os.O_RDWR|unix.O_TMPFILE, 0o600); err != nil {
		return nil, 0, fmt.Errorf("fill the disk: %w", err)
	}
	for step := int64(size); step >= drive.BlockSize; {
		switch err := unix.Fallocate(int(filler.Fd()), 0, bytes, step); {
		case err == nil:
			bytes += step
		case errors.Is(err, unix.ENOSPC):
			info, err := filler.Stat() // a failed call keeps what it got
			if err != nil || info.Size() == bytes {
				step = min(step/2, drive.BlockSize)
			} else {
				bytes = info.Size()
			}
		case !errors.Is(err, unix.EINTR):
			return nil, 0, errors.Join(fmt.Errorf("fill the disk: %w", err), filler.Close())
		}
	}
	return filler, bytes, nil
}

// HasAborted reports whether ext4 has given up after an error. It then refuses all changes until it is mounted again.
func (d *Disk) HasAborted() bool {
	fd, err := unix.Open(d.dir, unix.O_RDWR|unix.O_TMPFILE|unix.O_CLOEXEC, 0o600)
	if err == nil {
		_ = unix.Close(fd)
	}
	return errors.Is(err, unix.EROFS) || errors.Is(err, unix.EIO)
}
