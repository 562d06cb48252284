package diskcalls

import (
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/hook/filecall"
	"chaosctl/internal/linux/seccomp"
	"chaosctl/internal/stdlib/each"
)

// Use says what a filter has done to a node. A call on a local disk is never interrupted, but one that waits for the filter is, by a
// signal that comes before the call was received. If the handler lacks SA_RESTART, the node then gets EINTR.
type Use struct {
	IsFiltered bool
	HadRule    bool
	// WasInterrupted is set if a call may have failed with EINTR. Only a later call reveals that.
	WasInterrupted bool
	// HasTimer is set if the newest run has such a handler for a timer. It may end at its first EINTR, without a later call.
	HasTimer bool
}

// TakeUse returns the use since its last call.
func (d *Filter) TakeUse() Use {
	d.mu.Lock()
	defer d.mu.Unlock()
	use := d.use
	d.use = Use{IsFiltered: use.IsFiltered}
	use.HasTimer = d.newest != nil && d.newest.handlers&timerSignals != 0
	return use
}

// signalSet has one bit for each signal.
type signalSet uint64

const (
	firstRealTimeSignal unix.Signal = 34 // SIGRTMIN of glibc

	timerSignals signalSet = 1<<unix.SIGALRM | 1<<unix.SIGVTALRM | 1<<unix.SIGPROF | 1<<firstRealTimeSignal
)

// handlerMatches selects the calls that set a handler for a signal which programs get while they work.
func handlerMatches() []seccomp.Match {
	signals := []unix.Signal{unix.SIGALRM, unix.SIGVTALRM, unix.SIGPROF, firstRealTimeSignal, unix.SIGCHLD, unix.SIGUSR1, unix.SIGUSR2, unix.SIGIO}
	return each.Map(signals, func(s unix.Signal) seccomp.Match {
		return seccomp.Match{Number: unix.SYS_RT_SIGACTION, Equals: uint32(s)}
	})
}

func (r *Run) watchSignals(call seccomp.Call) {
	if call.FollowsLost && r.handlers != 0 {
		r.filter.use.WasInterrupted = true
	}
	if call.Number != unix.SYS_RT_SIGACTION || call.Args[1] == 0 {
		return
	}
	if interruptsCalls(call) && !isShell(call.PID) {
		r.handlers |= 1 << uint32(call.Args[0])
	}
}

// interruptsCalls reports whether a call of rt_sigaction sets a handler without SA_RESTART.
func interruptsCalls(call seccomp.Call) bool {
	const (
		wordSize = 8
		ignore   = 1          // SIG_IGN, which follows SIG_DFL
		restart  = 0x10000000 // SA_RESTART
	)
	action := filecall.ReadMemory(call.PID, call.Args[1], 2*wordSize)
	if len(action) < 2*wordSize {
		return false
	}
	handler := binary.NativeEndian.Uint64(action)
	flags := binary.NativeEndian.Uint64(action[wordSize:])
	return handler > ignore && flags&restart == 0
}

// isShell reports whether a thread runs a shell. Shells repeat interrupted calls, and start most nodes.
func isShell(thread int) bool {
	program, _ := os.Readlink(fmt.Sprintf("/proc/%d/exe", thread)) // it may have ended
	return slices.Contains([]string{"sh", "dash", "bash", "busybox"}, filepath.Base(program))
}
