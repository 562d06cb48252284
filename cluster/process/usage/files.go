package usage

import (
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// PooledFiles counts the descriptors of some processes that cannot pile up. A process that opens a regular file once has one of those,
// if the file is older than a time or another process has it open too. So ten processes that keep 60 tables open have 600.
//
// A leak adds other descriptors: sockets, pipes, deleted files, a new file each time, or the same file again.
func PooledFiles(pids []int, since time.Time) (pooled int) {
	openers := map[fileID]int{}
	for _, pid := range pids {
		for id, born := range openFiles(pid) {
			isOld := !born.IsZero() && born.Before(since)
			if isOld || openers[id] > 0 {
				pooled++
			}
			openers[id]++
		}
	}
	return pooled
}

type fileID struct {
	major, minor uint32
	inode        uint64
}

// openFiles returns the regular files with a name that a process has open, and when they were created if the file system knows that.
func openFiles(pid int) map[fileID]time.Time {
	dir, err := os.Open(fmt.Sprintf("/proc/%d/fd", pid))
	if err != nil {
		return nil // the process has ended
	}
	defer dir.Close()
	names, _ := dir.Readdirnames(0) // the same
	files := map[fileID]time.Time{}
	for _, name := range names {
		var s unix.Statx_t
		const wanted = unix.STATX_TYPE | unix.STATX_NLINK | unix.STATX_INO | unix.STATX_BTIME
		err := unix.Statx(int(dir.Fd()), name, unix.AT_STATX_DONT_SYNC, wanted, &s)
		if err != nil || s.Mode&unix.S_IFMT != unix.S_IFREG || s.Nlink == 0 {
			continue
		}
		var born time.Time
		if s.Mask&unix.STATX_BTIME != 0 {
			born = time.Unix(s.Btime.Sec, int64(s.Btime.Nsec))
		}
		files[fileID{s.Dev_major, s.Dev_minor, s.Ino}] = born
	}
	return files
}
