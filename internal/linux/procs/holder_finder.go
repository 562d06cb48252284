package procs

import (
	"slices"
	"sync/atomic"
)

// HolderFinder finds the processes that have connections open. It first tries the one that it found last, because most connections come
// from few processes. It is safe for concurrent use, and its zero value is ready.
type HolderFinder struct{ last atomic.Int64 }

// Find returns a process that has a connection open, among those that a function accepts.
func (f *HolderFinder) Find(c Connection, accepts func(pid int) bool) (pid int, isFound bool) {
	holds := func(pid int) bool { return accepts(pid) && len(HeldBy(pid, c)) > 0 }
	if last := int(f.last.Load()); last != 0 && holds(last) {
		return last, true
	}
	for _, pid := range slices.Backward(All()) { // the newest first
		if holds(pid) {
			f.last.Store(int64(pid))
			return pid, true
		}
	}
	return 0, false
}
