package cgroup

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// OOMWatch reports whether the OOM killer has hit some processes. Their exit status only shows SIGKILL, and the kernel's log needs
// privileges. But the kernel counts each kill for the host and for the victim's group, and every user may read these counters.
// A kill of another process in the same group cannot be told apart.
type OOMWatch struct {
	proc   string
	host   oomCounter
	groups []oomCounter // empty while the groups of the processes are unknown
}

// WatchOOM begins to watch the whole host, given the folder of the proc file system.
func WatchOOM(proc string) *OOMWatch {
	host, _ := readOOMCounter(filepath.Join(proc, "vmstat")) // without it, no kill is ever seen
	return &OOMWatch{proc: proc, host: host}
}

// Narrow ignores kills outside the groups of these processes from now on. The processes must be alive, because version 1 hides the
// group of a zombie. Narrow does nothing if one of the groups has no counter.
func (w *OOMWatch) Narrow(pids []int) {
	var groups []oomCounter
	seen := map[string]bool{}
	for _, pid := range pids {
		process := filepath.Join(w.proc, strconv.Itoa(pid))
		memberships, err := os.ReadFile(process + "/cgroup")
		if err != nil || seen[string(memberships)] {
			continue
		}
		seen[string(memberships)] = true
		group, err := locate(process, filepath.Join(w.proc, "self"), Memory)
		if err != nil {
			return
		}
		counter, ok := group.oomCounter()
		if !ok {
			return
		}
		groups = append(groups, counter)
	}
	w.groups = groups
}

// HasKilled reports whether the OOM killer has ended a process in the watched groups. If a group is gone, the host's counter decides.
func (w *OOMWatch) HasKilled() bool {
	if now, _ := readOOMCounter(w.host.file); now.kills <= w.host.kills {
		return false
	}
	for _, before := range w.groups {
		if now, ok := readOOMCounter(before.file); !ok || now.kills > before.kills {
			return true
		}
	}
	return len(w.groups) == 0
}

// oomCounter is the value of oom_kill that a file had when it was read.
type oomCounter struct {
	file  string
	kills int
}

func readOOMCounter(file string) (_ oomCounter, ok bool) {
	text, _ := os.ReadFile(file) // a missing file has no counter
	_, after, _ := strings.Cut(string(text), "\noom_kill ")
	number, _, _ := strings.Cut(after, "\n")
	kills, err := strconv.Atoi(number)
	return oomCounter{file, kills}, err == nil
}

// oomCounter reads the counter of the group alone, without the groups below it. In version 2, a group without the memory controller
// is counted in the nearest one above that has it.
func (g Group) oomCounter() (_ oomCounter, ok bool) {
	for dir := g.Dir; ; dir = filepath.Dir(dir) {
		counter, ok := readOOMCounter(filepath.Join(dir, g.pick("memory.oom_control", "memory.events.local")))
		if ok || dir == g.mount {
			return counter, ok
		}
	}
}

// LimitWatch holds the MemoryEvents that a group had at some time. The zero value watches nothing.
type LimitWatch struct {
	Group       Group
	Hits, Kills int64
}

// WatchLimit begins to watch the memory limit of the group.
func (g Group) WatchLimit() LimitWatch {
	w := LimitWatch{Group: g}
	if g.Dir != "" {
		w.Hits, w.Kills = g.MemoryEvents()
	}
	return w
}

// HasKilled reports whether the group has since reached its own limit, and lost a process.
func (w LimitWatch) HasKilled() bool {
	now := w.Group.WatchLimit()
	return now.Hits > w.Hits && now.Kills > w.Kills
}
