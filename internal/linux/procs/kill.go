package procs

import (
	"fmt"
	"os"
	"slices"
	"syscall"
	"time"
)

// stopTimeout bounds the wait until SIGSTOP has taken effect.
const stopTimeout = time.Second

func isRunnable(pid int) bool {
	states, _ := ThreadStates(pid)
	return slices.Contains(states, 'R')
}

// KillTrees sends SIGKILL to some processes and their descendants, and returns those that lived. It stops all of them first, because
// a child that is forked meanwhile could not be found once its parent has ended.
func KillTrees(roots ...int) map[ID]bool {
	found := map[ID]bool{}
	var stopping []int
	for deadline, mayGrow := time.Now().Add(stopTimeout), len(roots) > 0; mayGrow; {
		mayGrow = time.Now().Before(deadline) && slices.ContainsFunc(stopping, isRunnable) // it may be within a fork
		for _, id := range Trees(roots) {
			if found[id] || id.PID == os.Getpid() {
				continue
			}
			if found[id] = true; id.Signal(syscall.SIGSTOP) == nil {
				stopping, mayGrow = append(stopping, id.PID), true
			}
		}
	}
	for id := range found {
		_ = id.Signal(syscall.SIGKILL) // it may have ended
	}
	return found
}

// KillAll kills the other processes that match, with their descendants, until none is left. It returns their number.
func KillAll(timeout time.Duration, matches func(pid int) bool) (int, error) {
	killed, self := map[ID]bool{}, os.Getpid()
	for deadline := time.Now().Add(timeout); ; <-time.After(time.Millisecond) {
		isLate := time.Now().After(deadline)
		roots, err := Matching(func(pid int) bool { return pid != self && matches(pid) })
		for id := range killed { // a descendant may end after its parent
			if id.Lives() {
				roots = append(roots, id.PID)
			}
		}
		left := KillTrees(roots...)
		if len(left) == 0 {
			return len(killed), err
		}
		for id := range left {
			if isLate {
				return len(killed), fmt.Errorf("process %d does not end after SIGKILL", id.PID)
			}
			killed[id] = true
		}
	}
}
