package container

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// A new root folder does not take away the open files and the executable of a process. Through their links in /proc, a container could
// reopen them for writing, or change their owner and mode. So its programs inherit none that is a file of the host.

// closeInherited closes the descriptors beyond the standard streams that came from a parent, such as a lock file of the user's shell.
func closeInherited() error {
	entries, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		return err
	}
	for _, entry := range entries {
		fd, _ := strconv.Atoi(entry.Name()) // all names are numbers
		flags, err := unix.FcntlInt(uintptr(fd), unix.F_GETFD, 0)
		isInherited := err == nil && flags&unix.FD_CLOEXEC == 0 // Go sets the flag on all that it opens
		if isInherited && fd > unix.Stderr {
			_ = unix.Close(fd) // even an error releases it
		}
	}
	return nil
}

// detachStream prepares a standard stream for the container, whose root folder this thread must have. An anonymous pipe and its own
// terminal stay, and its /dev/null replaces the host's. Any other file is an error.
func detachStream(fd, accessMode int, hasTerminal bool) error {
	var system unix.Statfs_t
	if err := unix.Fstatfs(fd, &system); err != nil {
		return os.NewSyscallError("fstatfs", err)
	}
	if system.Type == unix.PIPEFS_MAGIC {
		_ = unix.Fchmod(fd, 0o666) // only a program that drops root and then opens /dev/stdout needs it
		return nil
	}
	if hasTerminal && system.Type == unix.DEVPTS_SUPER_MAGIC {
		return nil
	}
	if !isNullDevice(fd) {
		return fmt.Errorf("its descriptor %d is a file of the host: connect it to a pipe", fd)
	}
	null, err := os.OpenFile(os.DevNull, accessMode, 0)
	if err != nil {
		return err
	}
	defer null.Close()
	return os.NewSyscallError("dup3", unix.Dup3(int(null.Fd()), fd, 0))
}

func isNullDevice(fd int) bool {
	var stat unix.Stat_t
	return unix.Fstat(fd, &stat) == nil && stat.Mode&unix.S_IFMT == unix.S_IFCHR && stat.Rdev == deviceNumbers()[os.DevNull]
}

// changeDir refuses a folder outside the container, to which a link in /proc can lead.
func changeDir(dir string) error {
	if err := os.Chdir(dir); err != nil {
		return err
	}
	if _, err := unix.Getwd(); err != nil {
		return fmt.Errorf("the working directory %s is outside the container: %w", dir, err)
	}
	return nil
}

// checkProgram refuses a program or interpreter that is /proc/self/exe, which is still the host's chaosctl.
func checkProgram(path string) error {
	const maxFiles = 6 // that Linux follows from a script to a binary
	for range maxFiles {
		if isThisExecutable(path) {
			return fmt.Errorf("%s is outside the container: name a program of the image", path)
		}
		path = interpreterOf(path)
		if path == "" {
			break
		}
	}
	return nil
}

// isThisExecutable also follows links as text, because /proc/self does not exist for a process outside the pid namespace.
func isThisExecutable(path string) bool {
	absolute, _ := filepath.Abs(path) // changeDir has checked the working directory
	if strings.HasPrefix(ResolveLinks(absolute), "/proc/") {
		return true
	}
	own, _ := os.Stat("/proc/self/exe")
	other, _ := os.Stat(path)
	return os.SameFile(own, other) // false if one is missing
}

// interpreterOf returns the program in the first line of a script, or "".
func interpreterOf(path string) string {
	const maxLine = 256 // of Linux
	file, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer file.Close()
	head := make([]byte, maxLine)
	size, _ := file.Read(head) // its start reports a file that cannot be read
	line, isScript := bytes.CutPrefix(head[:size], []byte("#!"))
	words := strings.Fields(string(line))
	if !isScript || len(words) == 0 {
		return ""
	}
	return words[0]
}
