package diskcalls

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"

	"chaosctl/internal/sys/seccomp"
	"chaosctl/internal/sys/simdisk/drive"
)

// failWriteBack writes the unsynced data of a file while the drive fails. The kernel then treats it as written, as after a real
// error. That happens through the node's own open file, so that the node gets the error only once.
func (r *activeRule) failWriteBack(call seccomp.Call, path string) (err error) {
	fd, err := borrowFile(call)
	if errors.Is(err, unix.ESRCH) || errors.Is(err, fs.ErrNotExist) || errors.Is(err, unix.EBADF) {
		return nil // the node has ended, or has closed the file
	} else if err != nil {
		return fmt.Errorf("get the file that the node syncs: %w", err)
	}
	defer unix.Close(fd) //nolint:errcheck // the node has it open
	if !r.isTotal() {
		remove, err := r.drive.Apply(drive.Rule{Operation: drive.Write, Errno: r.Errno})
		if err != nil {
			return err
		}
		defer remove() //nolint:errcheck // the rule ends with a server that has failed
	}
	const writeAndWait = unix.SYNC_FILE_RANGE_WRITE | unix.SYNC_FILE_RANGE_WAIT_AFTER
	var system unix.Statfs_t
	if unix.Fstatfs(fd, &system) != nil || system.Type != unix.OVERLAYFS_SUPER_MAGIC {
		_ = unix.SyncFileRange(fd, 0, 0, writeAndWait) // it is meant to fail
	} else if below, err := os.Open(path); err == nil { // overlayfs does not pass that call on
		defer below.Close()
		if unix.SyncFileRange(int(below.Fd()), 0, 0, writeAndWait) != nil {
			_ = unix.Fdatasync(fd) // it only takes the error
		}
	}
	return nil
}

// borrowFile returns a descriptor for the open file of a call.
func borrowFile(call seccomp.Call) (int, error) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", call.PID))
	if err != nil {
		return 0, err
	}
	var pid int
	_, after, _ := strings.Cut(string(status), "\nTgid:")
	if _, err := fmt.Sscan(after, &pid); err != nil {
		return 0, err
	}
	process, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		return 0, err
	}
	defer unix.Close(process) //nolint:errcheck // nothing was written
	return unix.PidfdGetfd(process, int(int32(call.Args[0])), 0)
}

// countInTextLogs returns how many of the blocks of the drive belong to text logs.
func (d *Filter) countInTextLogs(blocks []int64) (count int) {
	if len(blocks) == 0 {
		return 0
	}
	inLogs := map[int64]bool{}
	_ = filepath.WalkDir(d.dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() && d.logs.Contains(d.dir, path) {
			addBlocks(inLogs, path)
		}
		return nil
	})
	for _, block := range blocks {
		if inLogs[block] {
			count++
		}
	}
	return count
}

// FS_IOC_FIEMAP and its argument, from linux/fiemap.h. Unlike FIBMAP, it writes nothing back.
const fiemapRequest = 0xc020660b

type fiemap struct {
	start, length           uint64
	flags, mapped, count, _ uint32
	extents                 [256]struct {
		logical, physical, length uint64
		_                         [4]uint64
	}
}

func addBlocks(blocks map[int64]bool, path string) {
	file, err := os.Open(path)
	if err != nil {
		return // the node has removed it
	}
	defer file.Close()
	m := fiemap{length: 1 << 62}
	m.count = uint32(len(m.extents))
	if _, _, errno := unix.Syscall(unix.SYS_IOCTL, file.Fd(), fiemapRequest, uintptr(unsafe.Pointer(&m))); errno != 0 {
		return
	}
	for _, e := range m.extents[:m.mapped] {
		for at := e.physical; e.physical != 0 && at < e.physical+e.length; at += drive.BlockSize {
			blocks[int64(at/drive.BlockSize)] = true
		}
	}
}
