package nfqueue

import (
	"encoding/binary"
	"time"
)

const (
	ipHeaderSize = 20
	packetSize   = 1500 // the MTU of the nodes

	// A link queues the packets of queueTime, but at least queuePackets. With less, TCP would not fill it.
	queueTime    = 100 * time.Millisecond
	queuePackets = 10

	// From this rate on, large TCP segments stay whole. That saves CPU time, and each one takes at most 10 ms.
	wholeSegmentRate = 50e6

	// A packet that waits for less is as fast as one on a busy machine.
	noticeableWait = time.Millisecond
)

// shaper decides when packets have crossed links with a limited rate. It keeps a schedule for each link, so that a late release of
// one packet does not lower the rate.
type shaper struct {
	rate           int64                   // bits per second
	links          map[[4]byte]*shapedLink // by the address of the sender
	started, ended time.Time
	overflows      int64 // packets that found the queue full
}

type shapedLink struct {
	free  time.Time // when all queued packets have crossed
	bytes int64     // that have crossed, or are queued
}

func newShaper(rate int64, now time.Time) *shaper {
	return &shaper{rate: rate, links: map[[4]byte]*shapedLink{}, started: now}
}

func (s *shaper) timeFor(bytes int64) time.Duration {
	return time.Duration(bytes * 8 * int64(time.Second) / s.rate)
}

// admit queues the packet with this IP header. It returns the time of its arrival, or false if the queue is full.
func (s *shaper) admit(header []byte, now time.Time) (due time.Time, ok bool) {
	if len(header) < ipHeaderSize {
		return now, true
	}
	sender, size := [4]byte(header[12:16]), int64(binary.BigEndian.Uint16(header[2:4]))
	link := s.links[sender]
	if link == nil {
		link = &shapedLink{}
		s.links[sender] = link
	}
	backlog := max(0, link.free.Sub(now))
	if backlog > max(queueTime, s.timeFor(queuePackets*packetSize)) {
		s.overflows++
		return now, false
	}
	link.free, link.bytes = now.Add(backlog+s.timeFor(size)), link.bytes+size
	return link.free, true
}

// Throughput describes what throttled links have carried.
type Throughput struct {
	Bytes       int64 // on all links
	BusiestRate int64 // the mean bits per second of the link with the most bytes
	Overflows   int64 // packets that were dropped because a queue was full
}

// addTo adds the traffic until the end of the limit, or until now.
func (s *shaper) addTo(t *Throughput, now time.Time) {
	if !s.ended.IsZero() {
		now = s.ended
	}
	t.Overflows += s.overflows
	for _, link := range s.links {
		queued := max(0, link.free.Sub(now)).Seconds() * float64(s.rate) / 8
		crossed := max(0, float64(link.bytes)-queued)
		t.Bytes += int64(crossed)
		t.BusiestRate = max(t.BusiestRate, int64(8*crossed/max(now.Sub(s.started), noticeableWait).Seconds()))
	}
}

// AddThroughput adds nothing unless the queue throttles.
func (q *Queue) AddThroughput(t *Throughput) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.shaper != nil {
		q.shaper.addTo(t, time.Now())
	}
}
