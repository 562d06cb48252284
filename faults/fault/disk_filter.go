package fault

import (
	"context"
	"io"
	"syscall"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/sys/callhook"
	"chaosctl/internal/sys/diskcalls"
	"chaosctl/internal/sys/filecall"
)

// DiskOperation is a group of system calls on the files of a node.
type DiskOperation string

// The operations on a disk.
const (
	Fsync DiskOperation = "fsync"
	Write DiskOperation = filecall.Write
	Read  DiskOperation = filecall.Read
)

func (o DiskOperation) call() string {
	if o == Fsync {
		return filecall.Sync
	}
	return string(o)
}

// DiskFilter makes operations on the disk of one node fail or wait. It sees system calls. If the node has a Disk, a failed sync
// loses its data. With a simulated drive, it also reaches mmap, O_DSYNC, AIO and io_uring.
type DiskFilter struct{ hook *callhook.Node }

// DiskRule says which operations a DiskFilter affects, and how.
type DiskRule struct {
	Operation DiskOperation
	First     int           // the first operation that is affected, from 1
	Count     int           // how many are affected; 0 for all
	Errno     syscall.Errno // with which they fail; 0 if they succeed
	Delay     time.Duration // how long they wait, at most until the rule is removed
	CallsOnly bool          // the simulated drive is not affected
}

// DiskFilter returns the filter of a node, which from now on also sees an operation. That needs lab.LocalProcesses.
func (s Setup) DiskFilter(node int, operation DiskOperation) *DiskFilter {
	if s.Shared.filters == nil {
		s.Shared.filters = map[int]*DiskFilter{}
	}
	f := s.Shared.filters[node]
	if f == nil {
		hooks, _ := Once(s, callhook.Key{}, callhook.Builder(s.Cleanup)) // it cannot fail
		f = &DiskFilter{hook: hooks.Node(node, s.Nodes[node].Dir, s.Nodes[node].WrapCommand)}
		s.Shared.filters[node] = f
	}
	f.hook.Require(func() diskcalls.Drive { return s.Shared.simulatedDrive(node) }, operation.call())
	return f
}

func (s *Shared) simulatedDrive(node int) diskcalls.Drive {
	if d := s.disks[node]; d != nil {
		return d.disk.Drive()
	}
	return nil
}

// DiskHits counts the operations of a DiskRule.
type DiskHits struct {
	Seen, Affected int
	OnData         int // of the affected ones, those that did not concern a text log of the service
	OnDrive        int // requests that the simulated drive has affected
}

// Apply replaces the rule of the filter. The function remove ends it. Its error says that the simulated drive has not worked.
func (f *DiskFilter) Apply(r DiskRule) (remove func() (DiskHits, error)) {
	active := f.hook.Apply(diskcalls.Rule{
		Calls: []string{r.Operation.call()}, First: r.First, Count: r.Count, Errno: r.Errno, Delay: r.Delay, CallsOnly: r.CallsOnly,
	})
	return func() (DiskHits, error) {
		h := active.Remove()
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
