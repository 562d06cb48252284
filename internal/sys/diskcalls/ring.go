package diskcalls

import (
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/internal/sys/seccomp"
)

// RefuseRing makes io_uring_setup fail for a node with a follower, as on a kernel without io_uring. A ring would hide writes and syncs.
// Most programs then use ordinary calls, and libuv asks for a ring at each start although it keeps files out of it.
func (d *Filter) RefuseRing() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.refusesRing = true
}

// RingRefusedAt returns when the node first asked for a ring in vain, or the zero time.
func (d *Filter) RingRefusedAt() time.Time {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.ringRefusedAt
}

func (d *Filter) decideRing(call seccomp.Call) (isRefused bool) {
	if call.Number != unix.SYS_IO_URING_SETUP || !d.refusesRing {
		return false
	}
	if d.ringRefusedAt.IsZero() {
		d.ringRefusedAt = time.Now()
	}
	return true
}
