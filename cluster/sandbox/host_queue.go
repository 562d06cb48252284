package sandbox

import "time"

// HostQueue delays the packets that an NFQUEUE rule sends to it, outside a sandbox.
type HostQueue struct{ queue *delayQueue }

// OpenHostQueue opens a queue in the network of this process. It fails if another program has the number. With a rate
// in bits per second, it throttles the IPv4 packets of each sender instead.
func OpenHostQueue(number uint16, delay, jitter time.Duration, rate int64) (*HostQueue, error) {
	queue, err := openDelayQueue(number, rate)
	if err != nil {
		return nil, err
	}
	queue.start(effect{delay: delay, jitter: jitter, rate: rate})
	return &HostQueue{queue}, nil
}

// Packets returns the number of packets that were delayed.
func (q *HostQueue) Packets() uint64 { return q.queue.delayedPackets() }

// Release lets all packets pass at once from now on.
func (q *HostQueue) Release() error { return q.queue.stop() }

// Close drops the packets that are still held.
func (q *HostQueue) Close() error { return q.queue.close() }
