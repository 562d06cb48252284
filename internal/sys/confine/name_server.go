package confine

import (
	"errors"
	"net"
	"net/netip"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

const dnsPort = 53

// nameServer refuses each query. It stands in for the real one, so that a result names api.example.com and not the address of a resolver.
type nameServer struct {
	socket *net.UDPConn
	ended  chan struct{}
}

// startNameServer calls a function with the name in each query, before its response.
func startNameServer(refuse func(name string)) (*nameServer, error) {
	socket, err := net.ListenUDP("udp4", net.UDPAddrFromAddrPort(netip.AddrPortFrom(loopback(), 0)))
	if err != nil {
		return nil, err
	}
	s := &nameServer{socket: socket, ended: make(chan struct{})}
	go s.serve(refuse)
	return s, nil
}

// From RFC 1035, section 4.1.1.
const (
	dnsHeaderSize = 12
	dnsMaxSize    = 512
	dnsFlags      = 2
	dnsIsResponse = 0x80
	dnsCode       = 3
	dnsRefused    = 5
)

func (s *nameServer) serve(refuse func(name string)) {
	defer close(s.ended)
	ownName, _ := os.Hostname() // Java and git ask for it, and need no answer
	message := make([]byte, dnsMaxSize)
	for {
		size, client, err := s.socket.ReadFromUDPAddrPort(message)
		if err != nil {
			return
		}
		if size <= dnsHeaderSize {
			continue
		}
		name := questionOf(message[dnsHeaderSize:size])
		if !isInDomain(name, ownName) && !strings.HasSuffix(name, ".arpa") {
			refuse(name)
		}
		message[dnsFlags] |= dnsIsResponse
		message[dnsCode] = dnsRefused
		_, _ = s.socket.WriteToUDPAddrPort(message[:size], client) // the client may have ended
	}
}

func questionOf(labels []byte) string {
	var parts []string
	for len(labels) > 0 && labels[0] > 0 && int(labels[0]) < len(labels) {
		end := 1 + int(labels[0])
		parts = append(parts, string(labels[1:end]))
		labels = labels[end:]
	}
	return strings.Join(parts, ".")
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
