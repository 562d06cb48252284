package confine

import (
	"cmp"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"chaosctl/internal/sys/filecall"
	"chaosctl/internal/sys/procs"
	"chaosctl/internal/sys/seccomp"
)

// addressArgument is the position of the address in sendto. It is null for a connected socket.
const addressArgument = 4

// peer is the address of a connection or a datagram. It has a path, an abstract name or a port, or else nothing.
type peer struct {
	path, abstract string
	internet       netip.AddrPort

	written   string // the path as the caller gave it, even if no socket is there
	family    int
	isUnknown bool // the address cannot be read, or has another family
}

// namesPeer reports whether a system call may have the address of a peer.
func namesPeer(number int) bool {
	return slices.Contains([]int{unix.SYS_CONNECT, unix.SYS_SENDTO, unix.SYS_SENDMSG, unix.SYS_SENDMMSG}, number)
}

// addressOf returns where a call has that address. Of several messages, it takes the first.
func addressOf(call seccomp.Call) (pointer uint64, size uint32) {
	const sizeAt, headerStart = 8, 12 // in struct msghdr
	switch call.Number {
	case unix.SYS_CONNECT:
		return call.Args[1], uint32(call.Args[2])
	case unix.SYS_SENDTO:
		return call.Args[addressArgument], uint32(call.Args[addressArgument+1])
	}
	header := filecall.ReadMemory(call.PID, call.Args[1], headerStart)
	if len(header) < headerStart {
		return call.Args[1], 0 // the address is as unreadable
	}
	return binary.NativeEndian.Uint64(header), binary.NativeEndian.Uint32(header[sizeAt:])
}

func peerOf(call seccomp.Call) (p peer) {
	const familySize = 2
	pointer, size := addressOf(call)
	if pointer == 0 {
		return p
	}
	address := filecall.ReadMemory(call.PID, pointer, int(min(size, unix.SizeofSockaddrUnix)))
	if len(address) <= familySize {
		p.isUnknown = true
		return p
	}
	rest := address[familySize:]
	p.family = int(binary.NativeEndian.Uint16(address))
	switch family := p.family; {
	case family == unix.AF_UNIX && rest[0] == 0:
		p.abstract = "@" + strings.TrimRight(string(rest[1:]), "\x00")
	case family == unix.AF_UNIX:
		path := unix.ByteSliceToString(rest)
		p.written = path
		if !filepath.IsAbs(path) {
			path = fmt.Sprintf("/proc/%d/cwd/%s", call.PID, path)
		}
		if t, err := filecall.Resolve(call.PID, path, true); err == nil && t.Is(unix.S_IFSOCK) {
			p.path = t.Path
		}
	case family == unix.AF_INET && len(rest) >= 6:
		p.internet = netip.AddrPortFrom(netip.AddrFrom4([4]byte(rest[2:])), binary.BigEndian.Uint16(rest))
	case family == unix.AF_INET6 && len(rest) >= 22:
		p.internet = netip.AddrPortFrom(netip.AddrFrom16([16]byte(rest[6:])).Unmap(), binary.BigEndian.Uint16(rest))
	default:
		p.isUnknown = family != unix.AF_UNSPEC && family != unix.AF_NETLINK
	}
	return p
}

// isLookupOrLog reports whether the C library uses the peer by itself: for the names of hosts and users, or for the system's log.
func (p peer) isLookupOrLog() bool {
	const dnsPort = 53
	if p.internet.IsValid() {
		return p.internet.Port() == dnsPort || p.internet.Port() == 0
	}
	folders := []string{"/run/nscd", "/run/systemd/userdb", "/run/systemd/resolve", "/run/systemd/journal", "/var/lib/sss", "/dev/log"}
	return slices.ContainsFunc(folders, func(dir string) bool { return Contains(dir, p.path) })
}

// server names the peer if it is a server outside the run. It returns "" if the run has started that server, or if none listens.
func (p peer) server(launcher int, isOwnPath func(string) bool) string {
	if p.isLookupOrLog() || p.owner(launcher, isOwnPath) != outsider {
		return ""
	}
	return p.String()
}

func (p peer) String() string {
	if p.internet.IsValid() {
		return p.internet.String()
	}
	return cmp.Or(p.path, p.abstract, p.written)
}

// owner says whose socket is at an address.
type owner int

const (
	nobody owner = iota
	ownRun
	outsider
)

func (p peer) owner(launcher int, isOwnPath func(string) bool) owner {
	var sockets []string
	switch address := p.internet.Addr(); {
	case p.path != "" && isOwnPath(p.path):
		return ownRun
	case p.path != "":
		return outsider
	case p.abstract != "":
		sockets = abstractSockets(p.abstract)
	case !address.IsValid():
	case !address.IsLoopback() && !address.IsUnspecified():
		return outsider
	default:
		sockets = listeningSockets(p.internet)
	}
	if len(sockets) == 0 {
		return nobody
	}
	processes := descendants(launcher)
	for _, inode := range sockets {
		if !slices.ContainsFunc(processes, func(pid int) bool { return hasSocket(pid, inode) }) {
			return outsider
		}
	}
	return ownRun
}

// socketTable returns the rows of a table in /proc/net that have a number of fields.
func socketTable(name string, fields int) (rows [][]string) {
	text, _ := procs.ReadFile("/proc/net/" + name) // a kernel may lack IPv6
	for line := range strings.Lines(text) {
		if row := strings.Fields(line); len(row) >= fields {
			rows = append(rows, row)
		}
	}
	return rows
}

// abstractSockets returns inodes.
func abstractSockets(name string) (inodes []string) {
	const inode, path = 6, 7
	for _, row := range socketTable("unix", path+1) {
		if strings.TrimRight(strings.Join(row[path:], " "), "@") == name {
			inodes = append(inodes, row[inode])
		}
	}
	return inodes
}

// listeningSockets returns the inodes of those that a local address can reach.
func listeningSockets(to netip.AddrPort) (inodes []string) {
	const local, remote, inode = 1, 2, 9
	for _, table := range []string{"tcp", "tcp6", "udp", "udp6"} {
		for _, row := range socketTable(table, inode+1) {
			host, hasPort := strings.CutSuffix(row[local], fmt.Sprintf(":%04X", to.Port()))
			if !hasPort || !strings.HasSuffix(row[remote], ":0000") {
				continue
			}
			if bound := tableAddress(host); bound.IsUnspecified() || to.Addr().IsUnspecified() || bound.Equal(to.Addr().AsSlice()) {
				inodes = append(inodes, row[inode])
			}
		}
	}
	return inodes
}

// tableAddress decodes words of 32 bits, which the kernel prints as numbers.
func tableAddress(text string) (address net.IP) {
	words, _ := hex.DecodeString(text) // the kernel wrote it
	for word := range slices.Chunk(words, net.IPv4len) {
		address = binary.NativeEndian.AppendUint32(address, binary.BigEndian.Uint32(word))
	}
	return address
}

func hasSocket(pid int, inode string) bool {
	links, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", pid)) // the pattern is valid
	return slices.ContainsFunc(links, func(link string) bool {
		target, _ := os.Readlink(link) // it may be closed
		return target == "socket:["+inode+"]"
	})
}
