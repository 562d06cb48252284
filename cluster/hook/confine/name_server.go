package confine

import (
	"errors"
	"net"
	"net/netip"
	"strings"

	"golang.org/x/net/dns/dnsmessage"
	"golang.org/x/sys/unix"

	"chaosctl/internal/network/dnsanswer"
)

const dnsPort = 53

// nameServer refuses each query that a function does not answer. It stands in for the real one, so that a result names
// api.example.com and not the address of a resolver.
type nameServer struct {
	socket *net.UDPConn
	ended  chan struct{}
}

// startNameServer calls a function with the name in each query, before its response.
func startNameServer(resolve func(name string) []netip.Addr) (*nameServer, error) {
	socket, err := net.ListenUDP("udp4", net.UDPAddrFromAddrPort(netip.AddrPortFrom(loopback(), 0)))
	if err != nil {
		return nil, err
	}
	s := &nameServer{socket: socket, ended: make(chan struct{})}
	go s.serve(resolve)
	return s, nil
}

// maxQuery is the size in bytes of the largest query without extensions (RFC 1035).
const maxQuery = 512

func (s *nameServer) serve(resolve func(name string) []netip.Addr) {
	defer close(s.ended)
	datagram := make([]byte, maxQuery)
	for {
		size, client, err := s.socket.ReadFromUDPAddrPort(datagram)
		if err != nil {
			return
		}
		var message dnsmessage.Message
		if message.Unpack(datagram[:size]) != nil || len(message.Questions) == 0 {
			continue
		}
		message.Response = true
		message.RecursionAvailable = true
		if !dnsanswer.Add(&message, resolve) {
			message.RCode = dnsmessage.RCodeRefused
		}
		if response, err := message.Pack(); err == nil {
			_, _ = s.socket.WriteToUDPAddrPort(response, client) // the client may have ended
		}
	}
}

// isInDomain reports whether a query asks for a name, to which the resolver may have added a search domain.
func isInDomain(query, name string) bool { return strings.HasPrefix(query+".", name+".") }

// connect returns a socket for a command.
func (s *nameServer) connect(family int) (socket int, err error) {
	socket, err = unix.Socket(family, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return 0, err
	}
	if _, err := connectTo(socket, family, s.socket.LocalAddr().(*net.UDPAddr).AddrPort()); err != nil {
		return 0, errors.Join(err, unix.Close(socket))
	}
	return socket, nil
}

func (s *nameServer) close() {
	_ = s.socket.Close()
	<-s.ended
}
