package container

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"chaosctl/internal/linux/hostcmd"
	"chaosctl/internal/linux/userenv"
)

// process is a program in a container.
type process struct {
	Args, Env     []string
	Dir, Hostname string
	User          identity
	HasOneUser    bool // the ids cannot change
	Ulimits       []Ulimit
	Cgroups       Cgroups

	DroppedCapabilities []string
	NoNewPrivileges     bool

	HasInit, HasOpenInput, HasTerminal bool
}

// assume gives this thread the streams, the folder, the limits and the rights of the process, and returns the path of its program.
func (p process) assume() (path string, err error) {
	for fd, accessMode := range []int{os.O_RDONLY, os.O_WRONLY, os.O_WRONLY} {
		if err := detachStream(fd, accessMode, p.HasTerminal); err != nil {
			return "", err
		}
	}
	if err := changeDir(p.Dir); err != nil {
		return "", serviceError{err}
	}
	for _, limit := range p.Ulimits {
		err = cmp.Or(err, limit.set())
	}
	if p.NoNewPrivileges {
		err = cmp.Or(err, os.NewSyscallError("prctl", unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0)))
	}
	if err = cmp.Or(err, dropCapabilities(p.DroppedCapabilities)); err == nil {
		err = p.changeUser()
	}
	if err != nil {
		return "", err
	}
	if path, err = hostcmd.LookPath(p.Args[0], userenv.Environment(p.Env).Get("PATH")); err != nil {
		return "", serviceError{fmt.Errorf("%w in the image", err)}
	}
	if err := checkProgram(path); err != nil {
		return "", serviceError{err}
	}
	return path, nil
}

func (p process) changeUser() error {
	if p.HasOneUser {
		return nil
	}
	return os.NewSyscallError("change the user", cmp.Or(syscall.Setgroups(p.User.Groups), syscall.Setgid(p.User.GID), syscall.Setuid(p.User.UID)))
}

// set keeps the hard limit of this process if that cannot be raised.
func (u Ulimit) set() error {
	const byNumber = "cpu fsize data stack core rss nproc nofile memlock as locks sigpending msgqueue nice rtprio rttime"
	resource := slices.Index(strings.Fields(byNumber), u.Name)
	var own unix.Rlimit
	if unix.Getrlimit(resource, &own) != nil {
		return fmt.Errorf("the ulimit %q is unknown: use one of %s", u.Name, byNumber)
	}
	upTo := func(hard uint64) error {
		return syscall.Setrlimit(resource, &syscall.Rlimit{Cur: min(uint64(u.Soft), hard), Max: hard})
	}
	if upTo(uint64(u.Hard)) == nil {
		return nil
	}
	return os.NewSyscallError("set the ulimit "+u.Name, upTo(own.Max))
}

// exitStatus makes this process end like its child, and print nothing.
type exitStatus int

func (s exitStatus) Error() string    { return fmt.Sprint("exit status ", int(s)) }
func (s exitStatus) ChildStatus() int { return int(s) }

// follow waits for a command, and returns its exitStatus.
func follow(cmd *exec.Cmd) error {
	if err := cmd.Wait(); cmd.ProcessState == nil {
		return err
	}
	status, _ := cmd.ProcessState.Sys().(syscall.WaitStatus)
	return statusOf(status)
}

// statusOf reports a signal as 128 plus its number, like a shell.
func statusOf(status syscall.WaitStatus) exitStatus {
	if status.Signaled() {
		return exitStatus(128 + status.Signal())
	}
	return exitStatus(status.ExitStatus())
}
