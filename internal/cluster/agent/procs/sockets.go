package procs

import (
	"bufio"
	"encoding/binary"
	"encoding/hex"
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

// Socket states in /proc/net/tcp and /proc/net/udp.
const (
	stateListening   = "0A"
	stateUnconnected = "07"
)

// Listeners returns all of this host.
func Listeners() []Listener {
	return slices.Concat(tcpListeners(unix.AF_INET, "tcp"), tcpListeners(unix.AF_INET6, "tcp6"), readListeners("udp", true), readListeners("udp6", true))
}

// tcpListeners asks sock_diag(7) if the kernel has it. The table in /proc takes milliseconds, even without connections.
func tcpListeners(family byte, table string) (found []Listener) {
	const requestSize, answerSize, listening = 56, 72, 10 // of inet_diag_req_v2 and inet_diag_msg; TCP_LISTEN
	query := binary.NativeEndian.AppendUint32([]byte{family, unix.IPPROTO_TCP, 0, 0}, 1<<listening)
	request := nl.NewNetlinkRequest(nl.SOCK_DIAG_BY_FAMILY, unix.NLM_F_DUMP)
	request.AddRawData(append(query, make([]byte, requestSize-len(query))...))
	answers, err := request.Execute(unix.NETLINK_INET_DIAG, nl.SOCK_DIAG_BY_FAMILY)
	if err != nil || slices.ContainsFunc(answers, func(a []byte) bool { return len(a) < answerSize }) {
		return readListeners(table, false)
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
	return found
}

// ListenersOf returns those of some processes.
func ListenersOf(pids []int) []Listener {
	own := map[string]bool{}
	for _, pid := range pids {
		dir := dirOf(pid) + "/fd/"
		files, _ := os.ReadDir(dir) // it may have ended
		for _, file := range files {
			target, _ := os.Readlink(dir + file.Name())
			own[target] = true
		}
	}
	return slices.DeleteFunc(Listeners(), func(l Listener) bool { return !own["socket:["+l.inode+"]"] })
}

func readListeners(table string, isUDP bool) []Listener {
	file, err := os.Open("/proc/net/" + table)
	if err != nil {
		return nil // a kernel without IPv6
	}
	defer file.Close()
	var found []Listener
	lines := bufio.NewScanner(file)
	for lines.Scan(); lines.Scan(); { // after the heading
		fields := strings.Fields(lines.Text())
		switch {
		case len(fields) < 10:
		case isUDP && fields[3] == stateUnconnected, !isUDP && fields[3] == stateListening:
			found = append(found, Listener{Address: parseAddress(fields[1]), UDP: isUDP, inode: fields[9]})
		case !isUDP:
			return found // listeners come first, and there may be very many connections
		}
	}
	return found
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
