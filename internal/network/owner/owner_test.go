package owner_test

import (
	"errors"
	"net"
	"net/netip"
	"os"
	"syscall"
	"testing"

	"chaosctl/internal/linux/procs"
	"chaosctl/internal/network/owner"
)

func TestPeerIsFoundOnlyWhileItIsOpen(t *testing.T) {
	port, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer port.Close()
	for name, family := range map[string]int{"IPv4": syscall.AF_INET, "IPv6 with a mapped address": syscall.AF_INET6} {
		number := port.Addr().(*net.TCPAddr).Port
		var to syscall.Sockaddr = &syscall.SockaddrInet4{Port: number, Addr: [4]byte{127, 0, 0, 1}}
		if family == syscall.AF_INET6 {
			to = &syscall.SockaddrInet6{Port: number, Addr: netip.MustParseAddr("::ffff:127.0.0.1").As16()}
		}
		client, err := syscall.Socket(family, syscall.SOCK_STREAM, 0)
		if errors.Is(err, syscall.EAFNOSUPPORT) {
			continue
		}
		if err := errors.Join(err, syscall.Connect(client, to)); err != nil {
			t.Fatal(err)
		}
		conn, err := port.Accept()
		if err != nil {
			t.Fatal(err)
		}
		peer, isFound := owner.PeerOf(conn)
		holder, _ := new(procs.HolderFinder).Find(peer, func(int) bool { return true })
		if !isFound || peer.UID != os.Geteuid() || holder != os.Getpid() || !owner.Admits(conn) {
			t.Errorf("%s: the peer is %+v, of process %d", name, peer, holder)
		}
		syscall.Close(client)
		if owner.Admits(conn) {
			t.Errorf("%s: a closed socket, which shows as root's, is admitted", name)
		}
		conn.Close()
	}
}
