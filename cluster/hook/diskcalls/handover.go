package diskcalls

import (
	"cmp"
	"syscall"
	"time"

	"chaosctl/cluster/disk/simdisk/drive"
	"chaosctl/cluster/hook/filecall"
)

// Drive is the simulated drive under the files of a node.
type Drive interface {
	Apply(drive.Rule) (remove func() (drive.Hits, error), err error)
	DropCaches()
	NoteFailedSync(path string)
}

// quietTime is how long a node must make no filtered call until the drive counts its operations instead. So a node that uses
// mmap, O_DSYNC or io_uring is reached, and no operation is counted twice.
const quietTime = 100 * time.Millisecond

// handover is the state with which a rule passes between the filter and the drive.
type handover struct {
	drive  Drive                      // nil if there is none
	quiet  *time.Timer                // hands the rule to the drive; nil if the drive never gets it
	recall func() (drive.Hits, error) // takes it back; nil unless the drive has it
	blocks []int64                    // one per request that the drive has affected
	times  []time.Time                // of those requests
}

// driveFor returns the drive that a rule may use, or nil.
func (d *Filter) driveFor(rule Rule) Drive {
	d.mu.Lock()
	find := d.drive
	d.mu.Unlock()
	under := find()
	if under == nil || rule.CallsOnly {
		return nil
	}
	if !rule.IsAimed() && rule.Calls[0] == filecall.Read {
		under.DropCaches()
	}
	return under
}

// isTotal reports whether every operation fails. The drive and the filter then apply the rule at the same time, because no count matters.
func (r *ActiveRule) isTotal() bool {
	return !r.rule.IsAimed() && r.rule.Errno == syscall.EIO && r.rule.First <= 1 && r.rule.Count == 0
}

func (d *Filter) startHandover(r *ActiveRule) {
	if r.drive == nil || r.rule.IsAimed() { // a drive knows no files
		return
	}
	r.quiet = time.AfterFunc(time.Hour, func() { // handOver sets the time
		d.mu.Lock()
		defer d.mu.Unlock()
		d.handOver(r)
	})
	d.handOver(r)
}

func (d *Filter) endHandover(r *ActiveRule) {
	if r.quiet != nil {
		r.quiet.Stop()
	}
	r.takeBack()
	r.hits.OnData -= d.countInTextLogs(r.blocks)
	if len(r.hits.Calls) == 0 && len(r.blocks) > 0 && r.rule.Errno != 0 {
		r.hits.Calls = failedOnDrive(r, d.dir, d.logs)
	}
}

// handOver gives the rest of a rule to the drive, now or once the node is quiet.
func (d *Filter) handOver(r *ActiveRule) {
	rule := r.rule
	if d.rule != r || r.quiet == nil || r.recall != nil || rule.Count > 0 && r.hits.Affected >= rule.Count {
		return
	}
	call := rule.Calls[0]
	if wait := quietTime - time.Since(d.lastUse[call]); wait > 0 && !r.isTotal() {
		r.quiet.Reset(wait)
		return
	}
	rest := drive.Rule{Operation: drive.Write, First: max(rule.First-r.hits.Seen, 1), Errno: rule.Errno, Delay: rule.Delay}
	if rule.Count > 0 {
		rest.Count = rule.Count - r.hits.Affected
	}
	switch {
	case rule.SparesSpace:
		rest.Errno = 0
	case call == filecall.Read:
		rest.Operation = drive.Read
	case call == filecall.Sync && rule.Errno == 0: // a sync fails through its data, because ext4 stops after a failed flush
		rest.Operation = drive.Sync
	}
	recall, err := r.drive.Apply(rest)
	r.hits.Err = cmp.Or(r.hits.Err, err)
	if err == nil {
		r.recall = recall
	}
}

func (r *ActiveRule) takeBack() {
	if r.recall == nil {
		return
	}
	hits, err := r.recall()
	r.recall = nil
	h := &r.hits
	h.Err = cmp.Or(h.Err, err)
	if r.rule.SparesSpace {
		h.Seen += hits.Seen
		h.Spared += hits.Seen
		return
	}
	h.OnDrive += hits.Affected
	if r.isTotal() && h.OnData > 0 {
		return // the filter has counted the operations that led to these requests
	}
	h.Seen += hits.Seen
	h.Affected += hits.Affected
	h.OnData += hits.Affected
	r.blocks = append(r.blocks, hits.Blocks...)
	r.times = append(r.times, hits.Times...)
}
