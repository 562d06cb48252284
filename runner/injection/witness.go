package injection

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os/exec"
	"slices"
	"sync"
	"syscall"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/hosts/attach"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/process/lifecycle"
	"chaosctl/faults/fault"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
)

var errRevoked = errors.New("the fault has ended, and may no longer change the cluster")

// witness gives one fault its target, and records what the fault does with it.
type witness struct {
	harness    *Harness
	fault      fault.Fault
	moment     Moment
	nodes      []*node
	started    time.Duration
	startedAt  time.Time
	disksLost  int  // that the fault has declared
	losesDisks bool // it is a fault.DiskLoser
	vacancies  vacancies

	mu          sync.Mutex // guards the fields below, and the signals of the nodes
	acted       bool       // the fault has used its target to change something
	finished    bool       // it says that it has nothing in place any more
	revoked     bool
	leak        error                // the first of its impairments
	impairments map[*impairment]bool // that are not healed
	links       []lab.Link           // of all impairments so far
}

// node is the lab.Process that a fault gets.
type node struct {
	Process newestRun
	member  lab.Node
	witness *witness
	dir     string

	// At the start of the injection:
	ran                     bool
	powerCuts, failingRules int

	limits limits // nil maps unless the fault may change processes

	signals     signals
	wasHeld     bool          // a thread was seen to wait for a tracer; guarded by witness.mu
	lackedFiles bool          // guarded by witness.mu
	firstExit   *cluster.Exit // nil unless the fault has started the node again; guarded by witness.mu
	disk        *diskWatch    // nil unless the fault may lose disks
}

// signals are those that a fault has sent to a node.
type signals struct {
	sent      bool          // one that may end the node
	sentAt    time.Duration // just before the first of those
	stoppedAt time.Duration // just before the SIGSTOP that still holds, or Never
	killedAt  time.Duration // just before the first SIGKILL, or before the SIGSTOP that held then, or Never
	continued int
}

// newWitness reads nothing from the nodes, because a fault must hit the moment that was drawn for it.
func (h *Harness) newWitness(f fault.Fault, m Moment) *witness {
	w := &witness{harness: h, fault: f, moment: m, started: m.Elapsed(), startedAt: time.Now(), impairments: map[*impairment]bool{}}
	for i, member := range h.members(SeesCaller(f)) {
		process := member.Process()
		w.nodes = append(w.nodes, &node{
			member: member, witness: w, dir: member.Config().Dir,
			ran: !wait.IsClosed(process.Exited()), powerCuts: h.shared.PowerCuts(i), failingRules: h.shared.FailingRules(i),
			signals: signals{stoppedAt: history.Never, killedAt: history.Never},
		})
		w.nodes[i].Process.set(process)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.open = append(h.open, w)
	return w
}

// inject calls the code of the fault.
func (w *witness) inject(ctx context.Context) (fault.Injection, error) {
	defer w.vacancies.end()
	m := w.moment
	t := fault.Target{Primary: m.Primary, Requests: m.Requests, Rand: m.Rand, Elapsed: m.Elapsed, Server: w.harness.blueprint.Server, Run: w.run}
	if _, ok := w.nodes[0].member.(lab.Guarded); ok {
		t.Guard = w.guard
	}
	t.Start, t.Pacer = w.start, m.Pacer
	t.Replace = w.replacer()
	t.Choose = m.Choose
	if inner := w.harness.blueprint.Lab.Network(); inner != nil {
		t.Network = network{Network: inner, witness: w}
	}
	for _, n := range w.nodes {
		config := n.member.Config()
		t.Nodes, t.Dirs, t.Configs, t.Quorum = append(t.Nodes, n), append(t.Dirs, n.dir), append(t.Configs, config), config.Quorum
	}
	_, w.losesDisks = w.fault.Injector.(fault.DiskLoser)
	if w.disksLost = w.fault.DisksLost(t.Quorum); w.losesDisks {
		for _, n := range w.nodes {
			n.disk = watchDisk(n.dir, n.Process.Exited(), w.harness.closed)
		}
	}
	w.readLimits()
	foreign, err := w.fault.Inject(ctx, t)
	switch {
	case err != nil:
		return nil, err
	case foreign == nil:
		return nil, fmt.Errorf("fault %s: %w", w.fault.Spec.Name, errNoInjection)
	case w.isRevoked(): // it was abandoned, so nobody else will heal it
		return nil, errors.Join(errRevoked, foreign.Heal(context.WithoutCancel(ctx)))
	}
	return foreign, nil
}

// act returns an error if the fault may no longer change the cluster.
func (w *witness) act() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.revoked {
		return errRevoked
	}
	w.acted = true
	return nil
}

func (w *witness) revoke() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.revoked, w.finished = true, true
}

func (w *witness) isRevoked() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.revoked
}

func (w *witness) run(ctx context.Context, node int, cmd *exec.Cmd) error {
	if node < 0 || node >= len(w.nodes) {
		return fmt.Errorf("node %d is not in a cluster of %d", node, len(w.nodes))
	}
	w.mu.Lock()
	w.acted = true // commands stay allowed, because an abandoned fault may still heal with them
	w.mu.Unlock()
	return w.nodes[node].member.Run(ctx, cmd)
}

func (w *witness) guard(ctx context.Context, node int, undo *exec.Cmd) (func(context.Context) error, error) {
	if node < 0 || node >= len(w.nodes) {
		return nil, fmt.Errorf("node %d is not in a cluster of %d", node, len(w.nodes))
	}
	return w.nodes[node].member.(lab.Guarded).Guard(ctx, fmt.Sprintf("heal %s on node %d", w.fault.Spec.Name, node), undo)
}

// Signal implements lab.Process.
func (n *node) Signal(sig syscall.Signal) error {
	err := n.send(sig, func() error { return n.Process.Signal(sig) })
	if err == nil && sig == syscall.SIGKILL && n.witness.losesDisks {
		n.witness.vacancies.add(n.Controls())
	}
	return err
}

// Controls serves lifecycle.ControlsOf.
func (n *node) Controls() lifecycle.Controls { return lifecycle.ControlsOf(n.member) }

// Delete implements attach.Deleter.
func (n *node) Delete(ctx context.Context, grace time.Duration) error {
	pod, ok := n.Process.get().(attach.Deleter)
	if !ok {
		return errors.ErrUnsupported
	}
	return n.send(syscall.SIGTERM, func() error { return pod.Delete(ctx, grace) })
}

// send records the signal that a function causes.
func (n *node) send(sig syscall.Signal, cause func() error) error {
	if err := n.witness.act(); err != nil && sig != syscall.SIGCONT {
		return err
	}
	before := n.witness.moment.Elapsed()
	if err := cause(); err != nil {
		return err
	}
	n.witness.mu.Lock()
	defer n.witness.mu.Unlock()
	s := &n.signals
	if !s.sent {
		s.sentAt = before
	}
	switch {
	case sig == syscall.SIGCONT:
		s.stoppedAt, s.continued = history.Never, s.continued+1
	case sig == syscall.SIGSTOP:
		if s.stoppedAt == history.Never {
			s.stoppedAt = before
		}
	case sig == syscall.SIGKILL && s.killedAt == history.Never:
		s.sent, s.killedAt = true, before
		if s.stoppedAt != history.Never {
			s.killedAt = s.stoppedAt
		}
	case sig != 0:
		s.sent = true
	}
	return nil
}

func (n *node) PID() int { return n.Process.PID() }

// Exited implements lab.Process.
func (n *node) Exited() <-chan struct{} {
	if n.disk != nil && n.ran && n.restartedAfter() == nil {
		return n.disk.exited
	}
	return n.Process.Exited()
}

func (n *node) received() signals {
	n.witness.mu.Lock()
	defer n.witness.mu.Unlock()
	return n.signals
}

func (n *node) hasEnded() bool { return wait.IsClosed(n.Process.Exited()) }

// network is the lab.Network that a fault gets.
type network struct {
	lab.Network
	witness   *witness
	isPartial bool // it affects only some ports
}

// impairment is a change of links that a fault has made.
type impairment struct {
	lab.Impairment
	witness *witness
	links   []lab.Link
	isCut   bool // no packet passes, and no heal has begun; guarded by witness.mu
}

// Cut implements lab.Network.
func (n network) Cut(ctx context.Context, links []lab.Link) (lab.Impairment, error) {
	return n.impair(links, !n.isPartial, func(links []lab.Link) (lab.Impairment, error) { return n.Network.Cut(ctx, links) })
}

// Lose implements lab.Network.
func (n network) Lose(ctx context.Context, links []lab.Link, probability float64) (lab.Impairment, error) {
	return n.impair(links, false, func(links []lab.Link) (lab.Impairment, error) { return n.Network.Lose(ctx, links, probability) })
}

// Delay implements lab.Network.
func (n network) Delay(ctx context.Context, links []lab.Link, delay, jitter time.Duration) (lab.Impairment, error) {
	return n.impair(links, false, func(links []lab.Link) (lab.Impairment, error) { return n.Network.Delay(ctx, links, delay, jitter) })
}

func (n network) impair(links []lab.Link, isCut bool, start func([]lab.Link) (lab.Impairment, error)) (lab.Impairment, error) {
	if err := n.witness.act(); err != nil {
		return nil, err
	}
	links = slices.Clone(links) // the fault may change its own
	inner, err := start(links)
	if err != nil {
		return nil, err
	}
	i := &impairment{Impairment: inner, witness: n.witness, links: links, isCut: isCut}
	n.witness.mu.Lock()
	defer n.witness.mu.Unlock()
	n.witness.impairments[i] = true
	n.witness.links = append(n.witness.links, links...)
	return i, nil
}

// Heal implements lab.Impairment.
func (i *impairment) Heal(ctx context.Context) error {
	i.witness.mu.Lock()
	i.isCut = false
	i.witness.mu.Unlock()
	if err := i.Impairment.Heal(ctx); err != nil {
		return err
	}
	i.witness.mu.Lock()
	defer i.witness.mu.Unlock()
	delete(i.witness.impairments, i)
	if watched, ok := i.Impairment.(lab.Watched); ok {
		i.witness.leak = cmp.Or(i.witness.leak, watched.Leak())
	}
	return nil
}

// active returns the impairments that are not healed, and those of them that let no packet pass.
func (w *witness) active() (all, cuts []*impairment) {
	w.mu.Lock()
	defer w.mu.Unlock()
	all = slices.Collect(maps.Keys(w.impairments))
	return all, slices.DeleteFunc(slices.Clone(all), func(i *impairment) bool { return !i.isCut })
}
