package profiler

import (
	"cmp"
	"encoding/binary"
	"net/netip"
	"os"
	"regexp"
	"slices"
	"sync"
	"time"

	"golang.org/x/net/ipv4"
	"golang.org/x/sys/unix"

	"chaosctl/cluster/lab"
	"chaosctl/internal/linux/procs"
	"chaosctl/metrics/profile"
)

const (
	// snapLength holds the longest headers of IP and TCP, and the start of a request.
	snapLength = 140
	// readInterval lets packets queue up, so that they do not each wake this process.
	readInterval = 20 * time.Millisecond
	queueBytes   = 4 << 20
)

var httpRequest = regexp.MustCompile(`^(GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS) /`)

// sniffer reads the headers of the packets that pass the bridge of the sandbox.
type sniffer struct {
	roles   map[netip.Addr]string
	servers map[netip.AddrPort]bool
	isHTTP  map[profile.Link]bool // by the link with the protocol TCP or UDP

	stopping chan struct{}
	reader   sync.WaitGroup
}

func newSniffer() *sniffer {
	return &sniffer{roles: map[netip.Addr]string{}, servers: map[netip.AddrPort]bool{}, isHTTP: map[profile.Link]bool{}, stopping: make(chan struct{})}
}

func startSniffer(nodes []lab.Node) (*sniffer, error) {
	s := newSniffer()
	config := nodes[0].Config()
	for node, text := range config.Addresses {
		address, err := netip.ParseAddr(text)
		if err != nil {
			return nil, err
		}
		s.roles[address] = config.Roles.Of(node).Name
		s.addListeners(nodes[node], address)
	}
	allProtocols := binary.NativeEndian.Uint16([]byte{0, unix.ETH_P_ALL}) // in network byte order
	socket, err := unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, int(allProtocols))
	if err != nil {
		return nil, os.NewSyscallError("open a packet socket", err)
	}
	// Without these options, the socket sees each packet twice, and drops more in a burst.
	_ = unix.SetsockoptInt(socket, unix.SOL_PACKET, unix.PACKET_IGNORE_OUTGOING, 1)
	_ = unix.SetsockoptInt(socket, unix.SOL_SOCKET, unix.SO_RCVBUF, queueBytes)
	s.reader.Go(func() {
		s.read(socket)
		_ = unix.Close(socket)
	})
	return s, nil
}

// addListeners finds the servers of connections that are open already. For later ones, the first packet shows the server.
func (s *sniffer) addListeners(n lab.Node, address netip.Addr) {
	if !n.Running() {
		return
	}
	if pids, _ := n.Process().PIDs(); len(pids) > 0 { // else it has just ended
		for _, l := range procs.ListenersIn(pids[0]) {
			if !l.UDP {
				s.servers[netip.AddrPortFrom(address, l.Address.Port())] = true
			}
		}
	}
}

func (s *sniffer) read(socket int) {
	const maxBatch = 10_000
	packet := make([]byte, snapLength)
	ticks := time.Tick(readInterval)
	for isLast := false; !isLast; {
		select {
		case <-ticks:
		case <-s.stopping:
			isLast = true
		}
		for range maxBatch {
			n, err := unix.Read(socket, packet)
			if err != nil { // the queue is empty
				break
			}
			s.addPacket(packet[:n])
		}
	}
}

func (s *sniffer) addPacket(packet []byte) {
	header, err := ipv4.ParseHeader(packet)
	if err != nil || header.Version != ipv4.Version || header.FragOff != 0 {
		return
	}
	source, _ := netip.AddrFromSlice(header.Src.To4())
	destination, _ := netip.AddrFromSlice(header.Dst.To4())
	from, isFromNode := s.roles[source]
	to, isToNode := s.roles[destination]
	switch {
	case !isFromNode || !isToNode:
	case header.Protocol == unix.IPPROTO_UDP:
		s.addLink(profile.Link{From: from, To: to, Protocol: profile.UDP}, false)
	case header.Protocol == unix.IPPROTO_TCP:
		s.addSegment(source, destination, packet[header.Len:])
	}
}

// addSegment records a link once it carries data. See RFC 9293 for the header.
func (s *sniffer) addSegment(source, destination netip.Addr, segment []byte) {
	const (
		portAt    = 2
		lengthAt  = 12
		flagsAt   = 13
		syn       = 0x02
		ack       = 0x10
		minLength = 20
	)
	if len(segment) < minLength {
		return
	}
	sender := netip.AddrPortFrom(source, binary.BigEndian.Uint16(segment))
	receiver := netip.AddrPortFrom(destination, binary.BigEndian.Uint16(segment[portAt:]))
	data := segment[min(len(segment), int(segment[lengthAt]>>4)*4):]
	link := func(client, server netip.AddrPort) profile.Link {
		return profile.Link{From: s.roles[client.Addr()], To: s.roles[server.Addr()], Port: int(server.Port()), Protocol: profile.TCP}
	}
	switch {
	case segment[flagsAt]&(syn|ack) == syn:
		s.servers[receiver] = true
	case len(data) == 0:
	case s.servers[receiver]:
		s.addLink(link(sender, receiver), httpRequest.Match(data))
	case s.servers[sender]:
		s.addLink(link(receiver, sender), false)
	}
}

func (s *sniffer) addLink(link profile.Link, isHTTP bool) {
	if wasHTTP, isKnown := s.isHTTP[link]; isKnown || len(s.isHTTP) < profile.MaxLinks {
		s.isHTTP[link] = wasHTTP || isHTTP
	}
}

func (s *sniffer) stop() (links []profile.Link) {
	close(s.stopping)
	s.reader.Wait()
	for link, isHTTP := range s.isHTTP {
		if isHTTP {
			link.Protocol = profile.HTTP
		}
		links = append(links, link)
	}
	slices.SortFunc(links, func(a, b profile.Link) int {
		return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.To, b.To), cmp.Compare(a.Port, b.Port))
	})
	return links
}
