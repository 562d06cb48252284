package disk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"sync"
	"syscall"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/internal/sys/feature"
	"chaosctl/internal/sys/simdisk"
	"chaosctl/metrics/history"
)

// Error makes operations on the disk of a node fail.
func Error() fault.Kind {
	k := filtering("disk_error", "make operations on the disk of one node fail with an I/O error (EIO)",
		func(p *fault.Params) fault.DiskRule {
			return fault.DiskRule{Operation: readOperation(p), Errno: syscall.EIO}
		},
		operationParam())
	k.Variants = []string{
		"", "count=1", "nth=3,count=1", "operation=write", "operation=write,count=1", "operation=read", "node=all",
		"node=all,count=1", "node=all,operation=write",
	}
	k.Tactics = []fault.Tactic{
		{Target: fault.OnDisk, Variants: []string{"node=all", "node=all,count=1", ""}},
		{Target: fault.OnDisk, Params: "operation=write", Variants: []string{"node=all,count=1", "", "node=all"}},
	}
	return k
}

// Full makes the disk of a node refuse writes.
func Full() fault.Kind {
	k := filtering("disk_full", "make writes to the disk of one node fail because no space is left (ENOSPC)",
		func(*fault.Params) fault.DiskRule {
			return fault.DiskRule{Operation: fault.Write, Errno: syscall.ENOSPC}
		})
	k.Variants = []string{"", "", "nth=2,count=1"}
	k.Tactics = []fault.Tactic{{Target: fault.OnDisk, Variants: []string{"", "nth=2,count=1"}}}
	return k
}

// Slow makes operations on the disk of a node wait.
func Slow() fault.Kind {
	k := filtering("slow_disk", "delay operations on the disk of one node",
		func(p *fault.Params) fault.DiskRule {
			return fault.DiskRule{Operation: readOperation(p), Delay: p.Duration("delay")}
		},
		operationParam(), fault.DurationParam("delay", "50ms", "how long each operation waits"))
	k.Variants = []string{"", "delay=100ms", "delay=500ms", "delay=2s", "operation=write,delay=100ms"}
	k.Tactics = []fault.Tactic{{Target: fault.OnStall, Params: "delay=5s"}}
	return k
}

func operationParam() fault.Param {
	return fault.Param{Name: "operation", Default: string(fault.Fsync), Range: "fsync, write or read", Help: "the operation that is affected"}
}

func readOperation(p *fault.Params) fault.DiskOperation {
	return fault.DiskOperation(p.Choice("operation", string(fault.Fsync), string(fault.Write), string(fault.Read)))
}

// maxOperations bounds the number of operations in parameters.
const maxOperations = 100_000

// filtering returns a fault that applies a rule to the disk of one node. The function reads the rule from the parameters.
func filtering(name, summary string, read func(*fault.Params) fault.DiskRule, params ...fault.Param) fault.Kind {
	numbers := fmt.Sprint("a number from 1 to ", maxOperations)
	proof := &kernelProof{try: simdisk.KeepsSyncsAfterErrors}
	return fault.Kind{
		Spec: fault.Spec{
			Name: name, Summary: summary,
			Params: slices.Concat([]fault.Param{targetNodesParam("any", "the node whose disk is affected")}, params, []fault.Param{
				{Name: "nth", Default: "1", Range: numbers, Help: "the first operation that is affected, counted from the start of the fault"},
				{Name: "count", Default: "all", Range: "all, or " + numbers, Help: "how many operations are affected"},
				fault.DurationParam("for", "500ms", "how long the fault lasts"),
			}),
			ConflictKey: "disk",
			Coverage:    fault.Coverage{Overlap: true},
			Needs:       fault.Needs{Lab: []lab.Capability{lab.LocalProcesses}, Kernel: "5.5"}, // SECCOMP_USER_NOTIF_FLAG_CONTINUE
		},
		Programs: []cluster.Program{fault.FilterProgram(), fault.DiskProgram()},
		New: func(p *fault.Params) fault.Injector {
			f := filtered{targetNodes: readTargetNodes(p), rule: read(p), proof: proof}
			f.rule.First = p.Number("nth", 1, maxOperations)
			if p.Text("count") != "all" {
				f.rule.Count = p.Number("count", 1, maxOperations)
			}
			return f
		},
	}
}

type filtered struct {
	targetNodes
	rule  fault.DiskRule
	proof *kernelProof

	// Once prepared:
	filters []*fault.DiskFilter // by node
	disks   []*fault.Disk       // by node; nil if there is only the filter
}

// filterLimit says what the filter cannot do without a simulated drive.
const filterLimit = "without root and FUSE, disk faults only filter system calls: they miss mmap, O_DSYNC, AIO and io_uring, " +
	"a failed sync loses no data, and a full disk reports free space"

// limit says why the prepared fault is weaker than it can be, or is empty.
func (f filtered) limit() string {
	switch {
	case f.disks == nil:
		return filterLimit
	case f.rule.CallsOnly:
		return kernelLimit
	}
	return ""
}

// Preflight implements fault.Preflighter.
func (filtered) Preflight(ctx context.Context, host lab.Host) error {
	needs := []feature.Feature{feature.FilterCalls}
	if simdisk.CheckAccess() == nil && host.OpenDevice(simdisk.ControlDevice) == nil { // Prepare then adds disks
		needs = append(needs, feature.MountDisks)
	}
	return feature.Require(ctx, host, needs...)
}

// Prepare makes the disk operations of each node that may be affected wait for a decision.
func (f filtered) Prepare(ctx context.Context, s fault.Setup) (_ fault.Injector, err error) {
	if fault.CheckSimulatedDisks(ctx) == nil {
		if f.disks, err = s.Disks(ctx, f.canBe); err != nil {
			return nil, err
		}
	}
	if failsWrites := f.rule.Errno != 0 && f.rule.Operation != fault.Read; failsWrites && f.disks != nil {
		isSound, err := f.proof.holds(ctx, filepath.Dir(s.Nodes[0].Dir))
		if err != nil {
			return nil, err
		}
		f.rule.CallsOnly = !isSound
	}
	f.filters = make([]*fault.DiskFilter, len(s.Nodes))
	for node := range s.Nodes {
		if f.canBe(node) {
			f.filters[node] = s.DiskFilter(node, f.rule.Operation)
		}
	}
	return f, nil
}

// Inject starts the fault, which also holds for later runs of a node that is down or ends.
// Whether it had an effect is known after Heal, which counts the affected operations.
func (f filtered) Inject(ctx context.Context, t fault.Target) (fault.Injection, error) {
	if f.filters == nil {
		return nil, errNotPrepared
	}
	nodes, err := f.choose(t)
	if err != nil {
		return nil, err
	}
	w := history.FaultWindow{
		Nodes: nodes, DiskFailed: f.rule.Errno != 0, Limit: f.limit(),
		Facts:  map[string]int64{"pid": int64(t.Nodes[nodes[0]].PID())},
		Reason: "affected operations are counted after the heal",
	}
	if w.Limit != "" {
		w.Facts[history.Weakened] = 1
	}
	fillers, err := f.fill(nodes, w.Facts)
	if err != nil {
		return nil, t.Abort(ctx, nodes, err, func(context.Context) error { return closeAll(fillers) })
	}
	var removals []func() (fault.DiskHits, error)
	for _, node := range nodes {
		removals = append(removals, f.filters[node].Apply(f.rule))
	}
	free := sync.OnceValue(func() error { return closeAll(fillers) })
	return t.Active(w, func(ctx context.Context, w *history.FaultWindow) error {
		_ = free() // on a file system that has stopped, the space returns with the next mount
		countHits(w, removals)
		return f.remountAborted(ctx, t, w)
	}), nil
}

// fill takes the free space of the disks, unless the fault affects only some writes.
func (f filtered) fill(nodes []int, facts map[string]int64) (fillers []io.Closer, err error) {
	if f.disks == nil || f.rule.Errno != syscall.ENOSPC || f.rule.First > 1 || f.rule.Count > 0 {
		return nil, nil //nolint:nilerr // Errno is the error to inject
	}
	for _, node := range nodes {
		filler, bytes, err := f.disks[node].Fill()
		if err != nil {
			return fillers, err
		}
		fillers = append(fillers, filler)
		facts[history.BytesFilled] += bytes
	}
	return fillers, nil
}

func closeAll(files []io.Closer) (err error) {
	for _, file := range files {
		err = errors.Join(err, file.Close())
	}
	return err
}

// countHits ends the rules. A fault that has hit only a text log has not tested the service.
func countHits(w *history.FaultWindow, removals []func() (fault.DiskHits, error)) {
	var all fault.DiskHits
	var failed error
	for _, remove := range removals {
		h, err := remove()
		all = fault.DiskHits{Seen: all.Seen + h.Seen, Affected: all.Affected + h.Affected, OnData: all.OnData + h.OnData, OnDrive: all.OnDrive + h.OnDrive}
		failed = cmp.Or(failed, err)
	}
	w.Facts["operations"], w.Facts["operations_affected"] = int64(all.Seen), int64(all.Affected)
	w.Facts["data_operations_affected"], w.Facts["drive_requests_affected"] = int64(all.OnData), int64(all.OnDrive)
	switch w.Effective = all.OnData > 0 && failed == nil; {
	case failed != nil:
		w.Reason = failed.Error()
	case all.Affected > 0:
		w.Reason = fmt.Sprintf("the %d affected operations concerned only a text log of the node, and none its data", all.Affected)
	default:
		w.Reason = fmt.Sprintf("the node did %d such operations on its disk, and none was affected", all.Seen)
	}
}

// remountAborted heals the disks on which ext4 has given up. The campaign then restarts their nodes.
func (f filtered) remountAborted(ctx context.Context, t fault.Target, w *history.FaultWindow) error {
	for _, node := range w.Nodes {
		if f.disks == nil || f.rule.Errno == 0 || !f.disks[node].HasAborted() {
			continue
		}
		if err := f.disks[node].Remount(ctx, t.Node(node)); err != nil {
			return fmt.Errorf("remount the disk of node %d: %w", node, err)
		}
		w.Facts[history.DisksCut]++
		w.Facts["disks_remounted"]++
		w.Limit = "ext4 aborted after an injected error, so healing meant a restart of the node on the remounted disk"
	}
	return nil
}
