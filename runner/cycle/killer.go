package cycle

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/process/lifecycle"
	"chaosctl/faults/fault"
	"chaosctl/internal/files/filetree"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/clients"
	"chaosctl/runner/injection"
	"chaosctl/runner/load"
	"chaosctl/runner/profiler"
)

// killer kills the nodes of an Experiment. In the control for losses, it also takes their newest data, by restoring an earlier copy of
// their folders. Its fault windows do not mention that loss. So the checkers cannot excuse it, and must report it if they can see it.
type killer struct {
	scope
	load     *loadDriver
	attached *attachment
	cleanup  *cleanupStack

	outside *profiler.OutsideWatch // nil unless the experiment watches files
	reach
}

// reach records how far a deliberate loss has reached: which data it may have missed, and whether it has broken the service.
type reach struct {
	changedOutside   []string // a warning for each role
	sparedData       string   // as in FaultWindow.Limit
	mayHaveLeftovers bool     // unsynced data outside the folders of the nodes
	readLeftover     string   // a file with such data that a node has read after its restart

	staysDown        bool // the service has served no change after the loss
	reconnectsSlowly bool // as in Experiment
}

// prepare sets up the watch on files outside the nodes' folders, if the experiment asks for it. Call it before the nodes start.
func (k *killer) prepare() {
	e := k.plan.experiment
	if e != nil && e.watchesFiles && k.plan.Place.Can(lab.LocalProcesses) {
		k.outside = profiler.NewOutsideWatch(k.nodes.all(), k.nodes.harness.Hooks, !e.losesData)
	}
}

func (k *killer) copyOf(node int) string {
	return filepath.Join(k.plan.dir(), "copy-of-"+history.NodeName(node))
}

// rememberData copies the folders of the nodes that will lose data. They are all stopped meanwhile, so that the copies fit each other.
func (k *killer) rememberData(ctx context.Context) error {
	if !k.plan.Place.Can(lab.LocalFiles) {
		return nil
	}
	nodes := slices.Concat(k.plan.experiment.Kills...)
	for _, node := range nodes {
		isExternal := func(guest int) bool { return k.plan.System.Roles.Of(guest).External }
		if slices.ContainsFunc(lifecycle.ControlsOf(k.nodes.node(node)).Guests, isExternal) {
			return fmt.Errorf("an external role mounts a volume of %s", k.nodes.label(node))
		}
	}
	copyData := plainInjector(func(ctx context.Context, t fault.Target) (history.FaultWindow, error) {
		return history.FaultWindow{}, whileStopped(ctx, t, nodes, func() (err error) {
			for _, node := range nodes {
				err = errors.Join(err, filetree.Copy(ctx, t.Node(node).Dir, k.copyOf(node)))
			}
			return err
		})
	})
	_, err := k.inject(ctx, ownFault("copy_data", copyData), 0)
	return err
}

// watchFiles starts that watch. Call it after the warm-up. The results are collected once the nodes have ended.
func (k *killer) watchFiles(context.Context) error {
	if k.outside != nil {
		k.outside.Start()
		k.cleanup.push(func(context.Context) error {
			k.changedOutside = k.outside.Warnings()
			k.mayHaveLeftovers, k.readLeftover = k.outside.Leftovers()
			return nil
		})
	}
	return nil
}

func whileStopped(ctx context.Context, t fault.Target, nodes []int, do func() error) error {
	if len(nodes) == 0 {
		return do()
	}
	return t.Node(nodes[0]).WhileStopped(ctx, func() error { return whileStopped(ctx, t, nodes[1:], do) })
}

// sendEachOperation sends each operation at least once, because the random load may miss the only one that is read back.
// It retries refused operations until none of them succeeds, because one may need the data of another. At the end, it sends the
// operations that an invariant reads back again, so that no other one undoes them.
func (k *killer) sendEachOperation(ctx context.Context) error {
	pending := slices.Clone(k.load.workload.Operations)
	if len(pending) < 2 || k.staysDown {
		return nil
	}
	succeeds := func(name string) bool {
		return ctx.Err() == nil && k.load.clients.SendOne(ctx, name).Outcome == history.OK
	}
	for tried := 0; len(pending) != tried; {
		tried = len(pending)
		pending = slices.DeleteFunc(pending, succeeds)
	}
	for _, name := range k.load.workload.Operations {
		var isReadBack bool
		k.rec.withHistory(func(h *history.History) {
			isReadBack = slices.ContainsFunc(h.Invariants, func(v history.Invariant) bool { return v.Each == name })
		})
		if isReadBack {
			succeeds(name)
		}
	}
	k.load.recordOperations()
	return nil
}

// backlog is the number of changes that directly precede a loss.
const backlog = 8

// addBacklog sends a few more changes just before the loss. Without them there may be nothing to lose, because the consumers of a queue may
// have taken all messages.
func (k *killer) addBacklog(ctx context.Context) error {
	probe := k.load.workload.Probe
	if probe == nil {
		return nil
	}
	node := k.nodes.writer(ctx)
	deadline := k.rec.elapsed() + k.plan.Settings.RecoveryLimit()
	wait.Poll(ctx, func(int) (hasBacklog bool) { // a rate limit may refuse all of them
		for range backlog {
			a := clients.Direct{Load: k.load.clients}.Do(ctx, node, func(call load.Call) (load.Request, bool) { return probe(call), true })
			hasBacklog = hasBacklog || a.Outcome == cluster.Acknowledged
			if k.outside != nil {
				k.outside.NoteAcknowledged()
			}
		}
		return hasBacklog || k.plan.Workload.Family != history.Queues || k.rec.elapsed() > deadline
	})
	k.load.recordOperations()
	return nil
}

func (k *killer) kill(ctx context.Context, nodes []int) error {
	if slices.Equal(nodes, []int{Leader}) {
		nodes = []int{max(0, k.nodes.askLeader(ctx))}
	}
	if !k.plan.experiment.losesData {
		return k.killPlainly(ctx, nodes)
	}
	lose := losingInjector{func(ctx context.Context, t fault.Target) (history.FaultWindow, error) {
		w, err := t.Kill(ctx, nodes...)
		if err != nil {
			return w, err
		}
		return w, k.takeData(ctx, nodes)
	}}
	if err := k.record(k.inject(ctx, ownFault("seeded_loss", lose), 0)); err != nil {
		return err
	}
	k.noteSparedData(nodes)
	if k.hasTakenAll() {
		k.rec.removed.at.Store(int64(k.rec.elapsed()))
	}
	return nil
}

func (k *killer) killPlainly(ctx context.Context, nodes []int) error {
	end := plainInjector(func(ctx context.Context, t fault.Target) (history.FaultWindow, error) { return t.Kill(ctx, nodes...) })
	return k.record(k.inject(ctx, ownFault("kill", end), 0))
}

// hasTakenAll reports whether the last loss is over, and has spared no files from which the nodes could slowly load their data.
func (k *killer) hasTakenAll() bool {
	e := k.plan.experiment
	hasFilesOutside := k.outside != nil && len(k.outside.Warnings()) > 0
	hasOtherFiles := e.hasOtherFiles || k.sparedData != "" || hasFilesOutside
	return len(k.rec.history.FaultWindows) == len(e.Kills) && !hasOtherFiles
}

func (k *killer) tryFault(ctx context.Context, f fault.Fault) error {
	return k.record(k.inject(ctx, f, k.nodes.leader(ctx, k.nodes.readable()[0])))
}

func (k *killer) record(w history.FaultWindow, err error) error {
	if err == nil {
		w.ID = WindowID(k.plan.number, len(k.rec.history.FaultWindows))
		k.rec.addWindow(w)
	}
	return err
}

func (k *killer) takeData(ctx context.Context, nodes []int) (err error) {
	if !k.plan.Place.Can(lab.LocalFiles) {
		return k.removeRow(ctx, nodes)
	}
	for _, node := range nodes {
		err = errors.Join(err, restoreFiles(ctx, k.nodes.node(node).Config().Dir, k.copyOf(node)))
	}
	return err
}

// restoreFiles replaces the contents of a folder by those of its copy. It follows no link.
func restoreFiles(ctx context.Context, dir, copied string) error {
	if err := filetree.Empty(dir); err != nil {
		return err
	}
	return filetree.Copy(ctx, copied, dir)
}

// removeRow deletes the last acknowledged row from the nodes' files. It replaces restoreFiles for nodes on other hosts, and needs an
// adapter that knows the format of those files.
func (k *killer) removeRow(ctx context.Context, nodes []int) error {
	store, isKnown := k.plan.Server.(cluster.Inspector)
	acked := slices.DeleteFunc(k.rec.history.Acked(), func(op history.Operation) bool { return op.Namespace != "" })
	if !isKnown || len(acked) == 0 {
		return errors.New("the files of the nodes are out of reach")
	}
	for _, node := range nodes {
		n := k.nodes.node(node)
		if err := fetchFiles(ctx, n); err != nil {
			return err
		}
		if err := store.Remove(ctx, n.Config(), k.rec.history.Namespace, acked[len(acked)-1].Key); err != nil {
			return err
		}
	}
	return nil
}

// noteSparedData notes the volumes that a loss has spared, because no node has them on its own disk.
func (k *killer) noteSparedData(nodes []int) {
	s, hasVolumes := k.plan.Server.(injection.VolumeSharer)
	if !hasVolumes {
		return
	}
	for _, node := range nodes {
		if limit, hasChanged := s.SparedData(k.nodes.node(node).Config(), nodes, k.nodes.upSince); hasChanged {
			k.sparedData = limit
		}
	}
}

func ownFault(name string, injector fault.Injector) fault.Fault {
	spec := fault.Spec{Name: name, Needs: fault.Needs{Lab: []lab.Capability{lab.Signals}}}
	return fault.Fault{Name: name, Text: name, Spec: spec, Injector: injector}
}

// inject injects and heals a fault through the harness, like any other fault. The harness checks its evidence, and handles containers that
// share a disk.
func (k *killer) inject(ctx context.Context, f fault.Fault, primary int) (history.FaultWindow, error) {
	active, err := k.attached.inject(ctx, f, func() (fault.Injection, error) {
		return k.nodes.harness.Inject(ctx, f, injection.Moment{Primary: primary, Rand: k.plan.stream(forFault), Elapsed: k.rec.elapsed})
	})
	if err != nil {
		return history.FaultWindow{}, err
	}
	err = active.Heal(ctx)
	return active.Window(), err
}

// plainInjector is a fault that needs no heal.
type plainInjector func(context.Context, fault.Target) (history.FaultWindow, error)

func (inject plainInjector) Inject(ctx context.Context, t fault.Target) (fault.Injection, error) {
	w, err := inject(ctx, t)
	if err != nil {
		return nil, err
	}
	return t.Active(w, nil), nil
}

// losingInjector is a fault.DiskLoser. The harness lets no other kind of fault remove data that nodes have synced.
type losingInjector struct{ plainInjector }

func (losingInjector) DisksLost(int) int { return 0 }
