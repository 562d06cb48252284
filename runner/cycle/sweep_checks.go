package cycle

import (
	"context"
	"slices"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/event"
	"chaosctl/runner/sweep"
)

// windowAuditor is an Auditor that can ask about the operations between two times.
type windowAuditor interface {
	EvaluateBetween(ctx context.Context, n cluster.NodeConfig, invariant string, since, until time.Time) history.Evaluation
}

// Evaluate implements sweep.Checks. It asks one node for each invariant, and all of them at once.
func (s *sweepStage) Evaluate(ctx context.Context, since, until time.Duration) map[string]sweep.Evaluation {
	all := map[string]sweep.Evaluation{}
	var mu sync.Mutex
	var group sync.WaitGroup
	auditor, canAsk := s.audit.auditor.(windowAuditor)
	for _, v := range s.audit.auditor.Invariants() {
		nodes := s.audit.nodesOf(v)
		if !canAsk || len(nodes) == 0 || s.audit.needsOperations(v) {
			continue
		}
		group.Go(func() {
			began := s.rec.elapsed()
			e := auditor.EvaluateBetween(ctx, s.nodes.node(nodes[0]).Config(), v.Name, s.rec.started.Add(since), s.rec.started.Add(until))
			e.Node, e.Began, e.Ended = nodes[0], began, s.rec.elapsed()
			mu.Lock()
			defer mu.Unlock()
			all[v.Name] = sweep.Evaluation{Evaluation: e, IsEventual: v.Eventually}
		})
	}
	group.Wait()
	return all
}

// Waive implements sweep.Checks.
func (s *sweepStage) Waive(invariants []string, pair *history.Pair) { s.audit.waive(invariants, pair) }

// IsUndamaged implements sweep.Checks.
func (s *sweepStage) IsUndamaged(ctx context.Context) bool {
	defer s.announceIfOverdue()()
	return s.isUndamaged(ctx, s.bursts)
}

// Recovers implements sweep.Checks.
func (s *sweepStage) Recovers(ctx context.Context) bool {
	defer s.announceIfOverdue()()
	return s.guard.check(ctx, s.plan.System.Roles.Serving(s.plan.Settings.Nodes))
}

// announceIfOverdue makes the last fault a suspect once a wait has reached the recovery limit, unless end is called first.
func (s *sweepStage) announceIfOverdue() (end func()) {
	sent := make(chan struct{})
	timer := time.AfterFunc(s.plan.Settings.RecoveryLimit(), func() {
		defer close(sent)
		if windows := s.rec.windows(); len(windows) > 0 {
			s.announce(windows[len(windows)-1], "")
		}
	})
	return func() {
		if !timer.Stop() {
			<-sent
		}
	}
}

// Suspect implements sweep.Service.
func (s *sweepStage) Suspect(e history.Effect) {
	var window history.FaultWindow
	s.editWindow(e.Window, func(w *history.FaultWindow) { window = *w })
	s.announce(window, metrics.SignatureOfEffect(e))
}

func (s *sweepStage) announce(w history.FaultWindow, damage metrics.Signature) {
	if s.plan.Sweep != nil {
		s.rec.emit(event.Event{Type: event.RoundOverdue, FaultWindow: &w, Damage: damage})
	}
}

// FindExit implements sweep.Checks.
func (s *sweepStage) FindExit() (isDown, isCrash bool) {
	s.rec.withHistory(func(*history.History) {
		isCrash = s.nodes.hasUnexplainedExit()
		isDown = isCrash || len(s.nodes.down()) > 0
	})
	return isDown, isCrash
}

// Restart implements sweep.Checks. A node that has crashed starts outside the history, since the record of its try has its exit.
func (s *sweepStage) Restart(ctx context.Context) bool {
	hasCrashed := slices.ContainsFunc(s.nodes.down(), func(node int) bool { return !slices.Contains(s.nodes.killed(), node) })
	if s.plan.Sweep == nil && hasCrashed { // The later stages of the cycle restart it, and judge how it returns.
		return false
	}
	killed := s.nodes.killed()
	if s.restarter.restartKilled(ctx) != nil || slices.ContainsFunc(killed, func(node int) bool { return !s.nodes.isRunning(node) }) {
		return false
	}
	ready, cancel := s.plan.Settings.ReadyContext(ctx)
	defer cancel()
	for _, node := range s.nodes.down() {
		if restart := s.nodes.startJoined(ready, node); restart.Error != "" {
			s.rec.addRestarts(restart)
			return false
		}
	}
	s.plan.expireLogins()
	if s.bursts != nil {
		s.bursts.Rebalance()
	}
	return true
}
