package procs

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// Stat holds some fields of the stat file (proc(5)) of a process or thread.
type Stat struct {
	ID
	Parent   int
	Exit     syscall.WaitStatus // of a zombie
	ChildCPU time.Duration      // used by the children that it has waited for

	state          byte
	group, threads int
	cpuTicks       uint64
}

// HasEnded reports whether the thread, or the first thread of the process, is a zombie.
func (s Stat) HasEnded() bool { return strings.IndexByte("ZXx", s.state) >= 0 }

// ReadStat reads the stat file of a process.
func ReadStat(pid int) (Stat, error) { return readStat(dirOf(pid)) }

// OwnStat is ReadStat for this process. Its pids are those of /proc, which may belong to another pid namespace.
func OwnStat() (Stat, error) { return readStat("/proc/self") }

func dirOf(pid int) string { return "/proc/" + strconv.Itoa(pid) }

func readStat(dir string) (s Stat, _ error) {
	text, err := ReadFile(dir + "/stat")
	if err != nil {
		return s, err
	}
	fields := strings.Fields(text[strings.LastIndexByte(text, ')')+1:]) // after the second one, a name that may contain anything
	if len(fields) < 50 {
		return s, fmt.Errorf("read %s/stat: unexpected content %q", dir, text)
	}
	number := func(field int) uint64 {
		n, _ := strconv.ParseUint(fields[field-3], 10, 64)
		return n
	}
	s.PID, _ = strconv.Atoi(text[:strings.IndexByte(text, ' ')])
	s.state, s.Parent, s.group, s.threads = fields[0][0], int(number(4)), int(number(5)), int(number(20))
	s.cpuTicks, s.Started = number(14)+number(15), number(22)
	s.ChildCPU = time.Duration(number(16)+number(17)) * time.Second / ticksPerSecond
	s.Exit = syscall.WaitStatus(number(52))
	return s, nil
}

// living returns a process that still has a thread.
func living(pid int) (Stat, bool) {
	s, err := ReadStat(pid)
	return s, err == nil && (!s.HasEnded() || s.threads > 1)
}

// ThreadStates returns the state letter (proc(5)) of each living thread of a process, which may have ended. A thread that
// SendSignal has stopped while it waits in vfork has the state T.
func ThreadStates(pid int) ([]byte, error) {
	tasks := dirOf(pid) + "/task/"
	threads, err := os.ReadDir(tasks)
	if err != nil && !hasVanished(err) {
		return nil, fmt.Errorf("list the threads of process %d: %w", pid, err)
	}
	var states []byte
	for _, thread := range threads {
		dir := tasks + thread.Name()
		stat, err := readStat(dir)
		if err != nil && !hasVanished(err) {
			return nil, err
		}
		if stat.state == 'D' && waitsInVfork(dir) && hasPendingStop(dir) {
			stat.state = 'T'
		}
		if err == nil && !stat.HasEnded() {
			states = append(states, stat.state)
		}
	}
	return states, nil
}

func hasVanished(err error) bool {
	return errors.Is(err, os.ErrNotExist) || errors.Is(err, unix.ESRCH)
}
