package disk

import (
	"context"
	"slices"
	"sync"

	"chaosctl/cluster/hook/diskcalls"
	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/faults/internal/place"
	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
)

// RefineSpec makes a fault that restarts its nodes exclude others that end them.
func (f filtered) RefineSpec(s *fault.Spec) {
	if f.place.RestartsNode() {
		s.Steps = true
		s.ConflictKey = "process"
		s.Needs.Lab = append(slices.Clip(s.Needs.Lab), lab.Signals)
	}
}

// The shares of a load of a fixed size: for a node to fall behind, and for its phase.
const (
	awayShare  = 0.4
	phaseShare = 0.4
)

// injectIntoStarts kills the nodes, and applies the rule to a phase of their next start. It returns once that is over.
func (f filtered) injectIntoStarts(ctx context.Context, t fault.Target, w history.FaultWindow) (fault.Injection, error) {
	killed, err := t.Kill(ctx, w.Nodes...)
	if err != nil {
		return nil, err
	}
	w.Nodes = killed.Nodes
	w.Restarted = true
	t.Pacer.Release(awayShare)
	f.place.StayAway(ctx, t)
	rules := each.Map(w.Nodes, func(node int) *diskcalls.ActiveRule { return f.hooks[node].Apply(f.rule) })
	release := sync.OnceFunc(func() { t.Pacer.Release(phaseShare) })
	var starts sync.WaitGroup
	for i, node := range w.Nodes {
		starts.Go(func() { f.runPhase(ctx, t.Node(node), rules[i], release) })
	}
	starts.Wait()
	countHits(&w, rules)
	w.Calls = hinderedCalls(t, w.Nodes, rules)
	return finished{t.Active(w, func(ctx context.Context, w *history.FaultWindow) error { return f.remountAborted(ctx, t, w) })}, nil
}

// runPhase starts a node, and ends the rule with its phase. The length of a start varies, so the duration of the fault counts
// from the first hit, or from when the node is ready.
func (f filtered) runPhase(ctx context.Context, n fault.Node, rule *diskcalls.ActiveRule, onReady func()) {
	phase, end := context.WithCancel(ctx)
	defer end()
	ready := make(chan struct{})
	var timer sync.WaitGroup
	timer.Go(func() {
		defer end()
		defer rule.Remove()
		select {
		case <-rule.Hit:
		case <-ready:
		case <-phase.Done():
		}
		wait.Sleep(phase, f.duration)
	})
	defer timer.Wait()
	if n.Start(ctx) != nil { // the harness has recorded that
		end()
		return
	}
	close(ready)
	onReady()
	var isOver <-chan struct{}
	if f.place.During == place.Start { // a node may open its port before it reads its data
		isOver = rule.Sent
	}
	select {
	case <-isOver:
	case <-n.Process.Exited():
	case <-phase.Done():
	}
	end()
}

// finished is an injection whose time is over.
type finished struct{ fault.Injection }

// Done tells the cycle to heal it at once.
func (finished) Done() <-chan struct{} {
	done := make(chan struct{})
	close(done)
	return done
}
