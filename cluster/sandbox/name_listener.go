package sandbox

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"sync"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

const (
	dnsPort      = 53
	maxQuerySize = 4096
)

// resolverAddress is that of Docker's name server. Configurations of nginx and HAProxy often name it.
func resolverAddress() net.IP { return net.IPv4(127, 0, 0, 11).To4() }

// routeLoopbackAddresses lets packets for resolverAddress cross the links of the calling thread's namespace.
func routeLoopbackAddresses() error { return setSysctl("ipv4/conf/all/route_localnet", "1") }

// changeResolverRoutes adds or deletes the route from each node to resolverAddress. With a socket in the node instead, its service
// could not listen on port 53.
func changeResolverRoutes(nodes []*node, change func(*netlink.Handle, *netlink.Route) error) error {
	for i, m := range nodes {
		route := &netlink.Route{
			Dst: &net.IPNet{IP: resolverAddress(), Mask: net.CIDRMask(32, 32)}, Gw: address(hubHost), Src: m.address, LinkIndex: m.link,
			Table: unix.RT_TABLE_LOCAL, // it has the route to 127.0.0.0/8, and comes first
		}
		if err := change(m.handle, route); err != nil && !errors.Is(err, unix.ESRCH) { // a link that goes down loses its routes
			return fmt.Errorf("change the route from node %d to the name server: %w", i, err)
		}
	}
	return nil
}

// responder returns the response to a DNS query, or nil for none.
type responder func(query []byte, from netip.Addr) []byte

// listen serves queries at resolverAddress, over UDP and TCP.
func (respond responder) listen() (stop func() error, err error) {
	datagrams, err := net.ListenUDP("udp4", &net.UDPAddr{IP: resolverAddress(), Port: dnsPort})
	if err != nil {
		return nil, err
	}
	streams, err := net.ListenTCP("tcp4", &net.TCPAddr{IP: resolverAddress(), Port: dnsPort})
	if err != nil {
		return nil, errors.Join(err, datagrams.Close())
	}
	ctx, cancel := context.WithCancel(context.Background())
	var serving sync.WaitGroup
	serving.Go(func() { respond.serveUDP(datagrams) })
	serving.Go(func() {
		for ctx.Err() == nil {
			if conn, err := streams.Accept(); err == nil {
				serving.Go(func() { respond.serveTCP(ctx, conn) })
			}
		}
	})
	return func() error {
		defer serving.Wait()
		cancel()
		return errors.Join(datagrams.Close(), streams.Close())
	}, nil
}

func (respond responder) serveUDP(conn *net.UDPConn) {
	buffer := make([]byte, maxQuerySize)
	for {
		size, from, err := conn.ReadFromUDPAddrPort(buffer)
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			continue
		}
		if response := respond(buffer[:size], from.Addr()); response != nil {
			_, _ = conn.WriteToUDPAddrPort(response, from) // the resolver asks again
		}
	}
}

// serveTCP serves one connection. Each message follows its length (RFC 1035, 4.2.2).
func (respond responder) serveTCP(ctx context.Context, conn net.Conn) {
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	from := conn.RemoteAddr().(*net.TCPAddr).AddrPort().Addr()
	for {
		var size uint16
		if err := binary.Read(conn, binary.BigEndian, &size); err != nil {
			return
		}
		query := make([]byte, size)
		if _, err := io.ReadFull(conn, query); err != nil {
			return
		}
		if response := respond(query, from); response != nil {
			length := binary.BigEndian.AppendUint16(nil, uint16(len(response)))
			_, _ = conn.Write(append(length, response...)) // the next read fails too
		}
	}
}
