package procs

import (
	"encoding/binary"
	"errors"
	"net/netip"
	"slices"
	"strconv"

	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// Connection is one end of a TCP connection, which a process still has open.
type Connection struct {
	Local, Remote netip.AddrPort
	UID           int // of its owner

	inode string
}

// FindConnection returns the socket with two addresses, in the network namespace of the calling thread.
func FindConnection(local, remote netip.AddrPort) (Connection, bool) {
	local = netip.AddrPortFrom(local.Addr().Unmap(), local.Port())
	remote = netip.AddrPortFrom(remote.Addr().Unmap(), remote.Port())
	family := byte(unix.AF_INET6)
	if local.Addr().Is4() { // this also finds a socket of IPv6 that speaks IPv4
		family = unix.AF_INET
	}
	isWanted := func(c Connection) bool { return c.Local == local && c.Remote == remote }
	found, err := queryConnections(family, local, remote)
	if err != nil { // the kernel reports a missing module like a missing socket
		found = readConnections()
	}
	if i := slices.IndexFunc(found, isWanted); i >= 0 {
		return found[i], true
	}
	return Connection{}, false
}

// Connections returns all in the network namespace of the calling thread.
func Connections() []Connection {
	v4, errV4 := queryConnections(unix.AF_INET, netip.AddrPort{}, netip.AddrPort{})
	v6, errV6 := queryConnections(unix.AF_INET6, netip.AddrPort{}, netip.AddrPort{})
	if errors.Join(errV4, errV6) != nil {
		return readConnections()
	}
	return append(v4, v6...)
}

// HeldBy returns those of some connections that a process has open.
func HeldBy(pid int, among ...Connection) []Connection {
	own := socketsOf(pid)
	return slices.DeleteFunc(slices.Clone(among), func(c Connection) bool { return own[c.inode] == nil })
}

// The layouts of inet_diag_sockid, inet_diag_req_v2 and inet_diag_msg in sock_diag(7).
const (
	idRemotePort, idLocal, idRemote, idCookie = 2, 4, 20, 40
	queryID, querySize                        = 8, 56
	answerID, answerUID, answerInode          = 4, 64, 68
	answerSize                                = 72
)

// queryConnections asks for one socket, or without addresses for all. The kernel may answer the first question with a listener.
func queryConnections(family byte, local, remote netip.AddrPort) (found []Connection, _ error) {
	const established = 1
	query := make([]byte, querySize)
	query[0] = family
	query[1] = unix.IPPROTO_TCP
	binary.NativeEndian.PutUint32(query[4:], 1<<established)
	flags := unix.NLM_F_DUMP
	if local.IsValid() {
		flags = 0
		id := query[queryID:]
		binary.BigEndian.PutUint16(id, local.Port())
		binary.BigEndian.PutUint16(id[idRemotePort:], remote.Port())
		copy(id[idLocal:], local.Addr().AsSlice())
		copy(id[idRemote:], remote.Addr().AsSlice())
		binary.NativeEndian.PutUint64(id[idCookie:], ^uint64(0)) // any
	}
	request := nl.NewNetlinkRequest(nl.SOCK_DIAG_BY_FAMILY, flags)
	request.AddRawData(query)
	answers, err := request.Execute(unix.NETLINK_INET_DIAG, nl.SOCK_DIAG_BY_FAMILY)
	for _, answer := range answers {
		if len(answer) < answerSize {
			return nil, errors.New("an answer of sock_diag is too short")
		}
		if c := parseConnection(answer); c.isOpen() {
			found = append(found, c)
		}
	}
	return found, err
}

// isOpen leaves out a socket that its process has closed. It has no owner, and shows as root's.
func (c Connection) isOpen() bool { return c.inode != "0" }

func parseConnection(answer []byte) Connection {
	id := answer[answerID:]
	address := func(ip, port []byte) netip.AddrPort {
		if answer[0] == unix.AF_INET {
			return netip.AddrPortFrom(netip.AddrFrom4([4]byte(ip)), binary.BigEndian.Uint16(port))
		}
		return netip.AddrPortFrom(netip.AddrFrom16([16]byte(ip)).Unmap(), binary.BigEndian.Uint16(port))
	}
	return Connection{
		Local:  address(id[idLocal:], id),
		Remote: address(id[idRemote:], id[idRemotePort:]),
		UID:    int(binary.NativeEndian.Uint32(answer[answerUID:])),
		inode:  strconv.Itoa(int(binary.NativeEndian.Uint32(answer[answerInode:]))),
	}
}

func readConnections() (found []Connection) {
	for _, table := range []string{"tcp", "tcp6"} {
		for r := range readTable(ownDir, table) {
			uid, err := strconv.Atoi(r.uid)
			c := Connection{Local: parseAddress(r.local), Remote: parseAddress(r.remote), UID: uid, inode: r.inode}
			if err == nil && r.state != stateListening && c.isOpen() {
				found = append(found, c)
			}
		}
	}
	return found
}
