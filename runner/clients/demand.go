package clients

import (
	"sync/atomic"

	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// changeDemand gets changes out of a workload that mostly reads, while a fault waits for some. With 40 reads per change, a wait for 33
// acknowledgements would otherwise take 1,353 operations, and leave none for the fault. With the demand, it takes 66.
type changeDemand struct {
	waiters     atomic.Int64
	followsRead bool // guarded by Load.mu
}

// raise demands changes until done is called.
func (d *changeDemand) raise() (done func()) {
	d.waiters.Add(1)
	return func() { d.waiters.Add(-1) }
}

// begin returns the request of a planned operation.
func (d *changeDemand) begin(w *load.Workload, call load.Call) load.Request {
	next := w.Begin
	if mostlyReads(w) && d.followsRead && d.waiters.Load() > 0 && w.IsRead(call.Index) {
		next = w.BeginChange
	}
	r := next(call)
	d.followsRead = r.Kind == history.Read
	return r
}

func mostlyReads(w *load.Workload) bool { return w.BeginChange != nil && w.IsRead != nil }
