package procs

import (
	"bufio"
	"net/netip"
	"os"
	"strings"
)

// Socket identifies a TCP connection of this host, or a UDP socket.
type Socket struct {
	UDP       bool
	LocalPort uint16
	Remote    netip.AddrPort // zero for UDP
}

// SocketOwners returns the sockets of some groups of processes, each with the key of its group.
func SocketOwners(groups map[int][]ID) map[Socket]int {
	byFile := map[string]int{}
	for key, ids := range groups {
		for _, id := range ids {
			dir := dirOf(id.PID) + "/fd/"
			files, _ := os.ReadDir(dir) // it may have ended
			for _, file := range files {
				target, _ := os.Readlink(dir + file.Name())
				byFile[target] = key
			}
		}
	}
	owners := map[Socket]int{}
	for _, table := range []string{"tcp", "tcp6", "udp", "udp6"} {
		file, err := os.Open("/proc/thread-self/net/" + table)
		if err != nil {
			continue // a kernel without IPv6
		}
		for lines := bufio.NewScanner(file); lines.Scan(); {
			fields := strings.Fields(lines.Text())
			if key, isOwned := byFile["socket:["+fields[min(9, len(fields)-1)]+"]"]; isOwned {
				s := Socket{UDP: strings.HasPrefix(table, "udp"), LocalPort: parseAddress(fields[1]).Port()}
				if !s.UDP {
					s.Remote = parseAddress(fields[2])
				}
				owners[s] = key
			}
		}
		_ = file.Close()
	}
	return owners
}
