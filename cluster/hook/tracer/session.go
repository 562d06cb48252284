// Package tracer holds a thread of a running program at the entry of a function, or at the end of a call that waits for a filter. For a
// program without a filter, it also stops at every system call to find those on files. It uses ptrace(2) from a process of its own,
// because the parent of a node would mistake the stops of a tracee for its end.
package tracer

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"iter"
	"os"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/cluster"
	"chaosctl/cluster/hook/filecall"
	"chaosctl/internal/linux/procs"
)

const tracerProgram = "trace-node"

// Programs returns the programs that Start and StartHolder run.
func Programs() []cluster.Program {
	return []cluster.Program{{Name: tracerProgram, Main: serve}, {Name: holderProgram, Main: holdThreads}}
}

// Executable identifies the file of a program.
type Executable struct {
	Device, Inode uint64
	Modified      int64
}

// ExecutableOf returns the file that a process runs.
func ExecutableOf(pid int) (Executable, error) {
	var stat syscall.Stat_t
	err := syscall.Stat(procPath(pid, "exe"), &stat)
	var system unix.Statfs_t
	if unix.Statfs(procPath(pid, "exe"), &system) == nil && system.Type == unix.OVERLAYFS_SUPER_MAGIC {
		stat.Dev = 0 // each container of an image has another one
	}
	return Executable{stat.Dev, stat.Ino, stat.Mtim.Nano()}, os.NewSyscallError("stat", err)
}

func procPath(pid int, name string) string { return fmt.Sprintf("/proc/%d/%s", pid, name) }

// Task says which processes to trace. Their new threads and children are traced, too.
type Task struct {
	Processes  []procs.ID
	Executable Executable // to which addresses refer
	filecall.Query
	Hold  []uint64 // functions whose entry is a hit, by their addresses as linked
	Watch []uint64 // functions whose first entry is reported
	Skip  int      // how many hits pass before a thread is held

	HoldsAfter  bool // a call is a hit once it has succeeded, and not before it begins
	StopsOthers bool // after a hit, the other threads neither change a file nor send a message
}

// ReportInterval is the time that one event with steps covers. With Query.ReportsSteps, the caller must read all events.
const ReportInterval = 100 * time.Millisecond

// Identify returns those of some processes that still run.
func Identify(pids []int) (ids []procs.ID) {
	for _, pid := range pids {
		if id, ok := procs.Identify(pid); ok {
			ids = append(ids, id)
		}
	}
	return ids
}

// MaxCounted is the number of debug registers, and so the limit of Task.Hold in a task that skips hits.
const MaxCounted = 4

// Points are places in a program. Functions are given by their addresses as linked.
type Points struct {
	Hold  []uint64 // functions whose entry is a hit
	Watch []uint64 // functions whose first entry is reported
	Calls []string // calls that are a hit
}

// Event is a report of the tracer. It has one field.
type Event struct {
	Armed   bool                 `json:",omitempty"` // the points of the task are in place
	Sent    bool                 `json:",omitempty"` // the processes have sent something over the network, for the first time
	Ran     uint64               `json:",omitempty"` // a watched function
	Hit     *Hit                 `json:",omitempty"` // a thread is held until Close
	Refusal string               `json:",omitempty"` // why the processes cannot be traced
	Steps   []filecall.StepCount `json:",omitempty"`
}

// Hit is the place at which a thread is held.
type Hit struct {
	Thread     int
	Function   uint64 // 0 for a call
	Call, File string
}

// Session is a running tracer.
type Session struct {
	// Events is closed when the tracer has ended, as it does with the last of its processes.
	Events <-chan Event
	// Close lets the processes go on untraced. It can be called again. After an error, they may crash at a breakpoint.
	Close func() error
	// Add adds functions and calls that are a hit. A task that skips hits cannot get more functions.
	Add func(functions []uint64, calls []string)

	hasHit atomic.Bool
}

// detachTimeout bounds the wait for the tracer. A thread that waits for a slow disk cannot be detached, so it may finish later.
const detachTimeout = 2 * time.Second

// Start starts a tracer. It also detaches if this process ends.
func Start(task Task) (*Session, error) {
	const stderrLines = 10
	cmd, stderr := cluster.Self(tracerProgram), cluster.NewTail(stderrLines)
	cmd.Stderr = stderr
	stdin, stdout, err := startWithPipes(cmd)
	if err != nil {
		return nil, err
	}
	const otherEvents = 4
	events, ended := make(chan Event, len(task.Watch)+otherEvents), make(chan error, 1) // room for all, so that the tracer never waits
	s := &Session{Events: events}
	go func() {
		decodeAll(json.NewDecoder(stdout), func(e Event) {
			s.hasHit.CompareAndSwap(false, e.Hit != nil)
			events <- e
		})
		close(events)
		ended <- cmd.Wait()
	}()
	requests := json.NewEncoder(stdin)
	s.Add = func(functions []uint64, calls []string) {
		_ = requests.Encode(Points{Hold: functions, Calls: calls}) // the tracer may have ended
	}
	s.Close = sync.OnceValue(func() error { return finish(stdin, ended, stderr) })
	_ = requests.Encode(task) // Close reports a tracer that has failed
	return s, nil
}

func startWithPipes(cmd *exec.Cmd) (stdin io.WriteCloser, stdout io.Reader, err error) {
	if stdin, err = cmd.StdinPipe(); err != nil {
		return nil, nil, err
	}
	if stdout, err = cmd.StdoutPipe(); err != nil {
		return nil, nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, nil, fmt.Errorf("start the tracer: %w", err)
	}
	return stdin, stdout, nil
}

func finish(stdin io.Closer, ended <-chan error, stderr *cluster.Tail) error {
	_ = stdin.Close()
	select {
	case err := <-ended:
		if err != nil {
			return fmt.Errorf("the tracer failed: %w: %s", err, strings.Join(stderr.Lines(), " | "))
		}
	case <-time.After(detachTimeout):
	}
	return nil
}

// Until returns the events until ctx ends. It then closes the session, and returns the last ones.
func (s *Session) Until(ctx context.Context) iter.Seq[Event] {
	return func(yield func(Event) bool) {
		closed := make(chan struct{})
		defer context.AfterFunc(ctx, func() {
			_ = s.Close() // the caller asks again
			close(closed)
		})()
		for {
			select {
			case e, isOpen := <-s.Events:
				if !isOpen || !yield(e) {
					return
				}
			case <-closed:
				if len(s.Events) == 0 { // the tracer may still wait for a thread
					return
				}
			}
		}
	}
}

// HasHit reports whether the tracer has held a thread.
func (s *Session) HasHit() bool { return s.hasHit.Load() }

func decodeAll[T any](from *json.Decoder, handle func(T)) {
	for {
		var value T
		if from.Decode(&value) != nil {
			return
		}
		handle(value)
	}
}
