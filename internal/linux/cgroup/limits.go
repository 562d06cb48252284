package cgroup

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// Unlimited is the limit of a group without one.
const Unlimited = math.MaxInt64

// CPUPeriod is the time for which a quota holds. It is the default of the kernel, Docker and Kubernetes.
const CPUPeriod = 100 * time.Millisecond

// pick returns the name of a file or counter in the version of the group.
func (g Group) pick(v1, v2 string) string {
	if g.IsV2 {
		return v2
	}
	return v1
}

// Limit returns the CPU quota in microseconds, or the memory limit in bytes. A group that is gone has none.
func (g Group) Limit(c Controller) int64 {
	file := g.pick("memory.limit_in_bytes", "memory.max")
	if c == CPU {
		file = g.pick("cpu.cfs_quota_us", "cpu.max")
	}
	text, _ := g.read(file)
	first, _, _ := strings.Cut(text, " ")
	limit, err := strconv.ParseInt(first, 10, 64)
	if err != nil || limit < 0 || limit > Unlimited-int64(os.Getpagesize()) { // version 1 rounds down to pages
		return Unlimited
	}
	return limit
}

// counter returns a value from a file with lines of names and values, or 0.
func (g Group) counter(file, name string) int64 {
	text, _ := g.read(file)
	for line := range strings.Lines(text) {
		if value, ok := strings.CutPrefix(line, name+" "); ok {
			n, _ := strconv.ParseInt(strings.TrimSpace(value), 10, 64)
			return n
		}
	}
	return 0
}

// LimitCPU lets the processes of the group together run for a time in each CPUPeriod.
func (o *Owned) LimitCPU(quota time.Duration) error {
	return o.write(o.pick("cpu.cfs_quota_us", "cpu.max"), strconv.FormatInt(quota.Microseconds(), 10))
}

// LimitPIDs limits the number of processes and threads.
func (o *Owned) LimitPIDs(count int64) error {
	return o.write("pids.max", strconv.FormatInt(count, 10))
}

// Lift removes the limit of a controller.
func (o *Owned) Lift(c Controller) error {
	if c == CPU {
		return o.write(o.pick("cpu.cfs_quota_us", "cpu.max"), o.pick("-1", "max"))
	}
	return o.write(o.pick("memory.limit_in_bytes", "memory.max"), o.pick("-1", "max"))
}

// Throttled returns in how many periods the group has used up its quota.
func (g Group) Throttled() int64 { return g.counter("cpu.stat", "nr_throttled") }

// MemoryUse returns the bytes that the group is charged for, with its page cache.
func (g Group) MemoryUse() (int64, error) {
	text, err := g.read(g.pick("memory.usage_in_bytes", "memory.current"))
	if err != nil {
		return 0, err
	}
	return strconv.ParseInt(text, 10, 64)
}

// LimitMemory sets a limit that swap does not extend, and returns it. Below what the kernel can reclaim, version 2 kills a process.
// Version 1 refuses that: the group then gets the lowest limit that it accepts, at which its next allocation kills a process.
func (o *Owned) LimitMemory(bytes int64) (int64, error) {
	if err := o.write(o.pick("memory.swappiness", "memory.swap.max"), "0"); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return 0, err
	}
	const attempts = 64
	for attempt, limit := int64(0), bytes; ; attempt++ {
		err := o.write(o.pick("memory.limit_in_bytes", "memory.max"), strconv.FormatInt(limit, 10))
		if !errors.Is(err, unix.EBUSY) || attempt == attempts {
			return limit, err
		}
		use, err := o.MemoryUse()
		if err != nil {
			return 0, fmt.Errorf("read the memory of the cgroup: %w", err)
		}
		limit = max(bytes, use+attempt*attempt*int64(os.Getpagesize())) // it may be growing
	}
}

// MemoryEvents returns how often the group has reached its limit, and how many of its processes the kernel has killed for lack of
// memory, in the group or on the host.
func (g Group) MemoryEvents() (hits, kills int64) {
	if g.IsV2 {
		return g.counter("memory.events", "max") + g.counter("memory.events", "oom"), g.counter("memory.events", "oom_kill")
	}
	text, _ := g.read("memory.failcnt")
	hits, _ = strconv.ParseInt(text, 10, 64)
	_ = filepath.WalkDir(g.Dir, func(dir string, entry fs.DirEntry, err error) error { // version 1 counts a kill only in the victim's group
		if err == nil && entry.IsDir() {
			kills += Group{Dir: dir}.counter("memory.oom_control", "oom_kill")
		}
		return nil
	})
	return hits, kills
}
