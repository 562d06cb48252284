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

	"chaosctl/internal/linux/procs"
	"chaosctl/internal/linux/seccomp"
)

// Gateway leads to the servers that stand in for those of the host.
//
// Suppose that a command connects to localhost:5432, where the user's real PostgreSQL listens. That call never runs. The guard
// makes a pair of connected sockets instead, puts one in place of the command's descriptor, and hands the other to the gateway. The command
// sees a connection that has succeeded. This needs no namespace, and works alike for /run/postgresql/.s.PGSQL.5432.
type Gateway interface {
	// Route returns a function that begins to serve a connection. That is nil if the destination is known, but refuses connections.
	Route(Destination) (serve func(*net.TCPConn), isKnown bool)
}

// Destination is an address for TCP, or else the path of a Unix socket, which need not exist.
type Destination struct {
	Address netip.AddrPort
	IsLocal bool // the address is one of this host
	Path    string
	Thread  int // that connects
}

func (g *guard) route(call seccomp.Call, family int, to Destination) (_ seccomp.Decision, isRouted bool) {
	if g.reach.Gateway == nil {
		return seccomp.Decision{}, false
	}
	to.Thread = call.PID
	serve, isKnown := g.reach.Gateway.Route(to)
	switch {
	case !isKnown:
		return seccomp.Decision{}, false
	case serve == nil:
		return seccomp.Decision{Errno: unix.ECONNREFUSED}, true
	case call.Number != unix.SYS_CONNECT: // as on a host without TCP Fast Open
		return seccomp.Decision{Errno: unix.EOPNOTSUPP}, true
	}
	return replaceSocket(call, func() (int, error) {
		theirs, ours, err := connectedPair(family, to.Path)
		if err == nil {
			serve(ours)
		}
		return theirs, err
	}), true
}

func isUDPSocket(thread, descriptor int) bool {
	name := make([]byte, 32)
	size, _ := unix.Getxattr(fmt.Sprintf("/proc/%d/fd/%d", thread, descriptor), "system.sockprotoname", name)
	return strings.HasPrefix(string(name[:max(size, 0)]), "UDP")
}

// replaceSocket ends a connect with a socket that a function has connected.
func replaceSocket(call seccomp.Call, connect func() (int, error)) seccomp.Decision {
	flags, err := descriptorFlags(call.PID, descriptorOf(call))
	if err != nil {
		return seccomp.Decision{Errno: unix.EBADF}
	}
	socket, err := connect()
	if err != nil {
		return seccomp.Decision{Errno: unix.ENOBUFS}
	}
	file := os.NewFile(uintptr(socket), "socket")
	_ = unix.SetNonblock(socket, flags&unix.O_NONBLOCK != 0) // the socket is open
	replacement := seccomp.Replacement{File: file, Descriptor: descriptorOf(call), CloseOnExec: flags&unix.O_CLOEXEC != 0}
	return seccomp.Decision{Skips: true, Replace: &replacement}
}

func descriptorFlags(thread, descriptor int) (int64, error) {
	info, err := procs.ReadFile(fmt.Sprintf("/proc/%d/fdinfo/%d", thread, descriptor))
	_, rest, _ := strings.Cut(info, "flags:\t")
	octal, _, _ := strings.Cut(rest, "\n")
	flags, parseErr := strconv.ParseInt(octal, 8, 64)
	return flags, errors.Join(err, parseErr)
}
