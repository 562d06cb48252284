// Package owner keeps the other users of a host out of a server that has no key or token. Every user can connect to a port on loopback,
// but the kernel knows whose socket is at the other end.
package owner

import (
	"net"
	"os"
	"slices"
	"strconv"

	"chaosctl/internal/linux/procs"
)

// PeerOf returns the other end of a TCP connection, if that is in the network namespace of the calling thread.
func PeerOf(conn net.Conn) (procs.Connection, bool) {
	remote, isTCP := conn.RemoteAddr().(*net.TCPAddr)
	if !isTCP {
		return procs.Connection{}, false
	}
	return procs.FindConnection(remote.AddrPort(), conn.LocalAddr().(*net.TCPAddr).AddrPort())
}

// Admits reports whether a TCP connection comes from this host, and from root, the user of this process, or the user who has started it
// with sudo.
func Admits(conn net.Conn) bool {
	// A user namespace shows all users that it does not know as this one.
	const overflowID = 65534
	peer, isFound := PeerOf(conn)
	admitted := []string{"0", strconv.Itoa(os.Geteuid()), os.Getenv("SUDO_UID")}
	if !isFound || !slices.Contains(admitted, strconv.Itoa(peer.UID)) {
		return false
	}
	if peer.UID != overflowID {
		return true
	}
	_, isVisible := new(procs.HolderFinder).Find(peer, func(int) bool { return true })
	return isVisible
}
