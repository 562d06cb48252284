// Package seccomp lets one process decide about system calls of another: it lets them run, delays them or makes them fail. It uses
// seccomp's user notification (seccomp_unotify(2)), which needs no root.
package seccomp

import (
	"fmt"
	"os"
	"runtime"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Exec replaces this process by a command whose listed system calls wait for a decision. It sends the listener for
// these calls over a socket. It returns only if it fails.
func Exec(socket int, calls []uint32, path string, args, env []string) error {
	runtime.LockOSThread() // the filter applies to this thread and to the command, which it becomes
	listener, err := install(filter(calls))
	if err != nil && unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == nil { // required without root, but it breaks sudo
		listener, err = install(filter(calls))
	}
	if err != nil {
		return fmt.Errorf("filter system calls: %w", err)
	}
	if err := unix.Sendmsg(socket, []byte{0}, unix.UnixRights(listener), nil, 0); err != nil {
		return fmt.Errorf("send the listener: %w", err)
	}
	_ = unix.Close(listener)
	_ = unix.Close(socket)
	return os.NewSyscallError("exec "+path, syscall.Exec(path, args, env)) //nolint:gosec // the caller chooses the command
}

func install(program []unix.SockFilter) (listener int, err error) {
	fprog := unix.SockFprog{Len: uint16(len(program)), Filter: &program[0]}
	// Without the second flag, a signal would repeat a call that waits. Linux 5.19 added it.
	for _, flags := range []uintptr{unix.SECCOMP_FILTER_FLAG_NEW_LISTENER | unix.SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV, unix.SECCOMP_FILTER_FLAG_NEW_LISTENER} {
		fd, _, errno := unix.RawSyscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, flags, uintptr(unsafe.Pointer(&fprog)))
		if errno == 0 {
			return int(fd), nil
		}
		err = errno
	}
	return 0, err
}

// Offsets in struct seccomp_data.
const (
	offsetNumber = 0
	offsetArch   = 4
)

// filter returns a program that reports the listed system calls and allows all others.
func filter(calls []uint32) []unix.SockFilter {
	const load, jumpIfEqual, ret = unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, unix.BPF_RET | unix.BPF_K
	program := []unix.SockFilter{
		{Code: load, K: offsetArch},
		{Code: jumpIfEqual, K: arch(), Jf: uint8(len(calls)) + 1}, // to "allow"
		{Code: load, K: offsetNumber},
	}
	for i, number := range calls {
		program = append(program, unix.SockFilter{Code: jumpIfEqual, K: number, Jt: uint8(len(calls) - i)}) // to "notify"
	}
	return append(program,
		unix.SockFilter{Code: ret, K: unix.SECCOMP_RET_ALLOW},
		unix.SockFilter{Code: ret, K: unix.SECCOMP_RET_USER_NOTIF},
	)
}

func arch() uint32 {
	if runtime.GOARCH == "arm64" {
		return unix.AUDIT_ARCH_AARCH64
	}
	return unix.AUDIT_ARCH_X86_64
}
