package relay

import (
	"net"
	"os"
	"slices"
	"strconv"

	"chaosctl/internal/sys/procs"
)

// PeerOf returns the other end of a connection, if that is in the network namespace of the calling thread.
func PeerOf(conn *net.TCPConn) (procs.Connection, bool) {
	return procs.FindConnection(conn.RemoteAddr().(*net.TCPAddr).AddrPort(), conn.LocalAddr().(*net.TCPAddr).AddrPort())
}

// IsOfThisUser keeps other users of the host out, apart from root. A database under test may let anyone run programs as its owner.
func IsOfThisUser(conn *net.TCPConn) bool {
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
