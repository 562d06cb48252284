package cycle

import (
	"context"
	"errors"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/process/container"
	"chaosctl/cluster/process/lifecycle"
	"chaosctl/internal/network/portguard"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
	"chaosctl/runner/injection"
)

// errLateExit ends a stage that compares nodes, because one of them has exited and a fault permits that. For example, a database may notice
// an error of its disk seconds after the fault. The node is restarted, and the stage runs again. That cannot go on for ever, because the
// restart ends the permission.
var errLateExit = errors.New("a node has exited")

// clusterState is the part of a nodeSet that outlives a cycle.
type clusterState struct {
	cluster       lab.Cluster        // nil before create
	harness       *injection.Harness // injects faults, and knows the exits that they cause
	wasReady      bool               // every node was ready once
	upSince       time.Time          // zero for an existing service
	recordedExits map[int]int        // by node: the number of its exits that some cycle has recorded already
}

// nodeSet owns the nodes. It knows which of them run, lead, or must return, and records their exits.
type nodeSet struct {
	plan *plan
	rec  *recorder
	past *pastCycles

	*clusterState
	beforeStart func(*exec.Cmd) error // sees every start of a node; may be nil
	knownExits  int                   // the allowed exits that checkExits ignores
}

// NodeConfigs returns the configurations of the nodes of a cluster, each with a data folder in dir.
func NodeConfigs(runtime interface{ Address(node int) string }, s Settings, dir string, roles ...history.Role) []cluster.NodeConfig {
	addresses := make([]string, s.Nodes)
	for i := range addresses {
		addresses[i] = runtime.Address(i)
	}
	configs := make([]cluster.NodeConfig, s.Nodes)
	for i := range configs {
		configs[i] = cluster.NodeConfig{
			Index: i, Addresses: addresses, Dir: filepath.Join(dir, history.NodeName(i)),
			Quorum: s.Quorum, QuorumTimeout: s.QuorumTimeout, Roles: roles,
		}
	}
	return configs
}

func (s *nodeSet) exists() bool { return s.cluster != nil }

// create makes the nodes and their harness, and starts nothing. The cleanup must last as long as the cluster.
func (s *nodeSet) create(configs []cluster.NodeConfig, cleanup *cleanupStack) error {
	harness, err := injection.Build(injection.Blueprint{
		Lab: s.plan.Lab, Server: s.plan.Server, Configs: configs, LogDir: s.plan.dir(),
		Program: s.plan.Program, NextProgram: s.plan.NextProgram, Control: s.plan.Control, Disk: s.plan.Disk,
	})
	if _, isRefused := errors.AsType[*portguard.ConflictError](err); isRefused {
		return lossReason(err)
	}
	if err != nil {
		return err
	}
	cleanup.push(harness.Release)
	s.harness = harness
	s.cluster = harness.Cluster
	if s.beforeStart != nil {
		for _, n := range s.all() {
			n.WrapCommand(s.beforeStart)
		}
	}
	return nil
}

// start starts all nodes for the first time, and waits until they are ready.
func (s *nodeSet) start(ready context.Context) error {
	if err := s.cluster.Start(ready); err != nil {
		return s.past.clusterFailed(err)
	}
	s.wasReady = true
	s.upSince = time.Now()
	return nil
}

// skipFailedStarts leaves out the exits of nodes that were restarted until the new cluster was ready, and returns those nodes.
func (s *nodeSet) skipFailedStarts() (retried []int) {
	for i, n := range s.all() {
		if exits := len(n.Exits()); exits > 0 && s.isRunning(i) {
			s.recordedExits[i] = exits
			retried = append(retried, i)
		}
	}
	return retried
}

// startJoined starts a node that can reach the others.
func (s *nodeSet) startJoined(ready context.Context, node int) history.Restart {
	r := history.Restart{Node: node, Started: s.rec.elapsed(), Ready: history.Never, Rejoined: history.Never, Joined: true}
	if err := s.node(node).Start(ready); err != nil {
		r.Error = err.Error()
		r.TimedOut = ready.Err() != nil
		return r
	}
	r.Ready = s.rec.elapsed()
	r.Rejoined = r.Ready
	return r
}

func (s *nodeSet) all() []lab.Node { return s.cluster.Nodes() }

func (s *nodeSet) node(index int) lab.Node { return s.all()[index] }

// isRunning includes a node that its restart policy brings back.
func (s *nodeSet) isRunning(node int) bool { return s.node(node).Running() || s.isRestarting(node) }

// supervisor returns nil for a node without a restart policy.
func (s *nodeSet) supervisor(node int) lifecycle.Supervisor {
	return lifecycle.ControlsOf(s.node(node)).Supervisor
}

func (s *nodeSet) isRestarting(node int) bool {
	return s.supervisor(node) != nil && s.supervisor(node).IsRestarting()
}

func (s *nodeSet) label(node int) string {
	return cluster.NodeConfig{Index: node, Roles: s.rec.history.Roles}.Label()
}

func (s *nodeSet) configs() []cluster.NodeConfig {
	return each.Map(s.all(), lab.Node.Config)
}

// readable returns the nodes that the cluster still has, and that clients can read.
func (s *nodeSet) readable() []int {
	gone := s.rec.history.GoneNodes()
	for _, node := range s.rec.history.CorruptedNodes() {
		if !s.isRunning(node) { // it has refused its files, or is not restarted yet
			gone = append(gone, node)
		}
	}
	return slices.DeleteFunc(s.plan.System.Roles.Serving(s.plan.Settings.Nodes), func(node int) bool { return slices.Contains(gone, node) })
}

func (s *nodeSet) down() []int {
	var down []int
	gone := s.rec.history.GoneNodes()
	for i := range s.all() {
		if !s.isRunning(i) || slices.Contains(gone, i) {
			down = append(down, i)
		}
	}
	return down
}

// mustServe reports whether enough nodes run for the service to serve. It may be called while faults are active.
func (s *nodeSet) mustServe() (must bool) {
	s.rec.withHistory(func(h *history.History) { must = h.MustServe(s.down()) })
	return must
}

// firstWriter returns the primary of a system without a leader: the first node that serves, unless it is gone or accepts no changes.
func (s *nodeSet) firstWriter() int {
	return s.rec.history.Writers[max(0, slices.IndexFunc(s.rec.history.Writers, s.isRunning))]
}

// writer returns a node that accepts changes.
func (s *nodeSet) writer(ctx context.Context) int {
	if len(s.rec.history.Writers) > 0 {
		return s.firstWriter()
	}
	return s.leader(ctx, s.readable()[0])
}

// leader returns the leader. It returns the fallback instead if every node accepts writes, or if no known leader serves clients.
func (s *nodeSet) leader(ctx context.Context, fallback int) int {
	leader := s.askLeader(ctx)
	if leader != cluster.AnyNode && s.plan.System.Roles.Of(leader).Serves {
		return leader
	}
	return fallback
}

// askLeader asks the system for its leader, and records changes.
func (s *nodeSet) askLeader(ctx context.Context) int {
	leader, err := s.plan.Server.Leader(ctx, s.configs())
	if err != nil || leader < 0 || leader >= s.plan.Settings.Nodes {
		leader = cluster.AnyNode
	}
	if !errors.Is(ctx.Err(), context.Canceled) { // else the system had no time to name one
		s.rec.addLeader(leader)
	}
	return leader
}

// killed returns the nodes that faults killed or made exit, and that must return.
func (s *nodeSet) killed() []int {
	var nodes, lost []int
	for _, w := range s.rec.history.FaultWindows {
		if w.Disk == history.DiskGone {
			lost = append(lost, w.Nodes...)
		}
		for _, node := range slices.Concat(w.Nodes, w.Guests) {
			if w.MayLeaveDown() && !s.isRunning(node) && !slices.Contains(nodes, node) {
				nodes = append(nodes, node)
			}
		}
	}
	for node := range s.plan.System.Roles.Size() {
		if s.awaitsRestart(node) && !slices.Contains(nodes, node) {
			nodes = append(nodes, node)
		}
	}
	// Another fault may have hit a lost node, too. Its return would bring back the writes that only it had.
	return slices.DeleteFunc(nodes, func(node int) bool { return slices.Contains(lost, node) })
}

// awaitsRestart reports whether a node is down and waits for chaosctl to restart it. That applies to a role with "restarts", which may exit
// while a fault takes another role away, and to a node that has given up a disturbed start.
func (s *nodeSet) awaitsRestart(node int) bool {
	if s.isRunning(node) || s.supervisor(node) != nil {
		return false
	}
	return slices.ContainsFunc(s.rec.history.FaultWindows, func(w history.FaultWindow) bool {
		return s.rec.elapsed() < s.rec.history.ReliesOnRestartUntil(w, node)
	})
}

func (s *nodeSet) anyAwaitsRestart() bool { return slices.ContainsFunc(s.killed(), s.awaitsRestart) }

// allowedExits counts the nodes that may exit, and that wait for their restart. A node with damaged files may stay down instead.
func (s *nodeSet) allowedExits() int {
	return len(slices.DeleteFunc(s.killed(), func(node int) bool {
		return !s.rec.history.MayExit(node, s.rec.elapsed()) || s.rec.history.CorruptedAt(node) != history.Unbounded
	}))
}

// acceptExits makes checkExits ignore the allowed exits so far, until expectNoExits.
func (s *nodeSet) acceptExits() { s.knownExits = s.allowedExits() }

func (s *nodeSet) expectNoExits() { s.knownExits = 0 }

// checkExits returns errLateExit after an allowed exit that the stage does not expect.
func (s *nodeSet) checkExits() error {
	if s.allowedExits() > s.knownExits {
		return errLateExit
	}
	return nil
}

// hasUnexplainedExit reports whether a node has ended in this cycle, and no fault has caused or allowed that.
func (s *nodeSet) hasUnexplainedExit() bool {
	for i, n := range s.all() {
		for _, e := range n.Exits()[s.recordedExits[i]:] {
			isCaused := e.Killed || s.harness.Caused(i, e)
			if !isCaused && !s.rec.history.MayExit(i, e.At.Sub(s.rec.started)) {
				return true
			}
		}
	}
	return false
}

// recordExits records the ends of processes that no history has yet. It must run before stopNodes, which kills
// the remaining ones.
func (s *nodeSet) recordExits() {
	for i, n := range s.all() {
		s.recordSupervisors(i, n)
		if err := container.TakeHostFailure(n.Config().Dir); err != nil {
			s.rec.hostFailed("cannot start the container of %s: %v", s.label(i), err)
		}
		for _, e := range n.Exits()[s.recordedExits[i]:] {
			exit := history.Exit{
				Node: i, At: max(0, e.At.Sub(s.rec.started)), Expected: e.Killed || s.harness.Caused(i, e), Status: e.Status,
				OutOfMemory: e.OutOfMemory && !s.harness.CausedOutOfMemory(i, e),
			}
			if supervisor := s.supervisor(i); supervisor != nil && !exit.Expected {
				exit.Supervised = supervisor.Covers(s.recordedExits[i])
				exit.LeftDown = !exit.Supervised
			}
			s.recordedExits[i]++
			s.rec.history.Exits = append(s.rec.history.Exits, exit)
		}
	}
}

// recordSupervisors adds the restarts of a node that other programs have made.
func (s *nodeSet) recordSupervisors(index int, n lab.Node) {
	supervised, ok := n.(lab.Supervised)
	if !ok {
		return
	}
	s.rec.history.Restarts = slices.DeleteFunc(s.rec.history.Restarts, func(r history.Restart) bool { return r.Node == index && r.BySupervisor })
	for _, r := range supervised.SupervisorRestarts() {
		ready := history.Never
		if !r.Ready.IsZero() {
			ready = r.Ready.Sub(s.rec.started)
		}
		if r.Started.After(s.rec.started) && r.Started.After(s.upSince) {
			s.rec.addRestarts(history.Restart{
				Node: index, Started: r.Started.Sub(s.rec.started), Ready: ready, Rejoined: ready, Joined: true, BySupervisor: true,
			})
		}
	}
	s.rec.sortRestarts()
}
