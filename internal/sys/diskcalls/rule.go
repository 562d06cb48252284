package diskcalls

import (
	"cmp"
	"slices"
	"sync"
	"syscall"
	"time"

	"chaosctl/internal/sys/seccomp"
	"chaosctl/internal/sys/simdisk/drive"
)

// Rule says which operations a fault affects, and how.
type Rule struct {
	Operation    string
	First, Count int // a count of 0 has no limit
	Errno        syscall.Errno
	Delay        time.Duration
}

// Hits counts the operations of a rule.
type Hits struct {
	Seen, Affected int
	OnData         int // of the affected ones, those that did not concern a text log
	OnDrive        int // requests that the drive has affected
	Err            error
}

// Drive is the simulated drive under the files of a node.
type Drive interface {
	Apply(drive.Rule) (remove func() (drive.Hits, error), err error)
}

// quietTime is how long a node must make no filtered call until the drive counts its operations instead. So a node that uses
// mmap, O_DSYNC or io_uring is reached, and no operation is counted twice.
const quietTime = 100 * time.Millisecond

// activeRule is guarded by Filter.mu.
type activeRule struct {
	Rule
	drive    Drive         // nil if there is none
	released chan struct{} // closed when the fault ends
	hits     Hits
	blocks   []int64                    // one per request that the drive has affected
	quiet    *time.Timer                // hands the rule to the drive
	recall   func() (drive.Hits, error) // takes it back; nil unless the drive has it
}

// isTotal reports whether every operation fails. The drive and the filter then apply the rule at the same time, because no count matters.
func (r Rule) isTotal() bool { return r.Errno == syscall.EIO && r.First <= 1 && r.Count == 0 }

// Apply replaces the rule. The drive may be nil. The function remove ends the rule.
func (d *Filter) Apply(rule Rule, under Drive) (remove func() Hits) {
	r := &activeRule{Rule: rule, drive: under, released: make(chan struct{})}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.rule = r
	if under != nil {
		r.quiet = time.AfterFunc(time.Hour, func() { // handOver sets the time
			d.mu.Lock()
			defer d.mu.Unlock()
			d.handOver(r)
		})
		d.handOver(r)
	}
	return sync.OnceValue(func() Hits {
		d.mu.Lock()
		defer d.mu.Unlock()
		if d.rule == r {
			d.rule = nil
		}
		if r.quiet != nil {
			r.quiet.Stop()
		}
		r.takeBack()
		close(r.released)
		r.hits.OnData -= d.countInTextLogs(r.blocks)
		return r.hits
	})
}

// handOver gives the rest of a rule to the drive, now or once the node is quiet.
func (d *Filter) handOver(r *activeRule) {
	if d.rule != r || r.recall != nil || r.Count > 0 && r.hits.Affected >= r.Count {
		return
	}
	if wait := quietTime - time.Since(d.lastUse[r.Operation]); wait > 0 && !r.isTotal() {
		r.quiet.Reset(wait)
		return
	}
	rest := drive.Rule{Operation: drive.Write, First: max(r.First-r.hits.Seen, 1), Errno: r.Errno, Delay: r.Delay}
	if r.Count > 0 {
		rest.Count = r.Count - r.hits.Affected
	}
	switch {
	case r.Operation == Read:
		rest.Operation = drive.Read
	case r.Operation == Fsync && r.Errno == 0: // a sync fails through its data, because ext4 stops after a failed flush
		rest.Operation = drive.Sync
	}
	recall, err := r.drive.Apply(rest)
	if r.hits.Err = cmp.Or(r.hits.Err, err); err == nil {
		r.recall = recall
	}
}

func (r *activeRule) takeBack() {
	if r.recall == nil {
		return
	}
	hits, err := r.recall()
	h := &r.hits
	h.OnDrive, h.Err, r.recall = h.OnDrive+hits.Affected, cmp.Or(h.Err, err), nil
	if r.isTotal() && h.OnData > 0 {
		return // the filter has counted the operations that led to these requests
	}
	h.Seen, h.Affected, h.OnData = h.Seen+hits.Seen, h.Affected+hits.Affected, h.OnData+hits.Affected
	r.blocks = append(r.blocks, hits.Blocks...)
}

func (d *Filter) decide(call seccomp.Call) (decision seccomp.Decision) {
	d.mu.Lock()
	defer d.mu.Unlock()
	path, ok := d.files.Descriptor(call.PID, int(int32(call.Args[0])))
	if !ok { // a connection, or the node's output
		return decision
	}
	operation := operationOf(call.Number)
	if operation == Fsync {
		d.logs.Synced(d.dir, path)
	}
	isData := !d.logs.Contains(d.dir, path)
	r := d.rule
	applies := r != nil && r.Operation == operation
	if applies {
		decision = r.decide(call, path, isData)
	}
	if isData {
		d.lastUse[operation] = time.Now().Add(decision.Delay)
	}
	if applies && r.drive != nil {
		d.handOver(r)
	}
	return decision
}

func operationOf(number int) string {
	for _, operation := range []string{Fsync, Read} {
		if slices.Contains(systemCalls(operation), number) {
			return operation
		}
	}
	return Write
}

func (r *activeRule) decide(call seccomp.Call, path string, isData bool) seccomp.Decision {
	if !r.isTotal() && (isData || r.First > 1 || r.Count > 0) { // the two must not count at the same time
		r.takeBack()
	}
	if r.hits.Seen++; r.hits.Seen < r.First || r.Count > 0 && r.hits.Seen >= r.First+r.Count {
		return seccomp.Decision{}
	}
	if r.hits.Affected++; isData {
		r.hits.OnData++
	}
	if r.Operation == Fsync && r.Errno != 0 && r.drive != nil {
		r.hits.Err = cmp.Or(r.hits.Err, r.failWriteBack(call, path))
	}
	return seccomp.Decision{Errno: r.Errno, Delay: r.Delay, Release: r.released}
}
