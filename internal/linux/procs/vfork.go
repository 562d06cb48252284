package procs

import (
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// waitsInVfork reports whether the thread with a folder in /proc waits for its child to start a program.
//
// vfork and posix_spawn suspend the calling thread in state D until then. If SIGSTOP reaches the child first, the wait lasts until
// SIGCONT, and the thread never gets to handle its own SIGSTOP.
func waitsInVfork(thread string) bool {
	symbol, _ := ReadFile(thread + "/wchan")   // the thread may have ended
	function, _, _ := strings.Cut(symbol, ".") // compilers add suffixes
	return slices.Contains([]string{"wait_for_vfork_done", "kernel_clone", "_do_fork"}, function)
}

func hasThreadInVfork(pid int) bool {
	tasks := dirOf(pid) + "/task/"
	threads, _ := os.ReadDir(tasks) // the process may have ended
	return slices.ContainsFunc(threads, func(thread os.DirEntry) bool { return waitsInVfork(tasks + thread.Name()) })
}

// hasPendingStop reports whether a thread has a SIGSTOP of its own, so that it stops before it runs any more of its program.
func hasPendingStop(thread string) bool {
	pending, err := strconv.ParseUint(statusField(thread, "SigPnd"), 16, 64)
	return err == nil && pending&(1<<(syscall.SIGSTOP-1)) != 0
}
