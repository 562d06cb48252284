package usage

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/internal/linux/cgroup"
	"chaosctl/internal/linux/procs"
)

// tick is the unit of CPU times in proc(5).
const tick = 10 * time.Millisecond

// overload is the number of runnable threads per CPU from which the threads of the kernel are slow, too.
const overload = 4

// snapshot holds the scheduler's counters for this process and its descendants.
type snapshot struct {
	at        time.Duration
	cpus      int           // that this process may use
	idle      time.Duration // of those
	runnable  int64         // threads of the host
	processes map[int]process
	foreign   map[int]bool // all other processes, so that each is read only once
}

type process struct {
	cpu       time.Duration  // with that of its ended threads and children
	threads   map[int]thread // empty if the kernel lacks CONFIG_SCHED_INFO
	throttled int64          // periods of its own cgroup, if it has one
	isLimited bool           // that number has just grown
	isBlocked bool           // a thread waits for the kernel, such as for a sync, while the host is overloaded
}

// thread is a schedstat file. The kernel adds a wait when it ends.
type thread struct {
	ran, waited time.Duration
	slices      int64
}

func takeSnapshot(at time.Duration, previous snapshot) snapshot {
	s := snapshot{at: at, processes: map[int]process{}, foreign: map[int]bool{}}
	s.readCPUs()
	children, reaped := map[int][]int{}, map[int]time.Duration{}
	for _, pid := range procs.All() {
		if s.foreign[pid] = true; !previous.foreign[pid] {
			stat, _ := procs.ReadStat(pid) // it may have ended
			children[stat.Parent], reaped[pid] = append(children[stat.Parent], pid), stat.ChildCPU
		}
	}
	ownGroups := read("/proc/self/cgroup")
	for next := []int{os.Getpid()}; len(next) > 0; next = append(next[1:], children[next[0]]...) {
		pid := next[0]
		p := readProcess(pid, ownGroups)
		p.cpu, p.isLimited = p.cpu+reaped[pid], p.throttled > previous.processes[pid].throttled
		if s.runnable > overload*int64(s.cpus) {
			states, _ := procs.ThreadStates(pid)
			p.isBlocked = slices.Contains(states, 'D')
		}
		s.processes[pid], s.foreign[pid] = p, false
	}
	return s
}

func (s *snapshot) readCPUs() {
	var allowed unix.CPUSet
	err := unix.SchedGetaffinity(0, &allowed)
	for line := range strings.Lines(read("/proc/stat")) {
		name, rest, _ := strings.Cut(line, " ")
		if name == "procs_running" {
			s.runnable = field(strings.Fields(rest), 0)
		} else if cpu, notCPU := strconv.Atoi(strings.TrimPrefix(name, "cpu")); notCPU == nil && (err != nil || allowed.IsSet(cpu)) {
			const idleField, ioWaitField = 3, 4
			times := strings.Fields(rest)
			s.cpus, s.idle = s.cpus+1, s.idle+time.Duration(field(times, idleField)+field(times, ioWaitField))*tick
		}
	}
	s.cpus = max(s.cpus, 1)
}

func readProcess(pid int, ownGroups string) process {
	dir := fmt.Sprintf("/proc/%d", pid)
	var cpu unix.Timespec
	_ = unix.ClockGettime(int32(^pid<<3|2), &cpu) // the clock of clock_getcpuclockid(3); it fails if the process has ended
	p := process{cpu: time.Duration(cpu.Nano()), threads: map[int]thread{}}
	for _, id := range numbersIn(dir + "/task") {
		if stat := strings.Fields(read("%s/task/%d/schedstat", dir, id)); field(stat, 2) > 0 {
			p.threads[id] = thread{time.Duration(field(stat, 0)), time.Duration(field(stat, 1)), field(stat, 2)}
		}
	}
	if read("%s/cgroup", dir) != ownGroups {
		if group, err := cgroup.Of(dir, cgroup.CPU); err == nil {
			p.throttled = group.Throttled()
		}
	}
	return p
}

func numbersIn(dir string) (numbers []int) {
	entries, _ := os.ReadDir(dir) // a process may have ended
	for _, entry := range entries {
		if n, err := strconv.Atoi(entry.Name()); err == nil {
			numbers = append(numbers, n)
		}
	}
	return numbers
}
