package relay

import (
	"errors"
	"net"
	"net/netip"
	"os"
	"sync"
	"time"
)

const (
	maxDatagram = 1 << 16
	// senderIdleTime is the time without a response after which a sender loses its socket. Its next datagram gets a new one.
	senderIdleTime = time.Minute
)

// Datagrams passes the datagrams that arrive at a socket on to a server, and its responses back. The function dial opens a socket to the
// server for each sender. Datagrams returns once the first socket is closed.
func Datagrams(socket *net.UDPConn, dial func() (*net.UDPConn, error)) {
	var servers sync.Map // by the address of the sender
	var responders sync.WaitGroup
	defer responders.Wait()
	defer servers.Range(func(_, server any) bool {
		_ = server.(*net.UDPConn).Close()
		return true
	})
	datagram := make([]byte, maxDatagram)
	for {
		size, sender, err := socket.ReadFromUDPAddrPort(datagram)
		if err != nil {
			return
		}
		server, isKnown := servers.Load(sender)
		if !isKnown {
			opened, err := dial()
			if err != nil { // the datagram is lost
				continue
			}
			server = opened
			servers.Store(sender, opened)
			responders.Go(func() {
				passResponses(opened, socket, sender)
				servers.Delete(sender)
				_ = opened.Close()
			})
		}
		_, _ = server.(*net.UDPConn).Write(datagram[:size]) // the server may be down
	}
}

func passResponses(server, socket *net.UDPConn, sender netip.AddrPort) {
	response := make([]byte, maxDatagram)
	for {
		_ = server.SetReadDeadline(time.Now().Add(senderIdleTime)) // the read reports a closed socket
		size, err := server.Read(response)
		if errors.Is(err, net.ErrClosed) || errors.Is(err, os.ErrDeadlineExceeded) {
			return
		}
		if err == nil {
			_, _ = socket.WriteToUDPAddrPort(response[:size], sender)
		}
	}
}
