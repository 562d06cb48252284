package confine

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/hook/filecall"
	"chaosctl/internal/linux/seccomp"
)

// The positions of the address in sendto. Both are 0 for a connected socket.
const (
	sendtoAddress = 4
	sendtoSize    = 5
)

// peer is the address of a connection or a datagram. It has a path, an abstract name or a port, or else is unknown.
type peer struct {
	family   int
	internet netip.AddrPort
	abstract string          // begins with @
	written  string          // the path as the caller gave it
	file     filecall.Target // to which that leads
	errno    syscall.Errno   // of the way there
	unknown  string          // describes an address that cannot be read, or has another family
}

// Unreadable stands for the server of a call whose memory the guard may not read.
const Unreadable = "an address of a process that cannot be inspected"

// peersOf returns the addresses in a call. It leaves out those that lead to no other process.
func peersOf(call seccomp.Call) (peers []peer) {
	add := func(pointer uint64, size uint32) {
		if pointer == 0 || size == 0 {
			return
		}
		p := readPeer(call.PID, pointer, size)
		if p.String() != "" && !slices.Contains(peers, p) {
			peers = append(peers, p)
		}
	}
	const (
		sizeAt      = 8  // in struct msghdr
		addressEnd  = 12 // there too
		headerSize  = 64 // of struct mmsghdr
		maxMessages = 1024
	)
	messages := 0
	switch call.Number {
	case unix.SYS_CONNECT, unix.SYS_BIND:
		add(call.Args[1], uint32(call.Args[2]))
	case unix.SYS_SENDTO:
		add(call.Args[sendtoAddress], uint32(call.Args[sendtoSize]))
	case unix.SYS_SENDMSG:
		messages = 1
	case unix.SYS_SENDMMSG:
		messages = int(min(uint32(call.Args[2]), maxMessages))
	}
	if messages == 0 {
		return peers
	}
	headers := filecall.ReadMemory(call.PID, call.Args[1], messages*headerSize)
	if len(headers) < addressEnd {
		return []peer{{unknown: Unreadable}}
	}
	for header := range slices.Chunk(headers, headerSize) {
		if len(header) >= addressEnd {
			add(binary.NativeEndian.Uint64(header), binary.NativeEndian.Uint32(header[sizeAt:]))
		}
	}
	return peers
}

func readPeer(thread int, pointer uint64, size uint32) (p peer) {
	const familySize = 2
	if size <= familySize {
		return p
	}
	address := filecall.ReadMemory(thread, pointer, int(min(size, unix.SizeofSockaddrUnix)))
	if len(address) <= familySize {
		return peer{unknown: Unreadable}
	}
	rest := address[familySize:]
	p.family = int(binary.NativeEndian.Uint16(address))
	switch family := p.family; {
	case family == unix.AF_UNIX && rest[0] == 0:
		p.abstract = "@" + strings.TrimRight(string(rest[1:]), "\x00")
	case family == unix.AF_UNIX:
		p.written = unix.ByteSliceToString(rest)
		p.file, p.errno = findFile(thread, p.written)
	case family == unix.AF_INET && len(rest) >= 6:
		p.internet = netip.AddrPortFrom(netip.AddrFrom4([4]byte(rest[2:])), binary.BigEndian.Uint16(rest))
	case family == unix.AF_INET6 && len(rest) >= 22:
		p.internet = netip.AddrPortFrom(netip.AddrFrom16([16]byte(rest[6:])).Unmap(), binary.BigEndian.Uint16(rest))
	case family != unix.AF_UNSPEC && family != unix.AF_NETLINK:
		p.unknown = fmt.Sprint("an address of the family ", family)
	}
	return p
}

// findFile goes by the mounts of the thread. The command of up has another /tmp than chaosctl.
func findFile(thread int, path string) (filecall.Target, syscall.Errno) {
	if !filepath.IsAbs(path) {
		path = fmt.Sprintf("/proc/%d/cwd/%s", thread, path)
	}
	file, err := filecall.ResolveInOwnRoot(thread, path)
	errno, _ := errors.AsType[syscall.Errno](err)
	if errno == unix.ENOENT { // the path ends at the first folder that is missing
		_, rest, _ := strings.Cut(path, "/"+filepath.Base(file.Path)+"/")
		file.Path = filepath.Join(file.Path, rest)
	}
	return file, errno
}

// isOfLibrary reports whether the C library uses the socket by itself: for the names of hosts and users, or for the system's log.
func (p peer) isOfLibrary() bool {
	paths := []string{
		"/run/nscd", "/run/nslcd", "/run/avahi-daemon", "/run/samba/winbindd", "/var/lib/sss",
		"/run/systemd/userdb", "/run/systemd/resolve", "/run/systemd/journal", "/dev/log",
	}
	return slices.ContainsFunc(paths, func(dir string) bool { return Contains(dir, p.file.Path) })
}

func (p peer) String() string {
	if p.internet.IsValid() {
		return p.internet.String()
	}
	return cmp.Or(p.file.Path, p.abstract, p.written, p.unknown)
}
