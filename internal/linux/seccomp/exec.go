// Package seccomp lets one process decide about system calls of another: it lets them run, delays them or makes them fail. It uses
// seccomp's user notification (seccomp_unotify(2)), which needs no root.
package seccomp

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"

	"chaosctl/internal/linux/procs"
)

// Options say how Exec filters a command.
type Options struct {
	Matches []Match
	// IsOptional starts the command without a filter if it cannot have one that holds calls and keeps sudo working.
	IsOptional bool
	// DropsAdmin undoes LendAdmin.
	DropsAdmin bool
	// ReportsForeign reports all calls of programs for another architecture, which otherwise run unseen.
	ReportsForeign bool `json:",omitempty"`
}

// The first byte of the message to Accept.
const (
	unfiltered byte = iota
	interruptible
	holding
)

// Exec replaces this process by a command whose matching system calls wait for a decision. It sends the listener for these calls over a
// socket, and starts the command once the other end is closed. It returns only if it fails.
func Exec(socket int, o Options, path string, args, env []string) error {
	runtime.LockOSThread() // the filter applies to this thread and to the command, which it becomes
	kind, listener, err := installBest(o)
	if err != nil && !o.IsOptional {
		return fmt.Errorf("filter system calls: %w", err)
	}
	if err := handOver(socket, kind, listener); err != nil {
		return fmt.Errorf("send the listener: %w", err)
	}
	if kind != unfiltered {
		_ = unix.Close(listener) // the message has a copy
	}
	if o.DropsAdmin {
		if err := dropAdmin(); err != nil {
			return fmt.Errorf("give up CAP_SYS_ADMIN: %w", err)
		}
	}
	for err = unix.EINTR; errors.Is(err, unix.EINTR); {
		_, err = unix.Read(socket, make([]byte, 1))
	}
	_ = unix.Close(socket)
	return os.NewSyscallError("exec "+path, syscall.Exec(path, args, env)) //nolint:gosec // the caller chooses the command
}

// installBest installs the best filter that the kernel and the options allow.
func installBest(o Options) (kind byte, listener int, err error) {
	if len(o.Matches) == 0 {
		return unfiltered, 0, nil
	}
	// Without root, a filter needs no_new_privs, which breaks sudo. With a single user, sudo does not work anyway.
	mayBreakSudo := !o.IsOptional || procs.HasOneUser()
	program := compile(o)
	// Without this flag of Linux 5.19, any signal ends the wait of a call.
	listener, err = install(program, unix.SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV, mayBreakSudo)
	if err == nil {
		return holding, listener, nil
	}
	if o.IsOptional {
		return unfiltered, 0, err
	}
	listener, err = install(program, 0, mayBreakSudo)
	if errors.Is(err, unix.EBUSY) {
		return unfiltered, 0, fmt.Errorf("another program filters them already, as chaosctl up does without --allow all: %w", err)
	} else if err != nil {
		return unfiltered, 0, err
	}
	return interruptible, listener, nil
}

// listenerFlags are those of each filter. The second one keeps older kernels from slowing the process down with their defences against
// speculation.
const listenerFlags = unix.SECCOMP_FILTER_FLAG_NEW_LISTENER | unix.SECCOMP_FILTER_FLAG_SPEC_ALLOW

func install(program []unix.SockFilter, flags uintptr, mayBreakSudo bool) (listener int, err error) {
	flags |= listenerFlags
	fprog := unix.SockFprog{Len: uint16(len(program)), Filter: &program[0]}
	fd, _, errno := unix.RawSyscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, flags, uintptr(unsafe.Pointer(&fprog)))
	if errno == unix.EACCES && mayBreakSudo && unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == nil {
		fd, _, errno = unix.RawSyscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, flags, uintptr(unsafe.Pointer(&fprog)))
	}
	if errno != 0 {
		return 0, errno
	}
	return int(fd), nil
}

func handOver(socket int, kind byte, listener int) error {
	message := unix.Msghdr{Iov: &unix.Iovec{Base: &kind, Len: 1}, Iovlen: 1}
	if kind != unfiltered {
		rights := unix.UnixRights(listener)
		message.Control = &rights[0]
		message.SetControllen(len(rights))
	}
	if _, _, errno := unix.RawSyscall6(unix.SYS_SENDMSG, uintptr(socket), uintptr(unsafe.Pointer(&message)), 0, handoverMark, 0, 0); errno != 0 {
		return errno
	}
	return nil
}

// LendAdmin lets Exec keep CAP_SYS_ADMIN in a process that root starts as another user, so that its filter does not break sudo. It
// reports whether it has changed the attributes.
func LendAdmin(a *syscall.SysProcAttr) bool {
	becomesUser := a != nil && a.Credential != nil && a.Credential.Uid != 0 && a.Cloneflags&unix.CLONE_NEWUSER == 0
	if !becomesUser || slices.Contains(a.AmbientCaps, unix.CAP_SYS_ADMIN) {
		return false
	}
	var sets capabilities
	if unix.Capget(capabilityHeader(), &sets[0]) != nil || sets[0].Effective&adminBit == 0 {
		return false
	}
	a.AmbientCaps = append(a.AmbientCaps, unix.CAP_SYS_ADMIN)
	return true
}

type capabilities [2]unix.CapUserData

const adminBit = 1 << unix.CAP_SYS_ADMIN

func capabilityHeader() *unix.CapUserHeader {
	return &unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
}

// dropAdmin removes the capability from all sets. The kernel then also removes it from the ambient one.
func dropAdmin() error {
	var sets capabilities
	if err := unix.Capget(capabilityHeader(), &sets[0]); err != nil {
		return err
	}
	sets[0].Effective &^= adminBit
	sets[0].Permitted &^= adminBit
	sets[0].Inheritable &^= adminBit
	return unix.Capset(capabilityHeader(), &sets[0])
}
