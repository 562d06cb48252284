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
	return slices.Concat(readListeners("tcp", false), readListeners("tcp6", false), readListeners("udp", true), readListeners("udp6", true))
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
