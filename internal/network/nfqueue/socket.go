package nfqueue

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"syscall"

	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// From linux/netfilter/nfnetlink_queue.h.
const (
	queuePacket  = unix.NFNL_SUBSYS_QUEUE << 8 // the kernel sent a packet to the queue
	queueVerdict = queuePacket + 1
	queueConfig  = queuePacket + 2

	packetHeader  = 1  // attribute of queuePacket: the packet's id, its protocol and the hook
	packetContent = 10 // attribute of queuePacket
	verdictHeader = 2  // attribute of queueVerdict
	verdictMark   = 3  // attribute of queueVerdict

	configCommand   = 1 // attributes of queueConfig
	configCopy      = 2
	configMaxLength = 3
	configMask      = 4
	configFlags     = 5

	commandBind   = 1
	commandUnbind = 2
	copyMetadata  = 1 // without the packet's content
	copyContent   = 2 // with its first bytes
	failOpen      = 1
	wholeSegment  = 4
	verdictDrop   = 0 // NF_DROP
	verdictPass   = 1 // NF_ACCEPT
)

// MaxHeld is the number of packets that fit into the kernel's queue.
const MaxHeld = 1e5

// Options say how the kernel hands over packets.
type Options struct {
	Copied        uint32 // bytes of each packet
	Buffer        int    // bytes for packets that were not read yet; 0 keeps the default
	FailOpen      bool   // packets pass if the queue or the buffer is full; otherwise they are dropped
	WholeSegments bool   // large TCP segments stay whole
}

// Packet waits in the kernel for its verdict.
type Packet struct {
	ID         uint32
	IsOutgoing bool   // a process of this host sent it
	Content    []byte // its first bytes, from the IP header on
}

// Socket is the connection to one queue of the kernel.
type Socket struct {
	FD     int // it does not block, and belongs to the caller
	Number uint16
}

// Bind opens a queue in the namespace of the calling thread.
func Bind(number uint16, o Options) (Socket, error) {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.NETLINK_NETFILTER)
	if err != nil {
		return Socket{}, fmt.Errorf("open a netfilter queue: %w", err)
	}
	s := Socket{FD: fd, Number: number}
	if err := s.configure(o); err != nil {
		return Socket{}, errors.Join(fmt.Errorf("open a netfilter queue (it needs a kernel with CONFIG_NETFILTER_NETLINK_QUEUE): %w", err), unix.Close(fd))
	}
	return s, nil
}

func bigEndian(n uint32) []byte { return binary.BigEndian.AppendUint32(nil, n) }

func (s Socket) configure(o Options) error {
	mode, flags := byte(copyMetadata), uint32(0)
	if o.Copied > 0 {
		mode = copyContent
	}
	if o.FailOpen {
		flags |= failOpen
	}
	if o.WholeSegments {
		flags |= wholeSegment
	}
	if o.Buffer > 0 && unix.SetsockoptInt(s.FD, unix.SOL_SOCKET, unix.SO_RCVBUFFORCE, o.Buffer) != nil {
		_ = unix.SetsockoptInt(s.FD, unix.SOL_SOCKET, unix.SO_RCVBUF, o.Buffer) // as much as a user may have
	}
	err := s.send(queueConfig, unix.NLM_F_ACK,
		nl.NewRtAttr(configCommand, []byte{commandBind, 0, 0, 0}),
		nl.NewRtAttr(configCopy, append(bigEndian(o.Copied), mode)),
		nl.NewRtAttr(configMaxLength, bigEndian(MaxHeld)),
		nl.NewRtAttr(configMask, bigEndian(failOpen|wholeSegment)),
		nl.NewRtAttr(configFlags, bigEndian(flags)))
	if err != nil {
		return err
	}
	answer := make([]byte, os.Getpagesize())
	size, err := unix.Read(s.FD, answer)
	if err != nil {
		return err
	}
	messages, err := syscall.ParseNetlinkMessage(answer[:size])
	if err != nil {
		return err
	}
	if len(messages) == 0 || messages[0].Header.Type != unix.NLMSG_ERROR || len(messages[0].Data) < 4 {
		return errors.New("the kernel gave an unexpected response")
	}
	if code := int32(binary.NativeEndian.Uint32(messages[0].Data)); code != 0 { //nolint:gosec // it is signed
		return unix.Errno(-code) //nolint:gosec // and negative
	}
	return nil
}

func (s Socket) send(kind, flags int, attributes ...*nl.RtAttr) error {
	request := nl.NewNetlinkRequest(kind, flags)
	request.AddData(&nl.Nfgenmsg{NfgenFamily: unix.AF_UNSPEC, Version: unix.NFNETLINK_V0, ResId: nl.Swap16(s.Number)})
	for _, a := range attributes {
		request.AddData(a)
	}
	_, err := unix.Write(s.FD, request.Serialize())
	return err
}

// Decide lets a packet pass or drops it.
func (s Socket) Decide(id uint32, passes bool) error {
	verdict := uint32(verdictDrop)
	if passes {
		verdict = verdictPass
	}
	return s.send(queueVerdict, 0, nl.NewRtAttr(verdictHeader, append(bigEndian(verdict), bigEndian(id)...)))
}

// PassMarked lets a packet pass with a mark that later rules can match.
func (s Socket) PassMarked(id, mark uint32) error {
	header := nl.NewRtAttr(verdictHeader, append(bigEndian(verdictPass), bigEndian(id)...))
	return s.send(queueVerdict, 0, header, nl.NewRtAttr(verdictMark, bigEndian(mark)))
}

// unbind removes the queue from the kernel, whose answer wakes a reader.
func (s Socket) unbind() error {
	return s.send(queueConfig, unix.NLM_F_ACK, nl.NewRtAttr(configCommand, []byte{commandUnbind, 0, 0, 0}))
}

// Packets returns the packets in the first size bytes of a buffer, as they were read from a socket. They point into the buffer.
func Packets(buffer []byte, size int) (packets []Packet, err error) {
	messages, err := syscall.ParseNetlinkMessage(buffer[:aligned(size)]) // it expects the padding that the content of a packet lacks
	for _, m := range messages {
		if m.Header.Type == queuePacket && len(m.Data) >= nl.SizeofNfgenmsg {
			packets = append(packets, parsePacket(m.Data[nl.SizeofNfgenmsg:]))
		}
	}
	return packets, err
}

func aligned(size int) int { return (size + 3) &^ 3 }

func parsePacket(attributes []byte) (p Packet) {
	for len(attributes) >= unix.SizeofNlAttr { // the last one has no padding
		size, kind := int(binary.NativeEndian.Uint16(attributes)), binary.NativeEndian.Uint16(attributes[2:])
		if size < unix.SizeofNlAttr || size > len(attributes) {
			break
		}
		switch value := attributes[unix.SizeofNlAttr:size]; {
		case kind == packetHeader && len(value) >= 7:
			p.ID, p.IsOutgoing = binary.BigEndian.Uint32(value), value[6] == unix.NF_INET_LOCAL_OUT
		case kind == packetContent:
			p.Content = value
		}
		attributes = attributes[min(len(attributes), aligned(size)):]
	}
	return p
}
