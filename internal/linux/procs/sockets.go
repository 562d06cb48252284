package procs

import (
	"bufio"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"iter"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// Listener is a socket that waits for TCP connections or for datagrams.
type Listener struct {
	Address netip.AddrPort
	UDP     bool

	inode string
}

// Inode returns the number in the link socket:[N] of each descriptor of the listener.
func (l Listener) Inode() string { return l.inode }

// Socket states in /proc/net/tcp and /proc/net/udp.
const (
	stateListening   = "0A"
	stateUnconnected = "07"
)

// ownDir shows the network namespace of the calling thread.
const ownDir = "/proc/thread-self"

// Listeners returns all of this host.
func Listeners() []Listener {
	return slices.Concat(TCPListeners(), readListeners(ownDir, "udp"), readListeners(ownDir, "udp6"))
}

// TCPListeners is Listeners without UDP, and much faster.
func TCPListeners() []Listener {
	return slices.Concat(tcpListeners(unix.AF_INET, "tcp"), tcpListeners(unix.AF_INET6, "tcp6"))
}

// ClosingTCP returns the local ends of the connections in FIN_WAIT2 or TIME_WAIT, which block a listener without SO_REUSEADDR. It
// returns none if the kernel lacks sock_diag(7).
func ClosingTCP() []Listener {
	const states = 1<<unix.BPF_TCP_FIN_WAIT2 | 1<<unix.BPF_TCP_TIME_WAIT
	v4, _ := tcpSockets(unix.AF_INET, states)
	v6, _ := tcpSockets(unix.AF_INET6, states)
	return append(v4, v6...)
}

// Holders returns a process for each listener that one of the matching processes has open.
func Holders(listeners []Listener, matches func(pid int) bool) map[Listener]int {
	if len(listeners) == 0 {
		return nil
	}
	holders := map[Listener]int{}
	for _, pid := range All() {
		if !matches(pid) {
			continue
		}
		own := socketsOf(pid)
		for _, l := range listeners {
			if own[l.inode] != nil {
				holders[l] = pid
			}
		}
	}
	return holders
}

// tcpListeners asks sock_diag(7) if the kernel has it. The table in /proc takes milliseconds, even without connections.
func tcpListeners(family byte, table string) []Listener {
	if found, ok := tcpSockets(family, 1<<unix.BPF_TCP_LISTEN); ok {
		return found
	}
	return readListeners(ownDir, table)
}

// tcpSockets returns the sockets in a set of states.
func tcpSockets(family byte, states uint32) (found []Listener, ok bool) {
	query := binary.NativeEndian.AppendUint32([]byte{family, unix.IPPROTO_TCP, 0, 0}, states)
	request := nl.NewNetlinkRequest(nl.SOCK_DIAG_BY_FAMILY, unix.NLM_F_DUMP)
	request.AddRawData(append(query, make([]byte, querySize-len(query))...))
	answers, err := request.Execute(unix.NETLINK_INET_DIAG, nl.SOCK_DIAG_BY_FAMILY)
	if err != nil || slices.ContainsFunc(answers, func(a []byte) bool { return len(a) < answerSize }) {
		return nil, false
	}
	for _, a := range answers {
		address := netip.AddrFrom16([16]byte(a[8:])).Unmap()
		if family == unix.AF_INET {
			address = netip.AddrFrom4([4]byte(a[8:]))
		}
		found = append(found, Listener{
			Address: netip.AddrPortFrom(address, binary.BigEndian.Uint16(a[4:])), inode: strconv.Itoa(int(binary.NativeEndian.Uint32(a[68:]))),
		})
	}
	return found, true
}

// ListenersOf returns those of some processes.
func ListenersOf(pids []int) []Listener {
	own := socketsOf(pids...)
	return slices.DeleteFunc(Listeners(), func(l Listener) bool { return own[l.inode] == nil })
}

// ListenersIn is ListenersOf for the network namespace of one process.
func ListenersIn(pid int) (found []Listener) {
	own := socketsOf(pid)
	for _, table := range []string{"tcp", "tcp6", "udp", "udp6"} {
		found = append(found, readListeners(dirOf(pid), table)...)
	}
	return slices.DeleteFunc(found, func(l Listener) bool { return own[l.inode] == nil })
}

// TCPListenersNear is TCPListeners for the network namespace of a process.
func TCPListenersNear(pid int) []Listener {
	return append(readListeners(dirOf(pid), "tcp"), readListeners(dirOf(pid), "tcp6")...)
}

// ListensOnTCP reports whether a process listens on a TCP port, in any network namespace. It asks the sockets themselves. Where the
// host forbids that, it reads the tables in /proc, which takes milliseconds.
func ListensOnTCP(pid, pidfd int) bool {
	own := socketsOf(pid)
	for _, numbers := range own {
		fd, err := unix.PidfdGetfd(pidfd, numbers[0], 0)
		if errors.Is(err, unix.EBADF) { // the process has closed it
			continue
		}
		if err != nil {
			return slices.ContainsFunc(TCPListenersNear(pid), func(l Listener) bool { return own[l.inode] != nil })
		}
		listens := isTCPListener(fd)
		if _ = unix.Close(fd); listens {
			return true
		}
	}
	return false
}

func isTCPListener(fd int) bool {
	accepts, err := unix.GetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_ACCEPTCONN)
	if err != nil || accepts == 0 {
		return false
	}
	domain, err := unix.GetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_DOMAIN) // the protocol may be TCP or MPTCP
	return err == nil && (domain == unix.AF_INET || domain == unix.AF_INET6)
}

// Socket identifies a TCP connection of this host, or a UDP socket.
type Socket struct {
	UDP       bool
	LocalPort uint16
	Remote    netip.AddrPort // zero for UDP
}

// NoOwner is the key of a socket that belongs to none of the groups.
const NoOwner = -1

// SocketOwners returns the sockets of some groups of processes, each with the key of its group, and all other UDP sockets.
func SocketOwners(groups map[int][]ID) map[Socket]int {
	byInode := map[string]int{}
	for key, ids := range groups {
		for inode := range socketsOf(PIDsOf(ids)...) {
			byInode[inode] = key
		}
	}
	owners := map[Socket]int{}
	for _, table := range []string{"tcp", "tcp6", "udp", "udp6"} {
		for r := range readTable(ownDir, table) {
			if key, isOwned := byInode[r.inode]; isOwned {
				s := Socket{UDP: r.isUDP, LocalPort: parseAddress(r.local).Port()}
				if !s.UDP {
					s.Remote = parseAddress(r.remote)
				}
				owners[s] = key
			} else if r.isUDP {
				s := Socket{UDP: true, LocalPort: parseAddress(r.local).Port()}
				if _, isShared := owners[s]; !isShared {
					owners[s] = NoOwner
				}
			}
		}
	}
	return owners
}

// socketsOf returns the file descriptors of the sockets of some processes, by inode.
func socketsOf(pids ...int) map[string][]int {
	sockets := map[string][]int{}
	for _, pid := range pids {
		dir := dirOf(pid) + "/fd/"
		files, _ := os.ReadDir(dir) // it may have ended
		for _, file := range files {
			target, _ := os.Readlink(dir + file.Name())
			if inode, ok := strings.CutPrefix(strings.TrimSuffix(target, "]"), "socket:["); ok {
				number, _ := strconv.Atoi(file.Name())
				sockets[inode] = append(sockets[inode], number)
			}
		}
	}
	return sockets
}

func readListeners(dir, table string) (found []Listener) {
	for r := range readTable(dir, table) {
		if r.state == stateListening || r.isUDP && r.state == stateUnconnected {
			found = append(found, Listener{Address: parseAddress(r.local), UDP: r.isUDP, inode: r.inode})
		} else if !r.isUDP {
			break // listeners come first, and there may be very many connections
		}
	}
	return found
}

type socketRow struct {
	local, remote, state, uid, inode string
	isUDP                            bool
}

// readTable reads a table of sockets, such as tcp6, in the network namespace of a folder in /proc.
func readTable(dir, table string) iter.Seq[socketRow] {
	return func(yield func(socketRow) bool) {
		file, err := os.Open(dir + "/net/" + table)
		if err != nil {
			return // a kernel without IPv6
		}
		defer file.Close()
		lines := bufio.NewScanner(file)
		for lines.Scan(); lines.Scan(); { // after the heading
			f := strings.Fields(lines.Text())
			if len(f) >= 10 && !yield(socketRow{f[1], f[2], f[3], f[7], f[9], strings.HasPrefix(table, "udp")}) {
				return
			}
		}
	}
}

// parseAddress reads hexadecimal words in the byte order of the host, a colon and a port.
func parseAddress(text string) netip.AddrPort {
	words, portText, _ := strings.Cut(text, ":")
	raw, _ := hex.DecodeString(words)
	for word := range slices.Chunk(raw, 4) {
		binary.NativeEndian.PutUint32(word, binary.BigEndian.Uint32(word))
	}
	address, _ := netip.AddrFromSlice(raw)
	port, _ := strconv.ParseUint(portText, 16, 16)
	return netip.AddrPortFrom(address.Unmap(), uint16(port))
}
