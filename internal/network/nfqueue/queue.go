// Package nfqueue decides about packets in user space. Queue delays them, by a time or to a rate, which needs no netem.
package nfqueue

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"runtime"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// Target sends packets to a queue of the namespace, whose number follows. Without a listener, as after the end of
// this process, they pass at once.
const Target = "-j NFQUEUE --queue-bypass"

// shaperBuffer has room for the bursts of a sender that does not know the rate yet.
const shaperBuffer = 4 << 20

// Queue delays the packets that Target sends to it, in one network namespace: by a time, or as a shaper demands.
type Queue struct {
	socket Socket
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
	options := Options{FailOpen: true, WholeSegments: true}
	if rate > 0 { // packets that the socket has no room for are dropped, or they would exceed the rate
		options = Options{Copied: ipHeaderSize, Buffer: shaperBuffer, WholeSegments: rate >= wholeSegmentRate}
	}
	socket, err := Bind(number, options)
	if err != nil {
		return nil, err
	}
	q := &Queue{socket: socket, served: make(chan struct{})}
	go q.serve()
	return q, nil
}

// serve holds packets and lets them pass when they are due, until the queue is closed. A thread of its own with
// real-time priority keeps delays exact on a busy machine. Without the right to it, delays are a few milliseconds longer there.
func (q *Queue) serve() {
	runtime.LockOSThread() // and never unlock it, so that the thread ends with its priority
	defer close(q.served)
	_ = unix.SchedSetAttr(0, &unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: unix.SCHED_RR, Priority: 1}, 0)
	buffer := make([]byte, os.Getpagesize())
	ready := []unix.PollFd{{Fd: int32(q.socket.FD), Events: unix.POLLIN}}
	for !q.isClosing() {
		size, err := unix.Read(q.socket.FD, buffer)
		if err == nil {
			q.hold(Packets(buffer, size))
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
	q.fail(errors.Join(err, q.socket.unbind()))
}

func (q *Queue) isClosing() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.closing
}

// hold adds the packets that the kernel announced.
func (q *Queue) hold(packets []Packet, err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.fail(err)
	for _, p := range packets {
		q.schedule(p.ID, p.Content)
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
		q.fail(q.socket.Decide(id, false))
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
	return new(unix.NsecToTimespec(q.held[0].due.Sub(now).Nanoseconds()))
}

// release lets the first packets pass; mu is held.
func (q *Queue) release(packets int) {
	for _, p := range q.held[:packets] {
		q.fail(q.socket.Decide(p.id, true))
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

// Close drops the packets that are still held.
func (q *Queue) Close() error {
	q.mu.Lock()
	q.closing = true
	err := q.socket.unbind()
	q.mu.Unlock()
	<-q.served
	return errors.Join(err, unix.Close(q.socket.FD))
}
