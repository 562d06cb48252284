// Package nodedisk gives faults one interface to the two disks whose power they can cut: the simulated drive, and the model of what
// is durable. The drive sees every block, but needs root. The model needs no privilege, but sees only system calls.
package nodedisk

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"chaosctl/cluster/disk/durable"
	"chaosctl/cluster/disk/simdisk"
	"chaosctl/cluster/hook/diskcalls"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/lab/feature"
	"chaosctl/metrics/history"
)

// Disk holds the directory of a node. A power cut calls Arm if it is torn, then Freeze, kills the node, and calls Thaw and Restore.
type Disk interface {
	// Sync makes everything durable that was written.
	Sync() error
	// Arm lets Freeze wait for the next flush.
	Arm() error
	// Freeze is the moment of a power cut. The node learns of no further sync until release is called, which follows Restore.
	Freeze(patience time.Duration, cut durable.Cut) (release func(), err error)
	// Thaw lets a killed node end.
	Thaw() error
	// Restore leaves the files as the cut of the last Freeze does. The node must have ended.
	Restore(node int) (Outcome, error)

	// Suspend keeps other faults from affecting the disk until resume is called.
	Suspend() (resume func())
	// Fill takes all free space until the filler is closed.
	Fill() (filler io.Closer, bytes int64, err error)
	// HasAborted reports whether the file system has given up after an error.
	HasAborted() bool
	// Drive returns nil unless rules can act below the system calls.
	Drive() diskcalls.Drive
	Close() error
}

// Outcome is the evidence of one power cut.
type Outcome struct {
	IsCut    bool // what was not synced is gone
	Unsynced []history.UnsyncedFile
	Facts    map[string]int64
	Limit    string // of the disk
	Note     string // a limit that does not weaken the cut
	Problem  string // why the cut has not worked
}

// The facts of a power cut.
const (
	sectorsKept = "cached_sectors_kept"
	sectorsLost = "cached_sectors_lost"
	appendsTorn = "appends_torn"
)

// AddTo adds the evidence to that of the other disks of a fault.
func (o Outcome) AddTo(w *history.FaultWindow) {
	w.Unsynced = append(w.Unsynced, o.Unsynced...)
	if o.IsCut {
		w.Facts[history.DisksCut]++
	}
	for name, value := range o.Facts {
		w.Facts[name] += value
	}
	if o.Limit != "" {
		w.Limit = o.Limit
		w.Facts[history.Weakened] = 1
	} else if o.Facts[appendsTorn] > 0 && w.Limit == "" {
		w.Limit = "a power cut tore an append, as ext4 can with data=writeback; chaosctl minimize shows whether a failure needs that"
	}
	if o.Note != "" && w.Facts[history.Weakened] == 0 && !strings.Contains(w.Limit, o.Note) {
		w.Limit = strings.TrimPrefix(w.Limit+"; "+o.Note, "; ")
	}
	if o.Problem != "" {
		w.Effective = false
		w.Reason = o.Problem
	}
}

// HasDrives reports whether the nodes on a host get simulated drives.
func HasDrives(host lab.Host) bool {
	return simdisk.CheckAccess() == nil && host.OpenDevice(simdisk.ControlDevice) == nil
}

// Require returns an error if the disk that the nodes on a host would get does not work there.
func Require(ctx context.Context, host lab.Host) error {
	if HasDrives(host) {
		return feature.Require(ctx, host, feature.MountDisks)
	}
	return feature.Require(ctx, host, feature.FilterCalls)
}

// blindLimit explains a power cut that the model could not carry out.
func blindLimit(reason string) string {
	return fmt.Sprintf("%s, so a power cut without the simulated drive only kills it, and tests no sync; the drive needs root and a sandbox", reason)
}

// RingRefused is the limit of a result for which a node has run without the io_uring that it asked for.
const RingRefused = "the disk model refused io_uring, so the node ran without it"

// keptLimit names a file that a power cut has left alone.
func keptLimit(file string) string {
	return fmt.Sprintf("the disk model kept a change of %q that it cannot explain or undo, so the power cut tests no sync", file)
}
