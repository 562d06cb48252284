package resource

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/lab"
	"chaosctl/metrics/history"
)

// limiter changes the soft limits for open files of all processes of a node. A lower hard limit could not be raised again.
type limiter struct {
	process lab.Process
	fixed   uint64 // the limit, or 0 if it depends on the use
	known   map[int]*limitedProcess

	inherited uint64 // the limit that a process would have which was started during the fault
	lowest    uint64 // that was set
	exhausted int64  // how often a process was seen without a free descriptor
}

type limitedProcess struct {
	before unix.Rlimit
	set    uint64 // the last soft limit; 0 before the first
	base   uint64 // the lowest limit so far that left it no descriptor
}

// almostAsBefore is a limit that no process notices.
func (*limiter) almostAsBefore(p *limitedProcess) uint64 { return max(p.before.Cur, 1) - 1 }

// leaving returns a limit that leaves some descriptors to a process at its lowest use.
func (l *limiter) leaving(free uint64) func(*limitedProcess) uint64 {
	return func(p *limitedProcess) uint64 {
		if l.fixed > 0 {
			return l.fixed
		}
		return p.base + free
	}
}

// apply lowers the limit of every process.
func (l *limiter) apply(limit func(*limitedProcess) uint64) error {
	isFirst := len(l.known) == 0
	return l.each(func(pid int) error {
		p, err := l.find(pid, isFirst)
		if err != nil {
			return err
		}
		firstFree, open, err := descriptors(pid)
		if err != nil {
			return err
		}
		// poll(2) refuses more descriptors than the limit, which it never does at a real one. The standard streams are not polled.
		p.base = min(p.base, max(firstFree, open-min(open, 3), 3))
		soft := min(limit(p), p.before.Cur)
		if soft != p.set {
			if err := prlimit(pid, &unix.Rlimit{Cur: soft, Max: p.before.Max}, nil); err != nil {
				return err
			}
		}
		if p.set, l.lowest = soft, min(soft, cmp.Or(l.lowest, soft)); firstFree >= soft {
			l.exhausted++
		}
		return nil
	})
}

// find returns what is known about a process. One that appears during the fault has inherited a lowered limit.
func (l *limiter) find(pid int, isUnchanged bool) (*limitedProcess, error) {
	if p := l.known[pid]; p != nil {
		return p, nil
	}
	p := &limitedProcess{base: unix.RLIM_INFINITY - maxFree}
	if err := prlimit(pid, nil, &p.before); err != nil {
		return nil, err
	}
	if isUnchanged {
		l.inherited = max(l.inherited, p.before.Cur)
	} else {
		p.before.Cur = min(max(p.before.Cur, l.inherited), p.before.Max)
	}
	l.known[pid] = p
	return p, nil
}

// restore gives every process its limit back. It goes on until it finds no further one, because they may fork meanwhile.
func (l *limiter) restore(ctx context.Context) error {
	restored := map[int]bool{}
	for count := -1; count != len(restored) && len(l.known) > 0; {
		count = len(restored)
		err := l.each(func(pid int) error {
			var now unix.Rlimit
			p, err := l.find(pid, false)
			if err == nil {
				err = prlimit(pid, nil, &now)
			}
			if err != nil || now.Cur >= min(p.before.Cur, now.Max) {
				return err
			}
			restored[pid] = true
			return prlimit(pid, &unix.Rlimit{Cur: min(p.before.Cur, now.Max), Max: now.Max}, nil)
		})
		if err := errors.Join(err, context.Cause(ctx)); err != nil {
			return err
		}
	}
	return nil
}

// each calls a function for every process. Processes that end meanwhile are no error.
func (l *limiter) each(do func(pid int) error) error {
	pids, err := l.process.PIDs()
	errs := []error{err}
	for _, pid := range pids {
		errs = append(errs, do(pid))
	}
	return errors.Join(slices.DeleteFunc(errs, func(err error) bool {
		return errors.Is(err, os.ErrProcessDone) || errors.Is(err, unix.ESRCH) || errors.Is(err, fs.ErrNotExist)
	})...)
}

func (l *limiter) describe(w *history.FaultWindow) {
	w.Effective, w.Reason = l.exhausted > 0, "no process of the node ever used all its descriptors: choose a lower limit"
	w.Facts["processes"], w.Facts["limit"], w.Facts["seen_exhausted"] = int64(len(l.known)), int64(l.lowest), l.exhausted
}

// descriptors returns the number that the next descriptor of a process gets, and how many it has.
func descriptors(pid int) (firstFree, open uint64, err error) {
	entries, err := os.ReadDir(fmt.Sprintf("/proc/%d/fd", pid))
	used := map[string]bool{}
	for _, e := range entries {
		used[e.Name()] = true
	}
	for used[strconv.FormatUint(firstFree, 10)] {
		firstFree++
	}
	return firstFree, uint64(len(entries)), err
}

// prlimit reads or changes the limit for open files. For the process of another user, the kernel wants CAP_SYS_RESOURCE, which root
// lacks in most containers, or the same real user and group. So one thread takes those for the call.
func prlimit(pid int, limit, old *unix.Rlimit) error {
	err := unix.Prlimit(pid, unix.RLIMIT_NOFILE, limit, old)
	if !errors.Is(err, unix.EPERM) || os.Geteuid() != 0 {
		return err
	}
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return err
	}
	var uid, gid int
	_, ids, _ := strings.Cut(string(status), "\nUid:")
	if _, err := fmt.Sscanf(ids, "%d %d %d %d\nGid: %d", &uid, new(int), new(int), new(int), &gid); err != nil {
		return fmt.Errorf("read the user of process %d: %w", pid, err)
	}
	runtime.LockOSThread()
	ownUID, ownGID := os.Getuid(), os.Getgid()
	if err = setRealIDs(uid, gid); err == nil {
		err = unix.Prlimit(pid, unix.RLIMIT_NOFILE, limit, old)
	}
	if restoreErr := setRealIDs(ownUID, ownGID); restoreErr != nil {
		return restoreErr // the thread ends with its goroutine
	}
	runtime.UnlockOSThread()
	return err
}

// setRealIDs changes only the calling thread, unlike the functions of package unix.
func setRealIDs(uid, gid int) error {
	const unchanged = ^uintptr(0)
	for call, id := range map[uintptr]int{unix.SYS_SETRESUID: uid, unix.SYS_SETRESGID: gid} {
		if _, _, errno := unix.RawSyscall(call, uintptr(id), unchanged, unchanged); errno != 0 {
			return errno
		}
	}
	return nil
}
