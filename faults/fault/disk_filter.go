package fault

import (
	"context"
	"io"
	"sync/atomic"
	"syscall"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/sys/diskcalls"
)

// DiskOperation is a group of system calls on the files of a node.
type DiskOperation string

// The operations on a disk.
const (
	Fsync DiskOperation = diskcalls.Fsync
	Write DiskOperation = diskcalls.Write
	Read  DiskOperation = diskcalls.Read
)

// DiskFilter makes operations on the disk of one node fail or wait. It sees system calls. If the node has a Disk with a simulated
// drive, it also reaches mmap, O_DSYNC, AIO and io_uring, and a failed sync loses its data.
type DiskFilter struct {
	disk         func() *Disk // returns nil if the node has none
	calls        *diskcalls.Filter
	failingRules atomic.Int64
}

// DiskRule says which operations a DiskFilter affects, and how.
type DiskRule struct {
	Operation DiskOperation
	First     int           // the first operation that is affected, from 1
	Count     int           // how many are affected; 0 for all
	Errno     syscall.Errno // with which they fail; 0 if they succeed
	Delay     time.Duration // how long they wait, at most until the rule is removed
	CallsOnly bool          // the simulated drive is not affected
}

// DiskFilter returns the filter of a node, which from now on also sees an operation. That needs lab.LocalProcesses, and
// FilterProgram among the Programs of the Kind.
func (s Setup) DiskFilter(node int, operation DiskOperation) *DiskFilter {
	if s.Shared.filters == nil {
		s.Shared.filters = map[int]*DiskFilter{}
	}
	f := s.Shared.filters[node]
	if f == nil {
		f = &DiskFilter{calls: diskcalls.New(s.Nodes[node].Dir), disk: func() *Disk { return s.Shared.disks[node] }}
		s.Shared.filters[node] = f
		s.Nodes[node].WrapCommand(f.calls.Wrap)
		s.Cleanup(func(context.Context) error { f.calls.Close(); return nil })
	}
	f.calls.Include(string(operation))
	return f
}

// DiskHits counts the operations of a DiskRule.
type DiskHits struct {
	Seen, Affected int
	OnData         int // of the affected ones, those that did not concern a text log of the service
	OnDrive        int // requests that the simulated drive has affected
}

// Apply replaces the rule of the filter. The function remove ends it. Its error says that the simulated drive has not worked.
func (f *DiskFilter) Apply(r DiskRule) (remove func() (DiskHits, error)) {
	if r.Errno != 0 {
		f.failingRules.Add(1)
	}
	var under diskcalls.Drive
	if d := f.disk(); d != nil && d.disk.IsSimulated() && !r.CallsOnly {
		if under = d.disk; r.Operation == Read {
			d.disk.DropCaches()
		}
	}
	end := f.calls.Apply(diskcalls.Rule{Operation: string(r.Operation), First: r.First, Count: r.Count, Errno: r.Errno, Delay: r.Delay}, under)
	return func() (DiskHits, error) {
		h := end()
		return DiskHits{Seen: h.Seen, Affected: h.Affected, OnData: h.OnData, OnDrive: h.OnDrive}, h.Err
	}
}

// FilterProgram returns the program that starts a node with a DiskFilter.
func FilterProgram() cluster.Program {
	return cluster.Program{Name: diskcalls.Command, Main: func(_ context.Context, args []string, _ io.Reader, _ io.Writer) error {
		if len(args) > 0 && args[0] == "--" {
			args = args[1:]
		}
		return diskcalls.Exec(args)
	}}
}
