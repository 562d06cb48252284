package crashcommand

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/disk/durable"
	"chaosctl/cluster/hook/confine"
	"chaosctl/cluster/hook/filecall"
	"chaosctl/internal/linux/procs"
	"chaosctl/internal/linux/seccomp"
	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/runner/crashplan"
)

// maxCalls bounds the memory for one run.
const maxCalls = 1_000_000

// handlerTime delays the call at a Ctrl-C, as a slow disk could. Go and Node.js handle the signal in another thread meanwhile.
const handlerTime = 10 * time.Millisecond

// limits say how long a run may take.
type limits struct {
	total      time.Duration
	afterFault time.Duration
	afterExit  time.Duration // for the other processes
}

// execution is one run of a command or a check. The hook owns its fields until the run has ended.
type execution struct {
	space  *workspace
	point  Point                     // without a fault for an undisturbed run
	models map[string]*durable.Model // nil unless the disk loses data
	opened map[string]int            // the number of calls before the first open of each path; nil unless the paths are needed
	// ignoresFiles is set if the changes of files are only discarded.
	ignoresFiles bool

	disk     disk
	counts   map[Address]int
	hits     chan int      // gets the thread that has reached the point
	resumed  chan struct{} // lets its call go on after a Ctrl-C
	ended    chan struct{}
	isFrozen atomic.Bool // no change may run, because the processes are being killed
	err      error

	confine.Result
	calls        []Call
	files        fileLog
	created      map[string]bool // the names, also of folders and untracked files
	lastCall     time.Time
	exitedAt     time.Time
	took         time.Duration
	isHit        bool
	hasHung      bool // its first process was killed at a limit
	hasLeftovers bool // others were
}

func newExecution(space *workspace, p Point) *execution {
	x := &execution{
		space: space, point: p, disk: disk{room: math.MaxInt64}, counts: map[Address]int{}, files: fileLog{}, created: map[string]bool{},
		hits: make(chan int, 1), resumed: make(chan struct{}), ended: make(chan struct{}),
	}
	if p.Fault == DiskFull {
		x.disk.room = p.FreeBytes / blockSize
	}
	return x
}

func (x *execution) hasSucceeded() bool { return x.Status.Exited() && x.Status.ExitStatus() == 0 }

// ending says how the first process has ended.
func (x *execution) ending() string {
	switch {
	case x.hasHung:
		return fmt.Sprintf("no end within %v", x.took.Round(time.Second))
	case x.Status.Signaled():
		return unix.SignalName(x.Status.Signal())
	}
	return fmt.Sprint("exit status ", x.Status.ExitStatus())
}

// decide is the confine.Hook.
func (x *execution) decide(a *filecall.Access) (decision seccomp.Decision) {
	if x.opened != nil {
		x.noteOpen(a)
	}
	if x.isFrozen.Load() && a.Name != "" {
		return seccomp.Decision{Hold: x.ended, Errno: unix.EIO}
	}
	if errno := x.space.prepare(a); errno != 0 {
		return seccomp.Decision{Errno: errno}
	}
	if x.ignoresFiles {
		return seccomp.Decision{Skips: a.Kind == filecall.Syncs || a.Kind == filecall.SyncsAll}
	}
	c, isTracked := callOf(a, x.space)
	if createsName(a.Name) {
		x.created[cmp.Or(c.To, c.File)] = true
	}
	if a.Name == filecall.Rename && x.space.splits(a.Targets[0].Path, a.Targets[1].Path) {
		x.files.of(c.To).isSplit = true
	}
	if isTracked && c.Name == filecall.Open {
		x.files.add(a, c, x.isHit)
	} else if isTracked {
		decision = x.inject(a, c)
	}
	if x.isFrozen.Load() && a.Name != "" {
		return seccomp.Decision{Hold: x.ended, Errno: unix.EIO}
	}
	x.follow(a, decision.Errno != 0)
	return decision
}

func (x *execution) noteOpen(a *filecall.Access) {
	path := a.Opened()
	if _, wasOpened := x.opened[path]; wasOpened || path == "" {
		return
	}
	x.opened[path] = len(x.calls)
	if a.Name == filecall.Truncate {
		name, _ := x.space.locate(path)
		x.files.of(name).isEmptiedUnread = true
	}
}

// inject records a call, and applies the fault if its point has come.
func (x *execution) inject(a *filecall.Access, c Call) seccomp.Decision {
	if len(x.calls) == maxCalls {
		x.err = fmt.Errorf("a run makes more than %d calls that change files: give the command less work", maxCalls)
		return seccomp.Decision{}
	}
	if c.isJudged || c.canFail { // a temporary file may be about to replace a judged one
		x.counts[c.address]++
		c.address.Nth = x.counts[c.address]
	}
	decision, err := x.disk.take(a)
	x.err = cmp.Or(x.err, err)
	c.used = x.disk.used
	isAimedAt := x.point.Fault != DiskFull && c.address == x.point.Address
	if isAimedAt && x.point.Fault == diskError && c.canFail {
		decision.Errno = crashplan.Errno(diskError)
	}
	c.Error = unix.ErrnoName(decision.Errno)
	if decision.Result > 0 {
		c.Error = fmt.Sprintf("only %d bytes fit", decision.Result)
	}
	c.IsHit = !x.isHit && (c.Error != "" || isAimedAt && x.point.Fault != diskError)
	x.files.add(a, c, x.isHit)
	x.calls = append(x.calls, c)
	x.lastCall = time.Now()
	decision.Skips = a.Kind == filecall.Syncs || a.Kind == filecall.SyncsAll // only the disk model loses data
	if !c.IsHit {
		return decision
	}
	switch x.point.Fault {
	case ctrlC:
		decision.Hold = x.resumed
	case kill, powerCut:
		x.isFrozen.Store(true)
		if c.Name == filecall.Write { // it will never run
			x.files.of(c.File).writes--
		}
	}
	x.isHit = true
	x.hits <- a.Thread
	return decision
}

// announceHit reports a fault at a request. From then on, the command has only limits.afterFault.
func (x *execution) announceHit() {
	select {
	case x.hits <- 0:
	default:
	}
}

// kill returns once all processes have ended.
func (x *execution) kill() {
	x.isFrozen.Store(true)
	x.announceHit()
	<-x.ended
}

// run returns once all processes have ended.
func (x *execution) run(ctx context.Context, command confine.Command, l limits) error {
	began := time.Now()
	job, err := x.space.supervisor.Start(command, x.decide)
	if err != nil {
		return err
	}
	x.await(ctx, job, l)
	x.took = time.Since(began)
	x.isFrozen.Store(true)
	x.Result, err = job.Finish()
	close(x.ended)
	if err != nil {
		return err
	}
	if !wait.IsClosed(x.resumed) {
		close(x.resumed)
	}
	x.Output = each.Map(x.Output, x.space.forReport)
	x.Error = x.space.forReport(x.Error)
	for i, v := range x.Violations {
		x.Violations[i].Path = x.space.restore(v.Path)
	}
	return cmp.Or(ctx.Err(), x.err, x.space.finish(x.Violations))
}

// await returns when the job has ended, or must be killed.
func (x *execution) await(ctx context.Context, job *confine.Job, l limits) {
	deadline := time.After(l.total)
	for exited := job.Exited; ; {
		select {
		case <-ctx.Done():
			return
		case <-job.Ended:
			return
		case <-deadline:
			x.hasLeftovers = exited == nil
			x.hasHung = exited != nil
			return
		case <-exited:
			exited = nil
			x.exitedAt = time.Now()
			deadline = time.After(l.afterExit)
		case thread := <-x.hits:
			if x.isFrozen.Load() {
				return
			}
			if exited != nil {
				deadline = time.After(l.afterFault)
			}
			if x.point.Fault == ctrlC {
				x.interrupt(ctx, job.Group, thread)
			}
		}
	}
}

// interrupt signals the process group, as a terminal does. The held call of a process that dies must not overtake the signal.
func (x *execution) interrupt(ctx context.Context, group, thread int) {
	own, _ := unix.Getpgid(thread) // it may have ended
	dies := own == group && !survivesInterrupt(thread)
	_ = unix.Kill(-group, unix.SIGINT) // the group may be empty
	if !dies && wait.Sleep(ctx, handlerTime) {
		close(x.resumed)
	}
}

// survivesInterrupt reports whether a thread blocks, ignores or handles SIGINT.
func survivesInterrupt(thread int) bool {
	status, _ := procs.ReadFile(fmt.Sprintf("/proc/%d/status", thread)) // it may have ended
	for line := range strings.Lines(status) {
		switch name, value, _ := strings.Cut(strings.TrimSpace(line), ":\t"); name {
		case "SigBlk", "SigIgn", "SigCgt":
			if set, _ := strconv.ParseUint(value, 16, 64); set&(1<<(unix.SIGINT-1)) != 0 {
				return true
			}
		}
	}
	return false
}
