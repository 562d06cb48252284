// Package procs finds, inspects and kills the processes of this host.
package procs

import (
	"errors"
	"fmt"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"chaosctl/internal/stdlib/each"

	"golang.org/x/sys/unix"
)

// ID identifies a process until the host restarts, even if its pid is used again.
type ID struct {
	PID     int    `json:"pid"`
	Started uint64 `json:"started"` // in clock ticks after boot
}

// Process is the state of a living process.
type Process struct {
	ID
	Args       []string
	States     []byte // the letter (proc(5)) of each living thread
	CPUSeconds float64
	OpenFiles  int
}

// ticksPerSecond is USER_HZ.
const ticksPerSecond = 100

// Identify returns false if the process has ended.
func Identify(pid int) (ID, bool) {
	s, ok := living(pid)
	return s.ID, ok
}

// Lives reports whether the process has not ended.
func (id ID) Lives() bool {
	now, ok := Identify(id.PID)
	return ok && now == id
}

// SinceBoot returns when the process started, rounded down to a clock tick.
func (id ID) SinceBoot() time.Duration {
	return time.Duration(min(id.Started, math.MaxInt64)) * (time.Second / ticksPerSecond)
}

// PIDsOf returns the pids of some processes.
func PIDsOf(ids []ID) []int { return each.Map(ids, func(id ID) int { return id.PID }) }

// Matching returns the pids of this host that a function accepts.
func Matching(accepts func(pid int) bool) (pids []int, _ error) {
	dir, err := os.Open("/proc")
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	names, err := dir.Readdirnames(-1)
	for _, name := range names {
		if pid, err := strconv.Atoi(name); err == nil && accepts(pid) {
			pids = append(pids, pid)
		}
	}
	return pids, err
}

// All returns the pids of this host, as far as they can be read.
func All() []int {
	pids, _ := Matching(func(int) bool { return true })
	return pids
}

// Trees returns the living ones of some processes, followed by their descendants.
func Trees(roots []int) []ID {
	all, children := map[int]ID{}, map[int][]int{}
	for _, pid := range All() {
		if s, ok := living(pid); ok {
			all[pid], children[s.Parent] = s.ID, append(children[s.Parent], pid)
		}
	}
	var found []ID
	for next := slices.Clone(roots); len(next) > 0; next = next[1:] {
		if id, ok := all[next[0]]; ok {
			found, next = append(found, id), append(next, children[id.PID]...)
			delete(all, id.PID)
		}
	}
	return found
}

// Inspect leaves out the processes that have ended.
func Inspect(ids []ID) []Process {
	var found []Process
	for _, id := range ids {
		s, ok := living(id.PID)
		if !ok || s.ID != id {
			continue
		}
		dir := dirOf(id.PID)
		args, _ := os.ReadFile(dir + "/cmdline")
		files, _ := os.ReadDir(dir + "/fd")
		p := Process{
			ID: id, Args: strings.Split(strings.TrimRight(string(args), "\x00"), "\x00"), OpenFiles: len(files),
			CPUSeconds: float64(s.cpuTicks) / ticksPerSecond,
		}
		p.States, _ = ThreadStates(id.PID)
		found = append(found, p)
	}
	return found
}

// Signal returns os.ErrProcessDone if the process has ended.
func (id ID) Signal(sig syscall.Signal) error {
	pidfd, err := unix.PidfdOpen(id.PID, 0)
	if err == nil {
		defer unix.Close(pidfd) //nolint:errcheck // nothing is written
		if !id.Lives() {
			return os.ErrProcessDone
		}
		err = SendSignal(id.PID, pidfd, sig)
	}
	if errors.Is(err, unix.ESRCH) {
		return os.ErrProcessDone
	}
	if err != nil {
		return fmt.Errorf("send %s to process %d: %w", unix.SignalName(sig), id.PID, err)
	}
	return nil
}

// Lineage returns a process and its ancestors.
func Lineage(pid int) []int {
	var pids []int
	for s, err := ReadStat(pid); err == nil; s, err = ReadStat(s.Parent) {
		pids = append(pids, s.PID)
	}
	return pids
}

// InTree reports whether a process lives, and it or one of its ancestors is root or in the process group of root.
func InTree(root, pid int) bool {
	s, ok := living(pid)
	for ok && s.PID != root && s.group != root {
		s, ok = living(s.Parent)
	}
	return ok
}

// HasThread reports whether a thread belongs to a process.
func HasThread(pid, thread int) bool {
	_, err := os.Stat(dirOf(pid) + "/task/" + strconv.Itoa(thread))
	return err == nil
}

// IsFirstThread reports whether a thread has the id of its process.
func IsFirstThread(thread int) bool {
	return statusField(dirOf(thread), "Tgid") == strconv.Itoa(thread)
}

// HasVariable reports whether a process was started with an entry NAME=VALUE in its environment.
func HasVariable(pid int, entry string) bool {
	text, _ := os.ReadFile(dirOf(pid) + "/environ") // it may have ended, or belong to another user
	return slices.Contains(strings.Split(string(text), "\x00"), entry)
}
