package links

import (
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"net/netip"
	"os"

	"golang.org/x/sys/unix"

	"chaosctl/internal/network/nfqueue"
)

const (
	copiedBytes = 96      // enough for the headers of IP and TCP
	bufferSize  = 8 << 20 // for announcements that were not read yet
	firstNumber = 1 << 15 // numbers are random, because other programs may have queues
)

// queue gets the packets of an NFQUEUE rule, which wait in the kernel for their verdicts. A full queue drops packets instead of
// letting them pass, because a cut must not leak.
type queue struct {
	nfqueue.Socket
	file *os.File // of the socket; closing it ends serve
}

// packet is a TCP segment or a datagram that waits in a queue.
type packet struct {
	id                         uint32
	isOutgoing                 bool
	isUDP, opens               bool // it is the first one of a connection
	isHandshake, isEstablished bool // a reset is neither
	from, to                   netip.AddrPort
}

func openQueue() (q *queue, err error) {
	for range 3 {
		var socket nfqueue.Socket
		socket, err = nfqueue.Bind(firstNumber+rand.N[uint16](firstNumber), nfqueue.Options{Copied: copiedBytes, Buffer: bufferSize, WholeSegments: true})
		if err == nil {
			return &queue{Socket: socket, file: os.NewFile(uintptr(socket.FD), "netfilter queue")}, nil
		}
	}
	return nil, err
}

// decide lets a packet pass or drops it. If the queue is closed, the kernel has dropped it.
func (q *queue) decide(id uint32, passes bool) {
	if open, err := q.file.SyscallConn(); err == nil { // it keeps the descriptor from being closed and reused meanwhile
		_ = open.Control(func(uintptr) { _ = q.Decide(id, passes) })
	}
}

// serve passes on packets until the socket is closed.
func (q *queue) serve(handle func(packet)) {
	for buffer := make([]byte, os.Getpagesize()); ; {
		size, err := q.file.Read(buffer)
		if errors.Is(err, os.ErrClosed) {
			return
		}
		packets, _ := nfqueue.Packets(buffer, size) // none after ENOBUFS, when the kernel has dropped packets
		for _, queued := range packets {
			p := packet{id: queued.ID, isOutgoing: queued.IsOutgoing}
			p.parseHeaders(queued.Content)
			handle(p)
		}
	}
}

// parseHeaders leaves the addresses zero if it does not understand the headers.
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
	const flags, syn, rst, ack = 13, 0x02, 0x04, 0x10
	switch {
	case protocol == unix.IPPROTO_TCP && len(transport) > flags:
		p.opens = transport[flags]&(syn|ack) == syn
		p.isHandshake, p.isEstablished = transport[flags]&syn != 0, transport[flags]&(syn|rst) == 0
	case protocol == unix.IPPROTO_UDP && len(transport) >= 4:
		p.isUDP = true
	default:
		return
	}
	p.from, p.to = netip.AddrPortFrom(from, binary.BigEndian.Uint16(transport)), netip.AddrPortFrom(to, binary.BigEndian.Uint16(transport[2:]))
}
