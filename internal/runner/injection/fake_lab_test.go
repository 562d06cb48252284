package injection_test

import (
	"context"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"go.uber.org/goleak"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/faults"
	"chaosctl/faults/fault"
	"chaosctl/internal/runner/injection"
	"chaosctl/metrics/history"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// world is a lab with one cluster of three nodes, in memory except for their directories.
type world struct {
	t       *testing.T
	harness *injection.Harness
	start   time.Time
	nodes   []*node
	steps   []func(context.Context) error

	mu   sync.Mutex // guards cuts and the nodes
	cuts map[*cut]bool
}

func newWorld(t *testing.T) *world {
	t.Helper()
	w := &world{t: t, start: time.Now(), cuts: map[*cut]bool{}}
	var members fakeCluster
	for i := range 3 {
		n := &node{world: w, config: cluster.NodeConfig{Index: i, Dir: t.TempDir(), Quorum: 2}, exited: make(chan struct{})}
		if err := os.WriteFile(filepath.Join(n.config.Dir, "data"), []byte("old"), 0o600); err != nil {
			t.Fatal(err)
		}
		w.nodes, members.nodes = append(w.nodes, n), append(members.nodes, n)
	}
	w.harness = injection.New(fakeLab{world: w}, members, nil, func(step func(context.Context) error) { w.steps = append(w.steps, step) })
	t.Cleanup(w.cleanup)
	return w
}

func (w *world) cleanup() {
	for _, step := range slices.Backward(w.steps) {
		if err := step(context.Background()); err != nil {
			w.t.Error(err)
		}
	}
	w.steps = nil
}

func (w *world) inject(ctx context.Context, f fault.Fault) (fault.Injection, error) {
	f, err := w.harness.Prepare(ctx, f)
	if err != nil {
		return nil, err
	}
	return w.harness.Inject(ctx, f, injection.Moment{
		Requests: requests{}, Rand: rand.New(rand.NewPCG(1, 2)), Elapsed: func() time.Duration { return time.Since(w.start) },
	})
}

func (w *world) mustInject(f fault.Fault) fault.Injection {
	w.t.Helper()
	i, err := w.inject(w.t.Context(), f)
	if err != nil {
		w.t.Fatal(err)
	}
	return i
}

func (w *world) heal(i fault.Injection) history.FaultWindow {
	w.t.Helper()
	if err := i.Heal(w.t.Context()); err != nil {
		w.t.Fatal(err)
	}
	return i.Window()
}

func (w *world) builtin(text string) fault.Fault {
	w.t.Helper()
	f, err := fault.Parse(faults.Builtin(), text)
	if err != nil {
		w.t.Fatal(err)
	}
	return f
}

type fakeLab struct {
	lab.Lab
	world *world
}

func (l fakeLab) Network() lab.Network { return network{world: l.world} }

func (l fakeLab) Reaches(_ context.Context, link lab.Link) (bool, error) {
	l.world.mu.Lock()
	defer l.world.mu.Unlock()
	for c := range l.world.cuts {
		if slices.Contains(c.links, link) {
			return false, nil
		}
	}
	return true, nil
}

type fakeCluster struct {
	lab.Cluster
	nodes []lab.Node
}

func (c fakeCluster) Nodes() []lab.Node { return c.nodes }

type network struct {
	lab.Network
	world *world
}

func (n network) Cut(_ context.Context, links []lab.Link) (lab.Impairment, error) {
	return n.world.cut(links), nil
}

// Delay lets every packet arrive.
func (n network) Delay(context.Context, []lab.Link, time.Duration, time.Duration) (lab.Impairment, error) {
	return n.world.cut(nil), nil
}

func (w *world) cut(links []lab.Link) *cut {
	w.mu.Lock()
	defer w.mu.Unlock()
	c := &cut{world: w, links: links}
	w.cuts[c] = true
	return c
}

type cut struct {
	world   *world
	links   []lab.Link
	packets uint64
}

func (c *cut) Packets(context.Context) (uint64, error) {
	c.packets++
	return c.packets, nil
}

func (c *cut) Heal(context.Context) error {
	c.world.mu.Lock()
	defer c.world.mu.Unlock()
	delete(c.world.cuts, c)
	return nil
}

// node is a lab.Node and its only process.
type node struct {
	lab.Node
	world   *world
	config  cluster.NodeConfig
	exited  chan struct{}
	exits   []cluster.Exit
	stopped bool
}

func (n *node) Config() cluster.NodeConfig      { return n.config }
func (*node) WrapCommand(func(*exec.Cmd) error) {}
func (n *node) Process() lab.Process            { return n }
func (n *node) PID() int                        { return 1000 + n.config.Index }
func (*node) PIDs() ([]int, error)              { return nil, nil }
func (n *node) Exited() <-chan struct{}         { return n.exited }

func (n *node) Exits() []cluster.Exit {
	n.world.mu.Lock()
	defer n.world.mu.Unlock()
	return n.exits
}

func (n *node) end(e cluster.Exit) {
	n.world.mu.Lock()
	defer n.world.mu.Unlock()
	e.At = time.Now()
	n.exits = append(n.exits, e)
	close(n.exited)
}

func (n *node) Signal(sig syscall.Signal) error {
	if sig == syscall.SIGKILL {
		n.end(cluster.Exit{Killed: true, Status: "signal: killed"})
		return nil
	}
	n.world.mu.Lock()
	defer n.world.mu.Unlock()
	n.stopped = sig == syscall.SIGSTOP
	return nil
}

func (n *node) ThreadStates() ([]byte, error) {
	n.world.mu.Lock()
	defer n.world.mu.Unlock()
	if n.stopped {
		return []byte("TT"), nil
	}
	return []byte("SR"), nil
}

// requestTime passes while a fault waits for requests.
const requestTime = 10 * time.Millisecond

type requests struct{}

func (requests) Unanswered() int { return 1 }

func (requests) AwaitRecentRequest(context.Context) error {
	<-time.After(requestTime)
	return nil
}

func (r requests) Drain(ctx context.Context) (int, error) { return 1, r.AwaitRecentRequest(ctx) }
func (r requests) AwaitAcked(ctx context.Context, _ int) (int, error) {
	return 0, r.AwaitRecentRequest(ctx)
}

// script is a fault that does and claims what a test wants.
type script struct {
	inject    func(fault.Target) error
	heal      func(fault.Target) error
	claim     history.FaultWindow
	atHeal    bool // the claim is made only by the heal
	disksLost int

	target fault.Target
	healed bool
}

func (s *script) fault() fault.Fault {
	return fault.Fault{Name: "script", Spec: fault.Spec{Name: "script"}, Text: "script(for=1s)", Duration: time.Second, Injector: s}
}

func (s *script) DisksLost(int) int { return s.disksLost }

func (s *script) Inject(_ context.Context, t fault.Target) (fault.Injection, error) {
	if s.target = t; s.inject != nil {
		err := s.inject(t)
		return s, err
	}
	return s, nil
}

func (s *script) Heal(context.Context) error {
	if s.healed = true; s.heal != nil {
		return s.heal(s.target)
	}
	return nil
}

func (s *script) Window() history.FaultWindow {
	if s.atHeal && !s.healed {
		return history.FaultWindow{Nodes: s.claim.Nodes}
	}
	w := s.claim
	w.Effective = true
	return w
}

func send(node int, signals ...syscall.Signal) func(fault.Target) error {
	return func(t fault.Target) error {
		for _, sig := range signals {
			if err := t.Nodes[node].Signal(sig); err != nil {
				return err
			}
		}
		return nil
	}
}
