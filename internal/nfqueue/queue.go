// Package nfqueue delays packets in user space, by a time or to a rate. That needs no netem.
package nfqueue

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"runtime"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// Target sends packets to a queue of the namespace, whose number follows. Without a listener, as after the end of
// this process, they pass at once.
const Target = "-j NFQUEUE --queue-bypass"

// From linux/netfilter/nfnetlink_queue.h.
const (
	queuePacket  = unix.NFNL_SUBSYS_QUEUE << 8 // the kernel sent a packet to the queue
	queueVerdict = queuePacket + 1
	queueConfig  = queuePacket + 2

	packetHeader  = 1  // attribute of queuePacket; it starts with the packet's id
	packetContent = 10 // attribute of queuePacket
	verdictHeader = 2  // attribute of queueVerdict

	configCommand   = 1 // attributes of queueConfig
	configCopy      = 2
	configMaxLength = 3
	configMask      = 4
	configFlags     = 5

	commandBind   = 1
	commandUnbind = 2
	copyMetadata  = 1   // without the packet's content
	copyContent   = 2   // with its first bytes
	failOpen      = 1   // packets pass if the queue is full
	wholeSegment  = 4   // large TCP segments stay whole
	verdictDrop   = 0   // NF_DROP
	verdictPass   = 1   // NF_ACCEPT
	maxHeld       = 1e5 // packets in the kernel's queue

	shaperBuffer = 4 << 20 // bytes of the socket, for the bursts of a sender that does not know the rate yet
)

// Queue delays the packets that Target sends to it, in one network namespace: by a time, or as a shaper demands.
type Queue struct {
	number uint16 // in the order of the network
	socket int
	served chan struct{} // closed when packets are no longer held

	mu      sync.Mutex // guards the fields below
	delay   time.Duration
	jitter  time.Duration
	held    []heldPacket // by due time
	shaper  *shaper      // nil unless the queue throttles
	delayed uint64       // packets that were held; with a shaper, those that waited noticeably or were dropped
	closing bool
	err     error // the first one since the last Stop
}

type heldPacket struct {
	id  uint32
	due time.Time
}

// Open opens a queue in the namespace of the calling thread. The rate is 0 unless it throttles.
func Open(number uint16, rate int64) (*Queue, error) {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.NETLINK_NETFILTER)
	if err != nil {
		return nil, fmt.Errorf("open a netfilter queue: %w", err)
	}
	q := &Queue{
		number: binary.NativeEndian.Uint16(binary.BigEndian.AppendUint16(nil, number)), socket: fd, served: make(chan struct{}),
	}
	if err := q.configure(rate); err != nil {
		return nil, errors.Join(fmt.Errorf("open a netfilter queue (it needs a kernel with CONFIG_NETFILTER_NETLINK_QUEUE): %w", err),
			unix.Close(fd))
	}
	go q.serve()
	return q, nil
}

func bigEndian(n uint32) []byte { return binary.BigEndian.AppendUint32(nil, n) }

func (q *Queue) configure(rate int64) error {
	copied, flags := append(bigEndian(0), copyMetadata), uint32(failOpen|wholeSegment)
	if rate > 0 { // packets that the socket has no room for are dropped, or they would exceed the rate
		if copied, flags = append(bigEndian(ipHeaderSize), copyContent), 0; rate >= wholeSegmentRate {
			flags = wholeSegment
		}
		if unix.SetsockoptInt(q.socket, unix.SOL_SOCKET, unix.SO_RCVBUFFORCE, shaperBuffer) != nil {
			_ = unix.SetsockoptInt(q.socket, unix.SOL_SOCKET, unix.SO_RCVBUF, shaperBuffer) // as much as a user may have
		}
	}
	err := q.send(queueConfig, unix.NLM_F_ACK,
		nl.NewRtAttr(configCommand, []byte{commandBind, 0, 0, 0}),
		nl.NewRtAttr(configCopy, copied),
		nl.NewRtAttr(configMaxLength, bigEndian(maxHeld)),
		nl.NewRtAttr(configMask, bigEndian(failOpen|wholeSegment)),
		nl.NewRtAttr(configFlags, bigEndian(flags)))
	if err != nil {
		return err
	}
	answer := make([]byte, os.Getpagesize())
	size, err := unix.Read(q.socket, answer)
	if err != nil {
		return err
	}
	messages, err := syscall.ParseNetlinkMessage(answer[:size])
	if err != nil {
		return err
	}
	if m := messages[0]; m.Header.Type != unix.NLMSG_ERROR || len(m.Data) < 4 {
		return fmt.Errorf("unexpected answer of type %d", m.Header.Type)
	} else if code := int32(binary.NativeEndian.Uint32(m.Data)); code != 0 {
		return unix.Errno(-code)
	}
	return nil
}

func (q *Queue) send(kind, flags int, attributes ...*nl.RtAttr) error {
	request := nl.NewNetlinkRequest(kind, flags)
	request.AddData(&nl.Nfgenmsg{NfgenFamily: unix.AF_UNSPEC, Version: unix.NFNETLINK_V0, ResId: q.number})
	for _, a := range attributes {
		request.AddData(a)
	}
	_, err := unix.Write(q.socket, request.Serialize())
	return err
}

// serve holds packets and lets them pass when they are due, until the queue is closed. A thread of its own with
// real-time priority keeps delays exact on a busy machine. Without the right to it, delays are a few milliseconds longer there.
func (q *Queue) serve() {
	runtime.LockOSThread() // and never unlock it, so that the thread ends with its priority
	defer close(q.served)
	_ = unix.SchedSetAttr(0, &unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: unix.SCHED_RR, Priority: 1}, 0)
	buffer := make([]byte, os.Getpagesize())
	ready := []unix.PollFd{{Fd: int32(q.socket), Events: unix.POLLIN}}
	for !q.isClosing() {
		size, err := unix.Read(q.socket, buffer)
		if err == nil {
			q.hold(buffer[:size])
			continue
		}
		if errors.Is(err, unix.EAGAIN) {
			_, err = unix.Ppoll(ready, q.releaseDue(), nil)
		}
		if err != nil && !errors.Is(err, unix.EINTR) && !errors.Is(err, unix.ENOBUFS) { // ENOBUFS: the kernel passed or dropped packets itself
			q.abort(err)
			return
		}
	}
}

// abort lets packets pass without the queue.
func (q *Queue) abort(err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.fail(errors.Join(err, q.unbind()))
}

func (q *Queue) isClosing() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.closing
}

// hold adds the packets that the kernel announced.
func (q *Queue) hold(announcement []byte) {
	q.mu.Lock()
	defer q.mu.Unlock()
	messages, err := syscall.ParseNetlinkMessage(announcement)
	q.fail(err)
	for _, m := range messages {
		if m.Header.Type != queuePacket || len(m.Data) < nl.SizeofNfgenmsg {
			continue
		}
		attributes, err := nl.ParseRouteAttr(m.Data[nl.SizeofNfgenmsg:])
		q.fail(err)
		var id, content []byte
		for _, a := range attributes {
			switch a.Attr.Type {
			case packetHeader:
				id = a.Value
			case packetContent:
				content = a.Value
			}
		}
		if id != nil {
			q.schedule(binary.BigEndian.Uint32(id), content)
		}
	}
}

// schedule holds a packet until it is due, unless the shaper drops it; mu is held.
func (q *Queue) schedule(id uint32, content []byte) {
	now := time.Now()
	p, isAdmitted := heldPacket{id: id, due: now.Add(q.drawDelay())}, true
	if q.shaper != nil && q.shaper.ended.IsZero() {
		if p.due, isAdmitted = q.shaper.admit(content, now); !isAdmitted || p.due.Sub(now) >= noticeableWait {
			q.delayed++
		}
	}
	if !isAdmitted {
		q.decide(id, verdictDrop)
		return
	}
	at, _ := slices.BinarySearchFunc(q.held, p, func(other, p heldPacket) int {
		if other.due.After(p.due) {
			return 1
		}
		return -1
	})
	q.held = slices.Insert(q.held, at, p)
}

func (q *Queue) decide(id, verdict uint32) {
	q.fail(q.send(queueVerdict, 0, nl.NewRtAttr(verdictHeader, append(bigEndian(verdict), bigEndian(id)...))))
}

func (q *Queue) drawDelay() time.Duration {
	if q.jitter == 0 {
		return q.delay
	}
	return q.delay - q.jitter + rand.N(2*q.jitter)
}

// releaseDue lets all packets pass that are due. It returns the time until the next one is, or nil.
func (q *Queue) releaseDue() *unix.Timespec {
	q.mu.Lock()
	defer q.mu.Unlock()
	now := time.Now()
	due := slices.IndexFunc(q.held, func(p heldPacket) bool { return p.due.After(now) })
	if due < 0 {
		due = len(q.held)
	}
	q.release(due)
	if len(q.held) == 0 {
		return nil
	}
	next := unix.NsecToTimespec(q.held[0].due.Sub(now).Nanoseconds())
	return &next
}

// release lets the first packets pass; mu is held.
func (q *Queue) release(packets int) {
	for _, p := range q.held[:packets] {
		q.decide(p.id, verdictPass)
	}
	q.held = slices.Delete(q.held, 0, packets)
	if q.shaper == nil {
		q.delayed += uint64(packets)
	}
}

func (q *Queue) fail(err error) {
	if q.err == nil {
		q.err = err
	}
}

// Start delays packets from now on. With a rate in bits per second, it throttles the IPv4 packets of each sender instead.
func (q *Queue) Start(delay, jitter time.Duration, rate int64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.delay, q.jitter = delay, jitter; rate > 0 {
		q.shaper = newShaper(rate, time.Now())
	}
}

// Stop lets all packets pass at once, also those that the kernel still announces. It returns the first error since
// the last call.
func (q *Queue) Stop() error {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.delay, q.jitter = 0, 0; q.shaper != nil && q.shaper.ended.IsZero() {
		q.shaper.ended = time.Now()
	}
	q.release(len(q.held))
	if err := q.err; err != nil {
		q.err = nil
		return fmt.Errorf("delay packets: %w", err)
	}
	return nil
}

// Packets returns the number of packets that were delayed.
func (q *Queue) Packets() uint64 {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.delayed
}

// unbind removes the queue from the kernel, whose answer wakes serve.
func (q *Queue) unbind() error {
	return q.send(queueConfig, unix.NLM_F_ACK, nl.NewRtAttr(configCommand, []byte{commandUnbind, 0, 0, 0}))
}

// Close drops the packets that are still held.
func (q *Queue) Close() error {
	q.mu.Lock()
	q.closing = true
	err := q.unbind()
	q.mu.Unlock()
	<-q.served
	return errors.Join(err, unix.Close(q.socket))
}
