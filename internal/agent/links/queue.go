package links

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"os"
	"syscall"

	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// From linux/netfilter/nfnetlink_queue.h.
const (
	queuePacket  = unix.NFNL_SUBSYS_QUEUE << 8
	queueVerdict = queuePacket + 1
	queueConfig  = queuePacket + 2

	packetHeader  = 1 // attributes of queuePacket; the header has the id, the protocol and the hook
	packetPayload = 10
	verdictHeader = 2

	configCommand   = 1 // attributes of queueConfig
	configCopy      = 2
	configMaxLength = 3
	configMask      = 4
	configFlags     = 5

	commandBind  = 1
	copyContent  = 2
	wholeSegment = 4 // large TCP segments stay whole
)

const (
	copiedBytes = 96      // enough for the headers of IP and TCP
	maxHeld     = 1e5     // packets in the kernel's queue; it drops further ones
	bufferSize  = 8 << 20 // for announcements that were not read yet
	firstNumber = 1 << 15 // numbers are random, because other programs may have queues
)

// queue gets the packets of an NFQUEUE rule, which wait in the kernel for their verdicts. A full queue drops packets instead of
// letting them pass, because a cut must not leak.
type queue struct {
	number uint16
	socket *os.File
}

// packet is a TCP segment or a datagram that waits in a queue.
type packet struct {
	id           uint32
	isOutgoing   bool
	isUDP, opens bool // it is the first one of a connection
	from, to     netip.AddrPort
}

func bigEndian(n uint32) []byte { return binary.BigEndian.AppendUint32(nil, n) }

func openQueue() (*queue, error) {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.NETLINK_NETFILTER)
	if err != nil {
		return nil, fmt.Errorf("open a netfilter queue: %w", err)
	}
	_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUFFORCE, bufferSize) // the default lasts for all but bursts
	q := &queue{socket: os.NewFile(uintptr(fd), "netfilter queue")}
	for range 3 {
		q.number = firstNumber + rand.N[uint16](firstNumber)
		if err = q.bind(); err == nil {
			return q, nil
		}
	}
	return nil, errors.Join(fmt.Errorf("open a netfilter queue (it needs root, and CONFIG_NETFILTER_NETLINK_QUEUE): %w", err), q.socket.Close())
}

func (q *queue) bind() error {
	err := q.send(queueConfig, unix.NLM_F_ACK,
		nl.NewRtAttr(configCommand, []byte{commandBind, 0, 0, 0}),
		nl.NewRtAttr(configCopy, append(bigEndian(copiedBytes), copyContent)),
		nl.NewRtAttr(configMaxLength, bigEndian(maxHeld)),
		nl.NewRtAttr(configMask, bigEndian(wholeSegment)),
		nl.NewRtAttr(configFlags, bigEndian(wholeSegment)))
	if err != nil {
		return err
	}
	messages, err := q.receive(make([]byte, os.Getpagesize()))
	switch {
	case err != nil:
		return err
	case len(messages) == 0 || messages[0].Header.Type != unix.NLMSG_ERROR || len(messages[0].Data) < 4:
		return errors.New("the kernel gave an unexpected answer")
	}
	if code := int32(binary.NativeEndian.Uint32(messages[0].Data)); code != 0 { //nolint:gosec // it is signed
		return unix.Errno(-code) //nolint:gosec // and negative
	}
	return nil
}

func (q *queue) send(kind, flags int, attributes ...*nl.RtAttr) error {
	request := nl.NewNetlinkRequest(kind, flags)
	request.AddData(&nl.Nfgenmsg{NfgenFamily: unix.AF_UNSPEC, Version: unix.NFNETLINK_V0, ResId: nl.Swap16(q.number)})
	for _, a := range attributes {
		request.AddData(a)
	}
	_, err := q.socket.Write(request.Serialize())
	return err
}

func (q *queue) receive(buffer []byte) ([]syscall.NetlinkMessage, error) {
	size, err := q.socket.Read(buffer)
	if err != nil {
		return nil, err
	}
	return syscall.ParseNetlinkMessage(buffer[:(size+3)&^3]) // it expects the padding that the content of a packet lacks
}

// decide lets a packet pass or drops it. If the queue is closed, the kernel has dropped it.
func (q *queue) decide(id uint32, passes bool) {
	verdict := uint32(0)
	if passes {
		verdict = 1
	}
	_ = q.send(queueVerdict, 0, nl.NewRtAttr(verdictHeader, append(bigEndian(verdict), bigEndian(id)...)))
}

// serve passes on packets until the socket is closed.
func (q *queue) serve(handle func(packet)) {
	for buffer := make([]byte, os.Getpagesize()); ; {
		messages, err := q.receive(buffer)
		if errors.Is(err, os.ErrClosed) {
			return
		}
		for _, m := range messages { // none after ENOBUFS, when the kernel has dropped packets
			if m.Header.Type == queuePacket && len(m.Data) >= nl.SizeofNfgenmsg {
				handle(parsePacket(m.Data[nl.SizeofNfgenmsg:]))
			}
		}
	}
}

// parsePacket leaves the addresses zero if it does not understand the headers.
func parsePacket(message []byte) (p packet) {
	for len(message) >= unix.SizeofNlAttr { // the last attribute has no padding
		size, kind := int(binary.NativeEndian.Uint16(message)), binary.NativeEndian.Uint16(message[2:])
		if size < unix.SizeofNlAttr || size > len(message) {
			break
		}
		switch value := message[unix.SizeofNlAttr:size]; {
		case kind == packetHeader && len(value) >= 7:
			p.id, p.isOutgoing = binary.BigEndian.Uint32(value), value[6] == unix.NF_INET_LOCAL_OUT
		case kind == packetPayload:
			p.parseHeaders(value)
		}
		message = message[min(len(message), (size+3)&^3):]
	}
	return p
}

func (p *packet) parseHeaders(ip []byte) {
	var from, to netip.Addr
	var protocol byte
	var transport []byte
	switch {
	case len(ip) >= 20 && ip[0]>>4 == 4:
		from, to = netip.AddrFrom4([4]byte(ip[12:])), netip.AddrFrom4([4]byte(ip[16:]))
		protocol, transport = ip[9], ip[min(len(ip), 4*int(ip[0]&0xf)):]
	case len(ip) >= 40 && ip[0]>>4 == 6:
		from, to = netip.AddrFrom16([16]byte(ip[8:])), netip.AddrFrom16([16]byte(ip[24:]))
		protocol, transport = ip[6], ip[40:]
	}
	const flags, syn, ack = 13, 0x02, 0x10
	switch {
	case protocol == unix.IPPROTO_TCP && len(transport) > flags:
		p.opens = transport[flags]&(syn|ack) == syn
	case protocol == unix.IPPROTO_UDP && len(transport) >= 4:
		p.isUDP = true
	default:
		return
	}
	p.from, p.to = netip.AddrPortFrom(from, binary.BigEndian.Uint16(transport)), netip.AddrPortFrom(to, binary.BigEndian.Uint16(transport[2:]))
}
