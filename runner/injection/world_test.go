// A race in this package would corrupt a history or a fault.
//ci:race always

package injection_test

import (
	"context"
	"math/rand/v2"
	"os"
	"syscall"
	"testing"
	"time"

	"go.uber.org/goleak"

	"chaosctl/cluster"
	"chaosctl/cluster/disk/simdisk"
	"chaosctl/cluster/process/child"
	"chaosctl/faults"
	"chaosctl/faults/fault"
	"chaosctl/metrics/history"
	"chaosctl/runner/injection"
	"chaosctl/test/support/fakelab"
)

// TestMain also serves the simulated drives of the faults on disks.
func TestMain(m *testing.M) {
	if status, isChild := child.Dispatch([]cluster.Program{simdisk.Program()}, os.Args, os.Stdin, os.Stdout, os.Stderr); isChild {
		os.Exit(status)
	}
	goleak.VerifyTestMain(m)
}

// world is a lab with one cluster of three nodes, in memory except for their directories.
type world struct {
	t       *testing.T
	harness *injection.Harness
	start   time.Time
	lab     *fakelab.Lab
}

func newWorld(t *testing.T) *world {
	t.Helper()
	w := &world{t: t, start: time.Now(), lab: fakelab.New()}
	var configs []cluster.NodeConfig
	for i := range 3 {
		configs = append(configs, cluster.NodeConfig{Index: i, Dir: t.TempDir(), Quorum: 2})
	}
	var err error
	w.harness, err = injection.Build(injection.Blueprint{Lab: w.lab, Configs: configs})
	if err == nil {
		err = w.harness.Cluster.Start(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(w.cleanup)
	return w
}

func (w *world) cleanup() {
	if err := w.harness.Release(context.Background()); err != nil {
		w.t.Error(err)
	}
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
