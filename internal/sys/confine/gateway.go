package confine

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"chaosctl/internal/sys/procs"
	"chaosctl/internal/sys/seccomp"
)

// Gateway leads to the only servers that a command may reach.
//
// Suppose that a command connects to localhost:5432, where the user's real PostgreSQL listens. That call never runs. The supervisor
// makes a pair of connected sockets instead, puts one in place of the command's descriptor, and hands the other to the gateway. The command
// sees a connection that has succeeded. This needs no namespace, and works alike for /run/postgresql/.s.PGSQL.5432.
type Gateway interface {
	// Route takes an internet address or else the path of a Unix socket. It returns nil, or a function that begins to serve a connection.
	Route(address netip.AddrPort, path string) func(*net.TCPConn)
}

// guard decides about a call with an address. Whatever it does not know fails.
func (s *Supervisor) guard(call seccomp.Call, p peer) seccomp.Decision {
	descriptor := int(int32(call.Args[0]))
	isConnect := call.Number == unix.SYS_CONNECT
	if serve := s.border.Gateway.Route(p.internet, p.written); serve != nil && isConnect {
		if isStreamSocket(call.PID, descriptor) {
			return divert(call.PID, descriptor, p.family, serve)
		}
		return seccomp.Decision{Errno: unix.ENETUNREACH} // getaddrinfo connects for datagrams, only to sort addresses
	}
	hasAddress := p.isUnknown || p.String() != ""
	owner := p.owner(s.launcher.Process.Pid, s.hasCreated)
	switch {
	case !hasAddress, owner == ownRun, p.path != "" && p.isLookupOrLog():
		s.reveal(p.path)
		return seccomp.Decision{}
	case p.written != "" && p.path == "":
		return seccomp.Decision{Errno: unix.ENOENT}
	case p.internet.IsValid() && p.internet.Port() == 0:
		return seccomp.Decision{Errno: unix.ENETUNREACH}
	}
	s.contacts.Refused = withNew(s.contacts.Refused, p.String())
	return seccomp.Decision{Errno: unix.ECONNREFUSED}
}

func isStreamSocket(thread, descriptor int) bool {
	name := make([]byte, 32)
	size, _ := unix.Getxattr(fmt.Sprintf("/proc/%d/fd/%d", thread, descriptor), "system.sockprotoname", name)
	protocol := unix.ByteSliceToString(name[:max(size, 0)])
	return strings.Contains(protocol, "TCP") || strings.HasPrefix(protocol, "UNIX")
}

// divert ends a connect with a socket whose other end a function serves.
func divert(thread, descriptor, family int, serve func(*net.TCPConn)) seccomp.Decision {
	flags, err := descriptorFlags(thread, descriptor)
	if err != nil {
		return seccomp.Decision{Errno: unix.EBADF}
	}
	theirs, ours, err := connectedPair(family)
	if err != nil {
		return seccomp.Decision{Errno: unix.ENOBUFS}
	}
	serve(ours)
	_ = unix.SetNonblock(theirs, flags&unix.O_NONBLOCK != 0) // the socket is open
	replacement := seccomp.Replacement{File: os.NewFile(uintptr(theirs), "socket"), Descriptor: descriptor, CloseOnExec: flags&unix.O_CLOEXEC != 0}
	return seccomp.Decision{Skips: true, Replace: &replacement}
}

func descriptorFlags(thread, descriptor int) (int64, error) {
	info, err := procs.ReadFile(fmt.Sprintf("/proc/%d/fdinfo/%d", thread, descriptor))
	_, rest, _ := strings.Cut(info, "flags:\t")
	octal, _, _ := strings.Cut(rest, "\n")
	flags, parseErr := strconv.ParseInt(octal, 8, 64)
	return flags, errors.Join(err, parseErr)
}
