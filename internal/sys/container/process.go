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

	"chaosctl/internal/sys/procs"
	"chaosctl/internal/sys/userenv"
)

// process is a program in a container.
type process struct {
	Args, Env     []string
	Dir, Hostname string
	User          identity
	HasOneUser    bool // the ids cannot change
	Ulimits       []Ulimit
}

// assume gives this thread the streams, the folder, the limits and the rights of the process, and returns the path of its program.
func (p process) assume() (path string, err error) {
	err = cmp.Or(detachStream(unix.Stdin, os.O_RDONLY), detachStream(unix.Stdout, os.O_WRONLY), detachStream(unix.Stderr, os.O_WRONLY))
	if err != nil {
		return "", err
	}
	if err := changeDir(p.Dir); err != nil {
		return "", serviceError{err}
	}
	for _, limit := range p.Ulimits {
		err = cmp.Or(err, limit.set())
	}
	if err = cmp.Or(err, dropCapabilities()); err == nil && !p.HasOneUser {
		err = os.NewSyscallError("change the user", cmp.Or(syscall.Setgroups(p.User.Groups), syscall.Setgid(p.User.GID), syscall.Setuid(p.User.UID)))
	}
	if err != nil {
		return "", err
	}
	if path, err = procs.LookPath(p.Args[0], userenv.Environment(p.Env).Get("PATH")); err != nil {
		return "", serviceError{fmt.Errorf("%w in the image", err)}
	}
	if err := checkProgram(path); err != nil {
		return "", serviceError{err}
	}
	return path, nil
}

// dropCapabilities leaves the next program those of Docker without MKNOD, because no cgroup keeps it from the devices of the host.
func dropCapabilities() error {
	kept := []uintptr{
		unix.CAP_CHOWN, unix.CAP_DAC_OVERRIDE, unix.CAP_FSETID, unix.CAP_FOWNER, unix.CAP_NET_RAW, unix.CAP_SETGID, unix.CAP_SETUID,
		unix.CAP_SETFCAP, unix.CAP_SETPCAP, unix.CAP_NET_BIND_SERVICE, unix.CAP_SYS_CHROOT, unix.CAP_KILL, unix.CAP_AUDIT_WRITE,
	}
	header, sets := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, [2]unix.CapUserData{}
	err := unix.Capget(&header, &sets[0])
	for number := range uintptr(64) {
		if isSet, _ := unix.PrctlRetInt(unix.PR_CAPBSET_READ, number, 0, 0, 0); isSet == 1 && !slices.Contains(kept, number) {
			err = cmp.Or(err, unix.Prctl(unix.PR_CAPBSET_DROP, number, 0, 0, 0))
		}
	}
	sets[0].Inheritable, sets[1].Inheritable = 0, 0 // and so the ambient ones
	return os.NewSyscallError("drop capabilities", cmp.Or(err, unix.Capset(&header, &sets[0])))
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

// follow waits for a command. Like a shell, it reports a signal as 128 plus its number.
func follow(cmd *exec.Cmd) error {
	if err := cmd.Wait(); cmd.ProcessState == nil {
		return err
	}
	if status, _ := cmd.ProcessState.Sys().(syscall.WaitStatus); status.Signaled() {
		return exitStatus(128 + status.Signal())
	}
	return exitStatus(cmd.ProcessState.ExitCode())
}
