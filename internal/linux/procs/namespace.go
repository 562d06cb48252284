package procs

import (
	"errors"
	"os"
	"strings"
	"syscall"
)

// HasOneUser reports whether this process is in a user namespace with a single id, as in a sandbox without root or subordinate ids.
func HasOneUser() bool {
	text, _ := os.ReadFile("/proc/self/uid_map") // without it, there are no user namespaces
	fields := strings.Fields(string(text))
	return len(fields) == 3 && fields[2] == "1"
}

// InUserNamespace reports whether this process lacks some ids of the host, and so the rights of its root.
func InUserNamespace() bool {
	const allIDs = "4294967295"
	text, err := os.ReadFile("/proc/self/uid_map")
	return err == nil && !strings.Contains(string(text), allIDs)
}

// Namespace identifies a namespace of a process, such as pid. It is empty once the process has left it.
func Namespace(pid int, kind string) string {
	name, _ := os.Readlink(dirOf(pid) + "/ns/" + kind)
	return name
}

// NetworkOf returns the inode of the network namespace of a process, or 0. Its first thread has none after pthread_exit.
func NetworkOf(pid int) uint64 {
	var stat syscall.Stat_t
	err := syscall.Stat(dirOf(pid)+"/ns/net", &stat)
	if !errors.Is(err, syscall.ENOENT) {
		return stat.Ino
	}
	threads, _ := os.ReadDir(dirOf(pid) + "/task") // it may have ended
	for _, thread := range threads {
		if syscall.Stat(dirOf(pid)+"/task/"+thread.Name()+"/ns/net", &stat) == nil {
			return stat.Ino
		}
	}
	return 0
}

// CanUnshare reports whether a child can have namespaces, and change its mounts there. It runs no program: only a child that has
// done both finds that its program is missing.
func CanUnshare() bool {
	a := &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWPID | syscall.CLONE_NEWNET, Unshareflags: syscall.CLONE_NEWNS}
	if os.Geteuid() != 0 {
		a.Cloneflags |= syscall.CLONE_NEWUSER
	}
	_, err := syscall.ForkExec("/proc/self/missing", []string{"missing"}, &syscall.ProcAttr{Sys: a})
	return errors.Is(err, syscall.ENOENT)
}
