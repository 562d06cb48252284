package procs

import (
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// minReapInterval limits the cost of a workload that runs a command for each operation.
	minReapInterval = 5 * time.Millisecond
	// zombieInterval is the time between two calls while a zombie stays. No signal announces that its pidfd was closed.
	zombieInterval = 100 * time.Millisecond
)

// OnZombies calls a function whenever a child of this process has ended and nothing has reaped it yet. No call runs after stop.
func OnZombies(reap func()) (stop func()) {
	childEnded := make(chan os.Signal, 1)
	signal.Notify(childEnded, unix.SIGCHLD)
	stopped := make(chan struct{})
	var running sync.WaitGroup
	running.Go(func() {
		for due := time.After(0); ; {
			select {
			case <-stopped:
				return
			case <-due:
			}
			due = time.After(minReapInterval)
			var retry <-chan time.Time
			if hasZombie(unix.P_ALL, 0) {
				reap()
				retry = time.After(zombieInterval)
			}
			select {
			case <-stopped:
				return
			case <-childEnded:
			case <-retry:
			}
		}
	})
	return sync.OnceFunc(func() {
		signal.Stop(childEnded)
		close(stopped)
		running.Wait()
	})
}

// hasZombie reports whether waitid(2) could reap a child. It cannot while a tracer still has to see the status.
func hasZombie(idType, id int) bool {
	var info unix.Siginfo
	err := unix.Waitid(idType, id, &info, unix.WEXITED|unix.WNOHANG|unix.WNOWAIT, nil)
	return err == nil && info.Signo != 0
}

// ReapOrphans reaps the processes that this one inherits as PID 1 or as a subreaper, like the init of a machine.
//
// An open pidfd reserves the status of a process for its holder. Package os has one for each child, from the fork until Wait.
// PID 1 of a container is reserved too, because it can end before its node has opened a pidfd.
func ReapOrphans() (stop func()) {
	if !usesPidfds() {
		return func() {}
	}
	return OnZombies(reapUnreserved)
}

// usesPidfds reports whether package os opens pidfds. A system call filter can prevent that.
func usesPidfds() bool {
	self, err := os.FindProcess(os.Getpid())
	if err != nil {
		return false
	}
	defer self.Release() //nolint:errcheck // it cannot fail on Linux
	return self.WithHandle(func(uintptr) {}) == nil
}

func reapUnreserved() {
	zombies := slices.DeleteFunc(possibleOrphans(), func(pid int) bool { return !hasZombie(unix.P_PID, pid) || isNamespaceInit(pid) })
	if len(zombies) == 0 {
		return
	}
	reserved, err := pidfdTargets()
	if err != nil { // too many open files, for example; OnZombies calls again
		return
	}
	for _, pid := range zombies {
		if !reserved[strconv.Itoa(pid)] {
			_, _ = unix.Wait4(pid, nil, unix.WNOHANG, nil) // the holder of a pidfd may have reaped it meanwhile
		}
	}
}

// possibleOrphans returns the children of the main thread, which inherits all orphans.
func possibleOrphans() (pids []int) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/self/task/%d/children", os.Getpid()))
	if err != nil { // the kernel lacks CONFIG_PROC_CHILDREN
		return All()
	}
	for field := range strings.FieldsSeq(string(text)) {
		if pid, err := strconv.Atoi(field); err == nil {
			pids = append(pids, pid)
		}
	}
	return pids
}

// isNamespaceInit reports whether a process is PID 1 of its own namespace, or might be.
func isNamespaceInit(pid int) bool {
	ids, err := readValue(dirOf(pid)+"/status", "NSpid")
	return err != nil || strings.HasSuffix(ids, "\t1")
}

// pidfdTargets returns the pids for which this process has a pidfd.
func pidfdTargets() (map[string]bool, error) {
	const dir = "/proc/self/fdinfo/"
	descriptors, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	pids := map[string]bool{}
	for _, descriptor := range descriptors {
		pid, err := readValue(dir+descriptor.Name(), "Pid")
		if err != nil && !hasVanished(err) {
			return nil, err
		}
		pids[pid] = true
	}
	return pids, nil
}

// readValue returns the value of a line "KEY:\tVALUE" after the first one, or "" if the file has none.
func readValue(path, key string) (string, error) {
	text, err := ReadFile(path)
	_, rest, _ := strings.Cut(text, "\n"+key+":\t")
	value, _, _ := strings.Cut(rest, "\n")
	return value, err
}
