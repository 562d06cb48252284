package confine

import (
	"context"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/cluster"
	"chaosctl/internal/input/message"
)

const launcherName = "launch-confined"

// Command is a program to run.
type Command struct {
	Args, Env []string
	Dir       string
	Input     string // the path of its standard input
}

// reply is one of three for each command: after its start, after its exit, and after the end of all its processes.
type reply struct {
	PID     int
	Error   string // of the start; no other reply follows
	Status  syscall.WaitStatus
	Output  []string
	Message string // as Result.Error
}

// The numbers of last lines of a command's output that are kept, and in which its error is looked for. A long stack may follow that.
const (
	outputLines   = 12
	searchedLines = 200
)

// Launcher returns the program that starts the commands of a Supervisor, as a shell would. They inherit its filter, so a run does not
// pay for another start of chaosctl. It adopts their orphans, and so knows when the last one has ended.
func Launcher() cluster.Program {
	return cluster.Program{Name: launcherName, Main: func(_ context.Context, writable []string, in io.Reader, out io.Writer) error {
		runtime.LockOSThread()                               // Landlock restricts one thread
		signal.Notify(make(chan os.Signal, 1), os.Interrupt) // commands must not inherit that a background job ignores it
		if err := errors.Join(restrictThread(writable), dropInheritance(), unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)); err != nil {
			return err
		}
		group := &syscall.SysProcAttr{Setpgid: true}
		if terminal, err := openTerminal(); err == nil { // most commands need none
			group.Foreground = true
			group.Ctty = terminal
		}
		requests := gob.NewDecoder(in)
		replies := gob.NewEncoder(out)
		for {
			var c Command
			err := requests.Decode(&c)
			if err == nil {
				err = launch(c, group, replies)
			}
			if err != nil {
				return err
			}
		}
	}}
}

// dropInheritance keeps two things from the commands of this thread: the capabilities for an overlay, and open files that lead below it.
func dropInheritance() error {
	descriptors, err := os.ReadDir("/proc/self/fd")
	for _, entry := range descriptors {
		if fd, _ := strconv.Atoi(entry.Name()); fd > unix.Stderr {
			unix.CloseOnExec(fd)
		}
	}
	return errors.Join(err, unix.Prctl(unix.PR_CAP_AMBIENT, unix.PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0))
}

// openTerminal gives this session a terminal that discards its output, so that /dev/tty works.
func openTerminal() (fd int, err error) {
	master, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		return 0, err
	}
	number, err := unix.IoctlGetUint32(int(master.Fd()), unix.TIOCGPTN)
	if err == nil {
		err = unix.IoctlSetPointerInt(int(master.Fd()), unix.TIOCSPTLCK, 0)
	}
	if err == nil {
		fd, err = unix.Open(fmt.Sprint("/dev/pts/", number), unix.O_RDWR|unix.O_CLOEXEC, 0)
	}
	if err != nil {
		return 0, errors.Join(err, master.Close())
	}
	go func() { _, _ = io.Copy(io.Discard, master) }() // ends with this process
	return fd, nil
}

func launch(c Command, group *syscall.SysProcAttr, replies *gob.Encoder) error {
	reader, writer, err := os.Pipe()
	if err != nil {
		return err
	}
	defer reader.Close()
	pid, err := start(c, group, writer)
	writer.Close()
	if err != nil {
		return replies.Encode(reply{Error: err.Error()})
	}
	output := make(chan []string, 1)
	go func() {
		tail := cluster.NewTail(searchedLines)
		_, _ = io.Copy(tail, reader) // it only explains a result
		output <- tail.Lines()
	}()
	if err := replies.Encode(reply{PID: pid}); err != nil {
		return err
	}
	for {
		var status syscall.WaitStatus
		ended, err := syscall.Wait4(-1, &status, unix.WALL, nil)
		if errors.Is(err, unix.ECHILD) {
			_ = reader.SetReadDeadline(time.Now().Add(time.Second)) // the command may have passed the pipe to a server
			lines := <-output
			return replies.Encode(reply{Output: lines[max(0, len(lines)-outputLines):], Message: message.Last(lines).Message})
		}
		if ended != pid {
			continue
		}
		if err := replies.Encode(reply{Status: status}); err != nil {
			return err
		}
	}
}

func start(c Command, group *syscall.SysProcAttr, output *os.File) (pid int, err error) {
	input, err := os.Open(c.Input)
	if err != nil {
		return 0, err
	}
	defer input.Close()
	err = os.Chdir(c.Dir)
	defer os.Chdir("/") //nolint:errcheck // it only frees the mount
	for _, variable := range c.Env {
		if folders, isPath := strings.CutPrefix(variable, "PATH="); isPath {
			err = errors.Join(err, os.Setenv("PATH", folders))
		}
	}
	if err != nil {
		return 0, err
	}
	path, err := exec.LookPath(c.Args[0])
	if err != nil && !errors.Is(err, exec.ErrDot) {
		return 0, err
	}
	attributes := &syscall.ProcAttr{Env: c.Env, Files: []uintptr{input.Fd(), output.Fd(), output.Fd()}, Sys: group}
	pid, err = syscall.ForkExec(path, c.Args, attributes)
	if errors.Is(err, unix.ENOEXEC) { // a script without #!
		pid, err = syscall.ForkExec("/bin/sh", append([]string{"sh", path}, c.Args[1:]...), attributes)
	}
	return pid, os.NewSyscallError("exec "+path, err)
}
