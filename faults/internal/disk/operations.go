package disk

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"

	"chaosctl/cluster/disk/nodedisk"
	"chaosctl/cluster/disk/simdisk"
	"chaosctl/cluster/hook/callhook"
	"chaosctl/cluster/hook/diskcalls"
	"chaosctl/cluster/hook/filecall"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/lab/feature"
	"chaosctl/faults/fault"
	"chaosctl/faults/internal/place"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
)

// Error makes operations on the disk of a node fail.
func Error() fault.Kind {
	k := filtering("disk_error", "make operations on the disk of one node fail with an I/O error (EIO)", outcome{errno: syscall.EIO})
	k.Variants = []string{
		"", "count=1", "nth=3,count=1", "operation=write", "operation=write,count=1", "operation=read", "node=all",
		"node=all,count=1", "node=all,operation=write",
	}
	k.Tactics = []fault.Tactic{
		{Target: fault.OnDisk, Variants: []string{"node=all", "node=all,count=1", ""}},
		{Target: fault.OnDisk, Params: "operation=write", Variants: []string{"node=all,count=1", "", "node=all"}},
		{Target: fault.OnDisk, Params: "call=read,during=start,count=1", Variants: []string{"", "nth=2", "nth=3", "nth=5"}},
		{
			Target: fault.OnStep, Params: "call=any", Variants: []string{"count=1", ""},
			BestAt: []string{filecall.Read, filecall.Sync, filecall.Write, filecall.Rename, filecall.Open},
		},
	}
	return k
}

// Full makes the disk of a node refuse writes.
func Full() fault.Kind {
	k := filtering("disk_full", "make writes to the disk of one node fail because no space is left (ENOSPC)", outcome{errno: syscall.ENOSPC})
	k.Variants = []string{"", "", "nth=2,count=1"}
	k.Tactics = []fault.Tactic{
		{Target: fault.OnDisk, Variants: []string{"call=write,short=true", "node=all,call=write,short=true,count=2", "", "nth=2,count=1"}},
		{Target: fault.OnStep, Params: "call=write,short=true", Variants: []string{"count=2", ""}},
	}
	return k
}

// Slow makes operations on the disk of a node wait.
func Slow() fault.Kind {
	k := filtering("slow_disk", "delay operations on the disk of one node", outcome{})
	k.Variants = []string{"", "delay=100ms", "delay=500ms", "delay=2s", "operation=write,delay=100ms"}
	k.Tactics = []fault.Tactic{{Target: fault.OnStall, Params: "delay=5s"}}
	return k
}

// filtering returns a fault that gives calls on the disk of one node an outcome.
func filtering(name, summary string, o outcome) fault.Kind {
	proof := &kernelProof{try: simdisk.KeepsSyncsAfterErrors}
	return fault.Kind{
		Spec: fault.Spec{
			Name: name, Summary: summary, Params: o.params(),
			ConflictKey: "disk",
			Coverage:    fault.Coverage{Overlap: true},
			Needs:       fault.Needs{Lab: []lab.Capability{lab.LocalProcesses}, Kernel: "5.5"}, // SECCOMP_USER_NOTIF_FLAG_CONTINUE
		},
		Widest: o.widest(),
		New: func(p *fault.Params) fault.Injector {
			f := filtered{targetNodes: readTargetNodes(p), place: place.Read(p), duration: p.Duration("for"), proof: proof}
			f.rule = o.readRule(p, f.place)
			return f
		},
	}
}

type filtered struct {
	targetNodes
	place    place.Place
	rule     diskcalls.Rule
	duration time.Duration
	proof    *kernelProof

	// Once prepared:
	hooks []*callhook.Node // by node
	disks []*fault.Disk    // by node; nil if there is only the filter
}

// filterLimit says what the filter cannot do without a simulated drive.
const filterLimit = "without root and FUSE, disk faults only filter system calls: they miss mmap, O_DSYNC, AIO and io_uring, " +
	"and a full disk reports free space"

// usesDrive reports whether a simulated drive adds to the fault. One that aims at calls needs it only to lose the data of a failed sync.
func (f filtered) usesDrive() bool {
	return !f.rule.IsAimed() || f.rule.Errno != 0 && slices.Contains(f.rule.Calls, filecall.Sync)
}

// limit says why the prepared fault is weaker than it can be, or is empty.
func (f filtered) limit() string {
	switch {
	case f.disks == nil && f.usesDrive():
		return filterLimit
	case f.rule.CallsOnly:
		return kernelLimit
	}
	return ""
}

// Preflight implements fault.Preflighter.
func (f filtered) Preflight(ctx context.Context, host lab.Host) error {
	needs := []feature.Feature{feature.FilterCalls}
	if f.usesDrive() && nodedisk.HasDrives(host) { // Prepare then adds disks
		needs = append(needs, feature.MountDisks)
	}
	return feature.Require(ctx, host, needs...)
}

// Prepare makes the disk operations of each node that may be affected wait for a decision.
func (f filtered) Prepare(ctx context.Context, s fault.Setup) (_ fault.Injector, err error) {
	if f.usesDrive() {
		if f.disks, err = s.Drives(ctx, f.canBe); err != nil {
			return nil, err
		}
	}
	isFullForAll := f.rule.Errno == syscall.ENOSPC && !f.rule.IsAimed() && f.rule.First == 1 && f.rule.Count == 0
	f.rule.SparesSpace = isFullForAll && f.disks != nil
	failsWrites := f.rule.Errno != 0 && !f.rule.SparesSpace && !slices.Equal(f.rule.Calls, []string{filecall.Read})
	if failsWrites && f.disks != nil {
		isSound, err := f.proof.holds(ctx, filepath.Dir(s.Nodes[0].Dir))
		if err != nil {
			return nil, err
		}
		f.rule.CallsOnly = !isSound
	}
	f.hooks = place.Hooks(s, f.canBe)
	for node, hook := range f.hooks {
		if hook == nil {
			continue
		}
		for _, call := range f.rule.Needs() {
			s.FilterCall(node, call)
		}
	}
	return f, nil
}

// Inject starts the fault, which also holds for later runs of a node that is down or ends.
// Whether it had an effect is known after Heal, which counts the affected operations.
func (f filtered) Inject(ctx context.Context, t fault.Target) (fault.Injection, error) {
	if f.hooks == nil {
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
	if w.DiskFailed && slices.Contains(f.rule.Calls, filecall.Read) {
		w.Facts[history.ReadsFail] = 1
	}
	if f.place.RestartsNode() {
		return f.injectIntoStarts(ctx, t, w)
	}
	fillers, err := f.fill(nodes, w.Facts)
	if err != nil {
		return nil, t.Abort(ctx, nodes, err, func(context.Context) error { return closeAll(fillers) })
	}
	rules := each.Map(nodes, func(node int) *diskcalls.ActiveRule { return f.hooks[node].Apply(f.rule) })
	free := sync.OnceValue(func() error { return closeAll(fillers) })
	return t.Active(w, func(ctx context.Context, w *history.FaultWindow) error {
		_ = free() // on a file system that has stopped, the space returns with the next mount
		countHits(w, rules)
		w.Calls = hinderedCalls(t, nodes, rules)
		return f.remountAborted(ctx, t, w)
	}), nil
}

// fill takes the free space of the disks, unless the fault affects only some writes.
func (f filtered) fill(nodes []int, facts map[string]int64) (fillers []io.Closer, err error) {
	if !f.rule.SparesSpace {
		return nil, nil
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

// countHits ends the rules. A fault that has hit only a text log has not tested the service. A full disk has, if the node wrote
// to it and needed no space.
func countHits(w *history.FaultWindow, rules []*diskcalls.ActiveRule) {
	var all diskcalls.Hits
	for _, rule := range rules {
		all.Add(rule.Remove())
	}
	w.Facts["operations"] = int64(all.Seen)
	w.Facts[history.OperationsAffected] = int64(all.Affected)
	w.Facts["data_operations_affected"] = int64(all.OnData)
	w.Facts["drive_requests_affected"] = int64(all.OnDrive)
	if all.Spared > 0 {
		w.Facts["operations_spared"] = int64(all.Spared)
	}
	w.Point = all.Point
	w.Effective = all.OnData+all.Spared > 0 && all.Err == nil
	switch {
	case all.Err != nil:
		w.Reason = all.Err.Error()
	case all.Affected > 0:
		w.Reason = fmt.Sprintf("the %d affected operations concerned only a text log of the node, and none its data", all.Affected)
	default:
		w.Reason = fmt.Sprintf("the node did %d such operations on its disk, and none was affected", all.Seen)
	}
}

// hinderedCalls takes the rule of each node.
func hinderedCalls(t fault.Target, nodes []int, rules []*diskcalls.ActiveRule) (calls []history.HinderedCall) {
	for i, rule := range rules {
		for _, call := range rule.Remove().Calls {
			call.Node = nodes[i]
			call.At = t.Elapsed() - time.Since(call.Time)
			calls = append(calls, call.HinderedCall)
		}
	}
	return calls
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
		f.disks[node].AddEvidence(w)
		w.Facts["disks_remounted"]++
		w.Limit = "ext4 aborted after an injected error, so healing meant a restart of the node on the remounted disk"
	}
	return nil
}
