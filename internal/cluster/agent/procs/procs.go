// Package procs finds, inspects and signals the processes of this host.
package procs

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"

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
	Parent     int
	Args       []string
	States     []byte // the letter (proc(5)) of each living thread
	RSSBytes   uint64
	CPUSeconds float64
	OpenFiles  int
}

// ticksPerSecond is USER_HZ.
const ticksPerSecond = 100

type stat struct {
	ID
	state             byte
	parent, threads   int
	cpuTicks, rssPage uint64
}

// readStat reads the stat file of a process or thread. Its second field is the program's name, which may contain anything.
func readStat(dir string) (s stat, ok bool) {
	content, err := os.ReadFile(dir + "/stat")
	text := string(content)
	fields := strings.Fields(text[strings.LastIndexByte(text, ')')+1:]) // from the third field on
	if err != nil || len(fields) < 22 {
		return s, false
	}
	number := func(field int) uint64 {
		n, _ := strconv.ParseUint(fields[field-3], 10, 64)
		return n
	}
	s.PID, _ = strconv.Atoi(text[:strings.IndexByte(text, ' ')])
	s.state, s.parent, s.threads = fields[0][0], int(number(4)), int(number(20))
	s.cpuTicks, s.Started, s.rssPage = number(14)+number(15), number(22), number(24)
	return s, true
}

func (s stat) hasEnded() bool { return strings.IndexByte("ZXx", s.state) >= 0 }

func dirOf(pid int) string { return "/proc/" + strconv.Itoa(pid) }

// living returns a process that still has a thread.
func living(pid int) (stat, bool) {
	s, ok := readStat(dirOf(pid))
	return s, ok && (!s.hasEnded() || s.threads > 1)
}

// Identify returns false if the process has ended.
func Identify(pid int) (ID, bool) {
	s, ok := living(pid)
	return s.ID, ok
}

// All returns the pids of this host.
func All() []int {
	dir, err := os.Open("/proc")
	if err != nil {
		return nil
	}
	defer dir.Close()
	names, _ := dir.Readdirnames(-1)
	var pids []int
	for _, name := range names {
		if pid, err := strconv.Atoi(name); err == nil {
			pids = append(pids, pid)
		}
	}
	return pids
}

// Trees returns the living ones of some processes, followed by their descendants.
func Trees(roots []int) []ID {
	all, children := map[int]ID{}, map[int][]int{}
	for _, pid := range All() {
		if s, ok := living(pid); ok {
			all[pid], children[s.parent] = s.ID, append(children[s.parent], pid)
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
		threads, _ := os.ReadDir(dir + "/task")
		p := Process{
			ID: id, Parent: s.parent, Args: strings.Split(strings.TrimRight(string(args), "\x00"), "\x00"), OpenFiles: len(files),
			RSSBytes: s.rssPage * uint64(os.Getpagesize()), CPUSeconds: float64(s.cpuTicks) / ticksPerSecond,
		}
		for _, thread := range threads {
			if s, ok := readStat(dir + "/task/" + thread.Name()); ok && !s.hasEnded() {
				p.States = append(p.States, s.state)
			}
		}
		found = append(found, p)
	}
	return found
}

// Signal returns os.ErrProcessDone if the process has ended.
func (id ID) Signal(sig syscall.Signal) error {
	pidfd, err := unix.PidfdOpen(id.PID, 0)
	if err == nil {
		defer unix.Close(pidfd) //nolint:errcheck // nothing is written
		if now, ok := Identify(id.PID); !ok || now != id {
			return os.ErrProcessDone
		}
		err = unix.PidfdSendSignal(pidfd, sig, nil, 0)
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
	for s, ok := readStat(dirOf(pid)); ok; s, ok = readStat(dirOf(s.parent)) {
		pids = append(pids, s.PID)
	}
	return pids
}
