package drive

import (
	"errors"
	"fmt"
	"maps"
	"sync"
	"syscall"
	"time"
)

// Limits of a drive's memory, in blocks. A full cache is written back, as on a real drive.
const (
	maxCached   = 256 << 20 / BlockSize
	maxRecorded = 1 << 30 / BlockSize
)

// drive is one drive from the moment that its power comes on. It is safe for concurrent use.
type drive struct {
	layout Layout

	mu        sync.Mutex // guards the fields below
	stored    Blocks
	cached    Blocks
	rule      *activeRule   // nil if there is none
	suspended int           // while above 0, the rule affects nothing
	released  chan struct{} // closed and replaced to end the delays of the rule
	armed     chan struct{} // if not nil, the next flush freezes the drive, and closes it
	thawed    chan struct{} // if not nil, the drive is frozen: requests wait until it is closed
	recording *Recording
	recorded  int     // blocks
	erased    []int64 // since the last recorded flush
}

func newDrive(l Layout, stored Blocks) *drive {
	d := &drive{layout: l, stored: Blocks{}, cached: Blocks{}, released: make(chan struct{})}
	maps.Copy(d.stored, stored)
	return d
}

func (d *drive) block(number int64) []byte {
	if block, isCached := d.cached[number]; isCached {
		return block
	}
	return d.stored[number]
}

// parts calls a function for each block of a request, with the request's part of it and the offset of that part in the block.
func parts(offset int64, data []byte, do func(number int64, at int, part []byte)) {
	for len(data) > 0 {
		at := int(offset % BlockSize)
		size := min(BlockSize-at, len(data))
		do(offset/BlockSize, at, data[:size])
		offset, data = offset+int64(size), data[size:]
	}
}

func (d *drive) read(offset int64, data []byte) syscall.Errno {
	d.mu.Lock()
	defer d.mu.Unlock()
	var touched []int64
	parts(offset, data, func(number int64, at int, part []byte) {
		block := d.block(number)
		if clear(part); len(block) > 0 {
			copy(part, block[at:])
		}
		if d.layout.isData(number, block) {
			touched = append(touched, number)
		}
	})
	return d.admit(Read, touched)
}

func (d *drive) write(offset int64, data []byte) syscall.Errno {
	d.mu.Lock()
	defer d.mu.Unlock()
	var touched []int64
	parts(offset, data, func(number int64, _ int, part []byte) {
		if d.layout.isData(number, part) {
			touched = append(touched, number)
		}
	})
	if errno := d.admit(Write, touched); errno != 0 {
		return errno
	}
	parts(offset, data, func(number int64, at int, part []byte) {
		var block [BlockSize]byte
		copy(block[:], d.block(number))
		copy(block[at:], part)
		d.cached.Put(number, block[:])
	})
	if len(d.cached) > maxCached {
		d.writeBack()
	}
	return 0
}

// erase fills blocks with zeros. It bypasses the cache and the rule, because ext4 discards in the background, and no node waits for that.
func (d *drive) erase(first, count int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.awaitThaw()
	for number := first; number < first+count; number++ {
		if d.recording != nil && len(d.stored[number]) > 0 {
			d.erased = append(d.erased, number)
		}
		delete(d.stored, number)
		delete(d.cached, number)
	}
}

func (d *drive) flush() syscall.Errno {
	d.mu.Lock()
	defer d.mu.Unlock()
	var touched []int64
	if d.rule != nil && !d.layout.isCommit(d.cached) { // one sync flushes before and after the commit block
		touched = []int64{noBlock}
	}
	errno := d.admit(Sync, touched)
	if d.armed != nil && d.canTear() {
		close(d.armed)
		d.armed, d.thawed = nil, make(chan struct{})
	}
	if d.awaitThaw(); errno == 0 {
		d.writeBack()
	}
	return errno
}

// admit applies the rule to a request for some data blocks, and returns once the drive may answer. It releases mu meanwhile.
func (d *drive) admit(op Operation, blocks []int64) (errno syscall.Errno) {
	if r := d.rule; r != nil && d.suspended == 0 && len(blocks) > 0 && r.affects(op, blocks) {
		if errno = r.Errno; r.Delay > 0 {
			released := d.released
			d.mu.Unlock()
			select {
			case <-time.After(r.Delay):
			case <-r.ended:
			case <-released:
			}
			d.mu.Lock()
		}
	}
	d.awaitThaw()
	return errno
}

func (d *drive) awaitThaw() {
	for d.thawed != nil {
		thawed := d.thawed
		d.mu.Unlock()
		<-thawed
		d.mu.Lock()
	}
}

func (d *drive) writeBack() {
	if len(d.cached) == 0 {
		return
	}
	maps.Copy(d.stored, d.cached)
	if d.recording != nil {
		if d.recorded += len(d.cached); d.recorded <= maxRecorded {
			d.recording.Flushes = append(d.recording.Flushes, Flush{At: Now(), Erased: d.erased, Cached: d.cached})
		}
	}
	d.cached = Blocks{}
	d.erased = nil
}

// suspend changes the number of callers for which the rule must not apply.
func (d *drive) suspend(change int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.suspended += change
	close(d.released)
	d.released = make(chan struct{})
}

// successor returns the drive after a power cut. It takes over the rule, because a bad drive stays bad.
func (d *drive) successor(stored Blocks) *drive {
	d.mu.Lock()
	defer d.mu.Unlock()
	next := newDrive(d.layout, stored)
	next.rule, next.suspended, d.rule = d.rule, d.suspended, nil
	return next
}

// apply replaces the rule.
func (d *drive) apply(r *activeRule) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.rule != nil {
		d.rule.end()
	}
	d.rule = r
}

func (d *drive) canTear() bool { return len(d.cached) > 0 && !d.layout.isCommit(d.cached) }

// arm freezes the drive as soon as its cache holds something that can be torn: now, or at the next flush.
func (d *drive) arm() {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case d.armed != nil || d.thawed != nil:
	case d.canTear():
		d.thawed = make(chan struct{})
	default:
		d.armed = make(chan struct{})
	}
}

// freeze stops the drive, and returns what a power cut would leave. An armed drive gets some time for its next flush.
func (d *drive) freeze(wait time.Duration, t Tear) (Blocks, Loss) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if armed := d.armed; armed != nil {
		d.mu.Unlock()
		select {
		case <-armed:
		case <-time.After(wait):
		}
		d.mu.Lock()
	}
	if d.armed = nil; d.thawed == nil {
		d.thawed = make(chan struct{})
	}
	left := maps.Clone(d.stored)
	return left, t.apply(d.layout, left, d.cached)
}

func (d *drive) thaw() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.thawed != nil {
		close(d.thawed)
	}
	d.armed, d.thawed = nil, nil
}

func (d *drive) record() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.recording, d.recorded = &Recording{Layout: d.layout, Start: maps.Clone(d.stored)}, 0
}

func (d *drive) recordedBytes() int64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	return int64(d.recorded) * BlockSize
}

func (d *drive) endRecording() (Recording, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	r := d.recording
	switch d.recording = nil; {
	case r == nil:
		return Recording{}, errors.New("the drive does not record")
	case d.recorded > maxRecorded:
		return Recording{}, fmt.Errorf("the node wrote more than the %d MiB that a recording holds", maxRecorded*BlockSize>>20)
	}
	r.Flushes = append(r.Flushes, Flush{At: Now(), Erased: d.erased, Cached: maps.Clone(d.cached)})
	d.erased = nil
	return *r, nil
}
