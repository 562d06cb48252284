package diskcalls

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/disk/simdisk/drive"
	"chaosctl/cluster/hook/filecall"
)

// failWriteBack writes the unsynced data of a file while the drive fails. The kernel then treats it as written, as after a real
// error. That happens through the node's own open file, so that the node gets the error only once.
func (r *ActiveRule) failWriteBack(call filecall.Call) error {
	fd, err := borrowFile(call)
	if err != nil && isGone(call) {
		return nil
	} else if err != nil {
		return fmt.Errorf("get the file that the node syncs: %w", err)
	}
	defer unix.Close(fd) //nolint:errcheck // the node has it open
	if !r.isTotal() {
		remove, err := r.drive.Apply(drive.Rule{Operation: drive.Write, Errno: r.rule.Errno})
		if err != nil {
			return err
		}
		defer remove() //nolint:errcheck // the rule ends with a server that has failed
	}
	const writeAndWait = unix.SYNC_FILE_RANGE_WRITE | unix.SYNC_FILE_RANGE_WAIT_AFTER
	var system unix.Statfs_t
	if unix.Fstatfs(fd, &system) != nil || system.Type != unix.OVERLAYFS_SUPER_MAGIC {
		_ = unix.SyncFileRange(fd, 0, 0, writeAndWait) // it is meant to fail
	} else if below, err := os.Open(call.Paths[0]); err == nil { // overlayfs does not pass that call on
		defer below.Close()
		if unix.SyncFileRange(int(below.Fd()), 0, 0, writeAndWait) != nil {
			_ = unix.Fdatasync(fd) // it only takes the error
		}
	}
	return nil
}

// Limits of a short write.
const (
	maxShortLength  = 16 << 20
	sectorSize      = 512
	directAlignment = 4096 // suits every drive
)

// shortLength returns how many bytes a short write stores, or 0 if the call cannot be short. Programs such as etcd rightly expect that
// a sector which a file has is written whole or not at all, so only an append may end within one.
func shortLength(call filecall.Call) int64 {
	span, ok := call.Span()
	if !ok {
		return 0
	}
	half := min(span.Length/2, maxShortLength)
	if span.IsDirect {
		return half - half%directAlignment
	}
	info, err := os.Stat(descriptorPath(call))
	if err != nil {
		return 0
	}
	end := span.Offset + half
	if span.IsAppend || end >= info.Size() {
		return half
	}
	length := (end+sectorSize-1)/sectorSize*sectorSize - span.Offset
	if length >= span.Length {
		length -= sectorSize
	}
	return max(length, 0)
}

func descriptorPath(call filecall.Call) string {
	return fmt.Sprintf("/proc/%d/fd/%d", call.Thread, call.Descriptor())
}

// WritePart does the first part of a write, because a listener cannot change the arguments of a call. It returns 0 if the disk has
// refused even that.
func WritePart(call filecall.Call, length int64) (written int64, err error) {
	fd, err := borrowFile(call)
	if err != nil && isGone(call) {
		return 0, nil
	} else if err != nil {
		return 0, fmt.Errorf("get the file that the node writes, which needs Linux 5.6: %w", err)
	}
	defer unix.Close(fd) //nolint:errcheck // the node has it open
	// O_DIRECT needs memory that is aligned, as a mapping is.
	part, err := unix.Mmap(-1, 0, int(max(1, length)), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS)
	if err != nil {
		return 0, os.NewSyscallError("mmap", err)
	}
	defer unix.Munmap(part) //nolint:errcheck // it was mapped
	span, _ := call.Span()
	if !span.Bytes(call.Thread, part) {
		return 0, nil // the node has ended
	}
	if !span.HasOffset {
		span.Offset = -1 // that of the open file, which then moves
	}
	n, _ := unix.Pwritev2(fd, [][]byte{part}, span.Offset, span.Flags)
	return int64(max(n, 0)), nil
}

// isGone reports whether the thread of a call has ended, or its file was closed.
func isGone(call filecall.Call) bool {
	_, err := os.Readlink(descriptorPath(call))
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, unix.ESRCH)
}

// borrowFile returns a descriptor for the open file of a call.
func borrowFile(call filecall.Call) (int, error) {
	const ofThread = unix.O_EXCL // PIDFD_THREAD, from Linux 6.9
	owner, err := unix.PidfdOpen(call.Thread, ofThread)
	if errors.Is(err, unix.EINVAL) {
		owner, err = openProcessOf(call.Thread) // it has no files once its first thread has ended
	}
	if err != nil {
		return 0, err
	}
	defer unix.Close(owner) //nolint:errcheck // nothing was written
	return unix.PidfdGetfd(owner, call.Descriptor(), 0)
}

func openProcessOf(thread int) (pidfd int, err error) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", thread))
	if err != nil {
		return 0, err
	}
	var pid int
	_, after, _ := strings.Cut(string(status), "\nTgid:")
	if _, err := fmt.Sscan(after, &pid); err != nil {
		return 0, err
	}
	return unix.PidfdOpen(pid, 0)
}
