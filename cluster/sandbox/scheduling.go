package sandbox

import (
	"time"

	"golang.org/x/sys/unix"
)

// useBatchScheduling gives the calling thread, and so the processes that it starts, the policy SCHED_BATCH. A process that gets a
// message then does not interrupt its sender, as on separate machines. Their share of the processors stays the same. The function keeps
// another policy that the user chose, and ignores errors, because the policy only saves time.
func useBatchScheduling() (restore func()) {
	former, err := unix.SchedGetAttr(0, 0)
	if err != nil || former.Policy != unix.SCHED_NORMAL {
		return func() {}
	}
	set := func(policy uint32) { _ = unix.SchedSetAttr(0, &unix.SchedAttr{Policy: policy, Nice: former.Nice}, 0) }
	set(unix.SCHED_BATCH)
	return func() { set(unix.SCHED_NORMAL) }
}

// nodeTimerSlack is how much later a timer of a node may end. Linux's default is 50 µs.
const nodeTimerSlack = 500 * time.Microsecond

// relaxTimers sets the timer slack of the calling thread, and so that of the processes that it starts. A busy Go program wakes up a
// monitor thread as often as the slack allows, which takes processor time from the other nodes. An error only costs that time.
func relaxTimers() (restore func()) {
	_ = unix.Prctl(unix.PR_SET_TIMERSLACK, uintptr(nodeTimerSlack.Nanoseconds()), 0, 0, 0)
	return func() { _ = unix.Prctl(unix.PR_SET_TIMERSLACK, 0, 0, 0, 0) } // 0 stands for the default
}
