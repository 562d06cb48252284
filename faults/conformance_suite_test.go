package faults_test

import (
	"context"
	"errors"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"chaosctl/faults/fault"
	"chaosctl/metrics/history"
)

// probeFunc checks a target without using the fault. It returns nil if every node except the dead ones
// answers and reaches every other such node. It must send over all links between running nodes, even
// after an error, so that a cut has packets to drop.
type probeFunc func(ctx context.Context, dead []int) error

// newTargetFunc starts a cluster of at least three nodes with requests in flight. It stops the cluster in
// a cleanup function of the test.
type newTargetFunc func(tb testing.TB) (fault.Target, probeFunc)

// checkConformance checks that a fault takes effect, proves it and heals from every state, and that a failed or
// cancelled injection leaves nothing behind. Most checks start a new cluster.
func checkConformance(t *testing.T, text string, newTarget newTargetFunc) {
	t.Helper()
	s := suite{fault: parse(t, text), newTarget: newTarget}
	t.Run("spec", s.checkSpec)
	t.Run("string", s.checkString)
	t.Run("preflight", s.checkPreflight)
	t.Run("inject and heal", s.injectAndHeal)
	t.Run("heal at once", s.healAtOnce)
	t.Run("heal with a cancelled context", s.healAfterCancel)
	t.Run("heal after the node died", s.healAfterDeath)
	t.Run("cancel before inject", s.cancelBeforeInject)
	t.Run("cancel during inject", s.cancelAtEachCall)
	t.Run("error during inject", s.errorAtEachCall)
	t.Run("error during heal", s.healErrorAtEachCall)
	t.Run("same seed, same nodes", s.sameSeed)
}

type suite struct {
	fault     fault.Fault
	newTarget newTargetFunc
}

// start starts a cluster that is prepared for the fault.
func (s suite) start(t *testing.T) (suite, fault.Target, probeFunc) {
	t.Helper()
	target, probe := s.newTarget(t)
	setup := fault.Setup{Network: target.Network, Shared: &fault.Shared{}, Cleanup: func(step func(context.Context) error) {
		t.Cleanup(func() {
			if err := step(context.WithoutCancel(t.Context())); err != nil {
				t.Errorf("cleanup: %v", err)
			}
		})
	}}
	changes := make([][]func(*exec.Cmd) error, len(target.Nodes))
	for i := range target.Nodes {
		setup.Nodes = append(setup.Nodes, fault.NodeSetup{
			Dir: target.Dirs[i], WrapCommand: func(change func(*exec.Cmd) error) { changes[i] = append(changes[i], change) },
		})
	}
	prepared, err := s.fault.Prepare(t.Context(), setup)
	if err != nil {
		t.Fatalf("prepare: %v", err)
	}
	if _, ok := s.fault.Injector.(fault.Preparer); ok {
		for i, process := range target.Nodes {
			if n, ok := process.(*node); ok {
				n.restart(t, changes[i]...)
			}
		}
	}
	s.fault = prepared
	return s, target, probe
}

// inject injects the fault and checks the evidence before the heal.
func (s suite) inject(t *testing.T, target fault.Target) fault.Injection {
	t.Helper()
	before := target.Elapsed()
	injection, err := s.fault.Inject(t.Context(), target)
	if err != nil {
		t.Fatalf("inject: %v", err)
	}
	w := injection.Window()
	if w.ActiveFrom < before || w.ActiveFrom > target.Elapsed() {
		t.Errorf("active from %v, want a time during Inject", w.ActiveFrom)
	}
	if w.IsHealed() || w.HealStarted != history.Never {
		t.Errorf("healed before Heal: %+v", w)
	}
	if len(w.Nodes) == 0 {
		t.Error("the evidence names no node")
	}
	for _, node := range slices.Concat(w.Nodes, w.Isolated, w.Stopped) {
		if node < 0 || node >= len(target.Nodes) {
			t.Errorf("the evidence names node %d of %d", node, len(target.Nodes))
		}
	}
	return injection
}

// checkedHeal heals the fault, checks the evidence and returns it.
func checkedHeal(t *testing.T, injection fault.Injection) history.FaultWindow {
	t.Helper()
	if err := injection.Heal(t.Context()); err != nil {
		t.Fatalf("heal: %v", err)
	}
	w := injection.Window()
	if !w.IsHealed() || w.HealStarted < w.ActiveFrom || w.Healed < w.HealStarted {
		t.Errorf("want ActiveFrom <= HealStarted <= Healed: %+v", w)
	}
	if w.Effective == (w.Reason != "") {
		t.Errorf("effective = %v, reason = %q, want a reason only without an effect", w.Effective, w.Reason)
	}
	return w
}

// checkHealthy checks that the fault left nothing behind, except dead nodes.
func checkHealthy(t *testing.T, probe probeFunc, dead []int) {
	t.Helper()
	err := probe(t.Context(), dead)
	// A fault that is left delays every probe, a busy machine only some.
	isLate := func() bool { return errors.Is(err, context.DeadlineExceeded) || errors.Is(err, os.ErrDeadlineExceeded) }
	for start := time.Now(); isLate() && time.Since(start) < 20*time.Second; {
		err = probe(t.Context(), dead)
	}
	if err != nil {
		t.Errorf("the fault left something behind: %v", err)
	}
}

// findsEffect probes again and again, because some faults affect only some of the messages, or not all the time.
func findsEffect(t *testing.T, probe probeFunc) bool {
	t.Helper()
	for start := time.Now(); time.Since(start) < 20*time.Second; {
		if probe(t.Context(), nil) != nil {
			return true
		}
	}
	return false
}

func killedNodes(w history.FaultWindow) []int {
	if w.Killed {
		return w.Nodes
	}
	return nil
}

func (s suite) injectAndHeal(t *testing.T) {
	s, target, probe := s.start(t)
	checkHealthy(t, probe, nil)
	injection := s.inject(t, target)
	if !findsEffect(t, probe) {
		t.Error("the probe finds no effect of the fault")
	}
	w := checkedHeal(t, injection)
	if !w.Effective {
		t.Errorf("no effect: %s", w.Reason)
	}
	if len(w.Facts) == 0 {
		t.Error("the evidence has no facts")
	}
	checkHealthy(t, probe, killedNodes(w))
	if again := checkedHeal(t, injection); !cmp.Equal(w, again) {
		t.Errorf("the second heal changed the evidence (-first +second):\n%s", cmp.Diff(w, again))
	}
	clear(injection.Window().Facts)
	injection.Window().Nodes[0] = -1
	if again := injection.Window(); !cmp.Equal(w, again) {
		t.Errorf("the caller of Window can change the evidence (-before +after):\n%s", cmp.Diff(w, again))
	}
}

func (s suite) healAtOnce(t *testing.T) {
	s, target, probe := s.start(t)
	w := checkedHeal(t, s.inject(t, target))
	checkHealthy(t, probe, killedNodes(w))
}

func (s suite) healAfterCancel(t *testing.T) {
	s, target, probe := s.start(t)
	injection := s.inject(t, target)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := injection.Heal(ctx); err != nil {
		t.Fatalf("heal with a cancelled context: %v", err)
	}
	checkHealthy(t, probe, killedNodes(checkedHeal(t, injection)))
}

func (s suite) healAfterDeath(t *testing.T) {
	s, target, probe := s.start(t)
	injection := s.inject(t, target)
	nodes := injection.Window().Nodes
	if !injection.Window().Killed {
		for _, node := range nodes {
			if err := target.Nodes[node].Signal(syscall.SIGKILL); err != nil {
				t.Fatalf("kill node %d: %v", node, err)
			}
			<-target.Nodes[node].Exited()
		}
	}
	checkedHeal(t, injection)
	checkHealthy(t, probe, nodes)
}

func (s suite) sameSeed(t *testing.T) {
	for seed := range uint64(3) {
		var selected [2][]int
		for i := range selected {
			s, target, _ := s.start(t)
			target.Rand = rand.New(rand.NewPCG(seed, 0))
			selected[i] = checkedHeal(t, s.inject(t, target)).Nodes
		}
		if !slices.Equal(selected[0], selected[1]) {
			t.Errorf("seed %d selected nodes %v, then %v", seed, selected[0], selected[1])
		}
	}
}
