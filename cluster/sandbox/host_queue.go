package sandbox

import "time"

// HostQueue delays the packets that an NFQUEUE rule sends to it, outside a sandbox.
type HostQueue struct{ queue *delayQueue }

// OpenHostQueue opens a queue in the network of this process. It fails if another program has the number.
func OpenHostQueue(number uint16, delay, jitter time.Duration) (*HostQueue, error) {
	queue, err := openDelayQueue(number, 0)
	if err != nil {
		return nil, err
	}
	queue.start(effect{delay: delay, jitter: jitter})
	return &HostQueue{queue}, nil
}

// Packets returns the number of packets that were delayed.
func (q *HostQueue) Packets() uint64 { return q.queue.delayedPackets() }

// Release lets all packets pass at once from now on.
func (q *HostQueue) Release() error { return q.queue.stop() }

// Close drops the packets that are still held.
func (q *HostQueue) Close() error { return q.queue.close() }
