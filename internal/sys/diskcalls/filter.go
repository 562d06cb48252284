// Package diskcalls makes the system calls fail or wait by which a node uses its disk.
package diskcalls

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/cluster"
	"chaosctl/internal/sys/each"
	"chaosctl/internal/sys/nodepath"
	"chaosctl/internal/sys/programs"
	"chaosctl/internal/sys/seccomp"
)

// Operations on a disk.
const (
	Fsync = "fsync"
	Write = "write"
	Read  = "read"
)

// systemCalls returns the system calls of an operation. Access through mmap, AIO and io_uring needs none of them.
func systemCalls(operation string) []int {
	switch operation {
	case Fsync:
		return []int{unix.SYS_FSYNC, unix.SYS_FDATASYNC, unix.SYS_SYNC_FILE_RANGE}
	case Read:
		return []int{unix.SYS_READ, unix.SYS_PREAD64, unix.SYS_READV, unix.SYS_PREADV, unix.SYS_PREADV2}
	}
	return []int{unix.SYS_WRITE, unix.SYS_PWRITE64, unix.SYS_WRITEV, unix.SYS_PWRITEV, unix.SYS_PWRITEV2, unix.SYS_FALLOCATE}
}

// Filter decides about the system calls by which a node writes to its disk. Faults share it, because the kernel allows
// one listener per process. The processes of a node fail if this process ends.
type Filter struct {
	dir     string
	serving sync.WaitGroup

	mu      sync.Mutex // guards the fields below
	logs    TextLogs
	files   nodepath.Finder      // of the newest start
	lastUse map[string]time.Time // by operation: when a call on the node's data last ran
	numbers []int                // of the filtered system calls
	rule    *activeRule          // of the active fault; nil if there is none
	open    []io.Closer
	socket  *os.File // that the newest start inherits
}

// New returns a filter for the files in a directory.
func New(dir string) *Filter {
	return &Filter{dir: dir, files: nodepath.Finder{Dir: dir}, lastUse: map[string]time.Time{}}
}

// Include makes the filter see an operation from the next start of the node on.
func (d *Filter) Include(operation string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, number := range slices.Concat(systemCalls(operation), systemCalls(Fsync)) { // syncs tell data from text logs
		if !slices.Contains(d.numbers, number) {
			d.numbers = append(d.numbers, number)
		}
	}
}

// Command is the hidden command of chaosctl that calls Exec.
const Command = "filter-system-calls"

// Self returns the command of another program of a fault. An executable that dispatches its child processes by hand may know only
// Command, and faults.ExecFiltered then passes the others on.
func Self(ctx context.Context, name string, args ...string) *exec.Cmd {
	if !programs.Has(ctx, name) && programs.Has(ctx, Command) {
		return cluster.Self(Command, append([]string{name}, args...)...)
	}
	return cluster.Self(name, args...)
}

// Wrap makes this program start the node, so that it can filter its system calls.
func (d *Filter) Wrap(cmd *exec.Cmd) error {
	if cmd.Err != nil {
		return cmd.Err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if resolved, err := filepath.EvalSymlinks(d.dir); err == nil { // as the kernel shows it
		d.dir = resolved
	}
	d.files = nodepath.Finder{Dir: d.dir}
	sockets, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return fmt.Errorf("create a socket for the node's system calls: %w", err)
	}
	ours, theirs := os.NewFile(uintptr(sockets[0]), "socket"), os.NewFile(uintptr(sockets[1]), "socket")
	_ = d.socket.Close() // of the start before, if there was one
	d.socket = theirs
	cmd.ExtraFiles = append(cmd.ExtraFiles, theirs)
	numbers := each.Map(d.numbers, strconv.Itoa)
	const firstExtraFile = 3
	socket := strconv.Itoa(firstExtraFile + len(cmd.ExtraFiles) - 1)
	cmd.Args = append([]string{"chaosctl", Command, "--", socket, strings.Join(numbers, ","), cmd.Path}, cmd.Args...)
	cmd.Path = "/proc/self/exe"
	d.serving.Go(func() { d.serve(ours) })
	return nil
}

// Exec replaces this process by the node that the arguments describe. It returns only if it fails.
func Exec(args []string) error {
	if len(args) < 4 {
		return errors.New("a socket, system calls and a command are needed")
	}
	socket, err := strconv.Atoi(args[0])
	if err != nil {
		return fmt.Errorf("socket: %w", err)
	}
	var calls []uint32
	for text := range strings.SplitSeq(args[1], ",") {
		number, err := strconv.ParseUint(text, 10, 32)
		if err != nil {
			return fmt.Errorf("system call: %w", err)
		}
		calls = append(calls, uint32(number))
	}
	return seccomp.Exec(socket, calls, args[2], args[3:], os.Environ())
}

// serve answers the system calls of one start of the node.
func (d *Filter) serve(socket *os.File) {
	conn, err := net.FileConn(socket)
	_ = socket.Close()
	if err != nil {
		return // the node waits for ever, which its start reports
	}
	defer conn.Close()
	listener, err := seccomp.Receive(conn.(*net.UnixConn))
	if err != nil {
		return // the node did not start
	}
	d.mu.Lock()
	d.open = append(d.open, listener)
	d.mu.Unlock()
	_ = seccomp.Serve(listener, d.decide) // the node fails if this does
	d.release(listener)
}

// release closes a file of a run that has ended, because a node may start hundreds of times.
func (d *Filter) release(file io.Closer) {
	_ = file.Close()
	d.mu.Lock()
	defer d.mu.Unlock()
	d.open = slices.DeleteFunc(d.open, func(other io.Closer) bool { return other == file })
}

// Close ends the service. The node must have ended.
func (d *Filter) Close() {
	d.mu.Lock()
	_ = d.socket.Close()
	for _, file := range d.open {
		_ = file.Close()
	}
	d.mu.Unlock()
	d.serving.Wait()
}
