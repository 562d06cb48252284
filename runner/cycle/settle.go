package cycle

import (
	"context"
	"slices"
	"time"

	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// stallTimeout ends the wait for agreement if no node has changed for this long and the nodes cannot agree any more. That is so
//   - if no running node has an acknowledged write, which another node would need,
//   - if a node did not restart, or cannot be read after a chain has proven its outage,
//   - if the primary was killed and the service has no automatic failover, or
//   - if an earlier cycle has waited for the full limit without success.
//
// In the first and the last case, the service also gets its recovery limit, unless it has moved on: it may still be electing a leader.
const stallTimeout = 2 * time.Second

// settler waits until the nodes agree, and records how their contents change meanwhile.
type settler struct {
	scope
	load     *loadDriver
	observer *observer
	liveness *livenessChecker
	lasting  *lastingFaults
	past     *pastCycles

	lastPoll  map[pollKey]history.Observation
	hasAgreed bool // the nodes were equal when they last settled
}

// settling is the progress of one wait for agreement. Its times are on the clock of the history.
type settling struct {
	stage      history.Stage
	nodes      []int
	deadline   time.Duration // the end of the settle limit
	recovered  time.Duration // the end of the recovery limit
	isExtended bool          // a failed reading has moved recovered

	last       []history.Observation // the newest reading of each node and namespace
	lastChange time.Duration
}

// readAtEnd reads all nodes for the verdict. If they had agreed and now differ, they settle again first: a write may take effect
// long after its client gave up, and then needs time to reach every node.
func (s *settler) readAtEnd(ctx context.Context) error {
	readings := s.observer.read(ctx, history.AtFinal, s.nodes.readable())
	if err := s.nodes.checkExits(); err != nil {
		return err
	}
	wasBetterBefore := func() bool { return s.hasAgreed || s.hasRelapsed(readings) }
	if !s.isAgreed(readings) && wasBetterBefore() && ctx.Err() == nil {
		for i := range readings {
			readings[i].Stage = history.DuringPoll
		}
		s.recordPoll(readings)
		return s.settle(ctx, history.AtFinal, s.nodes.readable())
	}
	s.rec.addObservations(readings...)
	return nil
}

// settle reads nodes until the workload finds them settled, or until that cannot
// happen any more. The last reading represents the stage; earlier ones are kept where they differ
// from the one before. Nodes that cannot be read get the recovery limit, even beyond the settle limit.
func (s *settler) settle(ctx context.Context, stage history.Stage, nodes []int) (err error) {
	if len(nodes) == 0 || s.load.workload.Read == nil {
		return nil
	}
	now := s.rec.elapsed()
	w := &settling{
		stage:      stage,
		nodes:      nodes,
		deadline:   now + s.plan.Settings.SettleTimeout,
		recovered:  s.rec.history.UndisturbedFrom(now) + s.plan.Settings.MaxRecovery,
		lastChange: now,
	}
	var isOver, isLate bool
	wait.Poll(ctx, func(try int) bool {
		began := s.rec.elapsed() // a slow reading may show the state of its beginning
		readsAll := try%readAllEach == 0 || began >= w.deadline || s.plan.System.Traits().Sharded
		s.readAgain(ctx, w, readsAll)
		err = s.nodes.checkExits()
		if err != nil {
			return true
		}
		isOver, isLate = s.assess(w, began)
		return isOver
	})
	if err != nil {
		return err
	}
	s.hasAgreed = s.isAgreed(w.last)
	if isLate {
		s.past.hasSettleTimedOut = true
	}
	for _, o := range w.last {
		o.Stage = stage
		s.rec.addObservations(o)
	}
	return nil
}

// readAgain replaces the readings of the nodes that lag behind, or of all.
func (s *settler) readAgain(ctx context.Context, w *settling, readsAll bool) {
	nodes := lagging(w.last, w.nodes)
	if readsAll || len(nodes) == 0 {
		nodes = w.nodes
	}
	w.last = slices.DeleteFunc(slices.Clone(w.last), func(o history.Observation) bool { return slices.Contains(nodes, o.Node) })
	w.last = append(w.last, s.observer.read(ctx, history.DuringPoll, nodes)...)
	isNew := func() bool { return w.stage == history.AtFinal || s.hasRelapsed(w.last) }
	isNewFailure := anyUnreadable(w.last) && isNew()
	if isNewFailure && !w.isExtended { // the limit counts from this failure
		w.recovered = max(w.recovered, s.rec.elapsed()+s.plan.Settings.MaxRecovery)
		w.isExtended = true
	}
	hasChanged := s.recordPoll(w.last)
	if hasChanged {
		w.lastChange = s.rec.elapsed()
	}
}

// assess reports whether the wait is over, given the readings that began at a time. isLate means that the settle limit has ended it.
func (s *settler) assess(w *settling, began time.Duration) (isOver, isLate bool) {
	state := s.state(w.last)
	if state == load.Settled {
		return true, false
	}
	unchanged := s.rec.elapsed() - w.lastChange
	down := s.nodes.down()
	awaitsFailover := s.plan.Settings.Guarantees.ManualFailover && len(down) > 0
	isDown := awaitsFailover || len(s.rec.history.Answering(down)) < len(w.nodes)
	cannotReturn := func() bool { return s.hasMovedOn(w.last, unchanged) || s.lacksOnlyRemovedRows(w.last) }
	isLostForGood := state == load.Lost && cannotReturn()
	mayRecover := began <= w.recovered && !isDown && !isLostForGood
	mayBecomeReadable := mayRecover && anyUnreadable(w.last)
	if began >= w.deadline && !mayBecomeReadable {
		return true, true
	}
	staysUnreadable := anyUnreadable(w.last) && s.liveness.endsInOutage()
	cannotAgree := state == load.Lost || isDown || staysUnreadable || s.past.hasSettleTimedOut
	return cannotAgree && !mayRecover && unchanged >= stallTimeout, false
}

func anyUnreadable(readings []history.Observation) bool {
	return slices.ContainsFunc(readings, func(o history.Observation) bool { return !o.Readable() })
}

// hasRelapsed reports whether a reading has failed after the poll before it had succeeded.
func (s *settler) hasRelapsed(readings []history.Observation) bool {
	return slices.ContainsFunc(readings, func(o history.Observation) bool {
		before, wasPolled := s.lastPoll[pollKey{o.Node, o.Namespace}]
		return wasPolled && before.Readable() && !o.Readable()
	})
}

// quietDivisor divides the recovery limit. The result is how long the nodes must stay unchanged for hasMovedOn.
const quietDivisor = 10

// hasMovedOn reports whether nodes that lack a change have recovered without it: they are equal, have acknowledged changes since the
// faults, and have not changed for a good part of the recovery limit. With stale reads, they may still have it in a log.
func (s *settler) hasMovedOn(readings []history.Observation, unchanged time.Duration) bool {
	isQuiet := unchanged >= s.plan.Settings.MaxRecovery/quietDivisor
	mayStillArrive := s.plan.Settings.Guarantees.StaleReads || s.lasting.anyActive()
	if !isQuiet || mayStillArrive || !s.isEqual(readings) {
		return false
	}
	since := s.rec.history.UndisturbedFrom(s.rec.elapsed())
	return slices.ContainsFunc(s.rec.history.Operations, func(op history.Operation) bool {
		return op.Kind == history.Write && op.Outcome == history.OK && op.Invoked >= since
	})
}

func (s *settler) state(readings []history.Observation) load.State {
	switch {
	case s.load.workload.Settled != nil:
		return s.load.workload.Settled(&s.rec.history, readings)
	case s.isEqual(readings):
		return load.Settled
	}
	return load.Unsettled
}

// isAgreed reports whether waiting cannot make nodes more alike.
func (s *settler) isAgreed(readings []history.Observation) bool {
	if s.plan.System.Traits().Sharded && s.isEqual(readings) { // holders that agree may still be too few
		return s.state(readings) == load.Settled
	}
	return load.Equal(readings) || s.state(readings) == load.Settled
}

func (s *settler) isEqual(readings []history.Observation) bool {
	return load.Equal(s.rec.history.Comparable(readings))
}

// readAllEach is how often all nodes are read while some lag behind: a node may have too many rows instead.
const readAllEach = 4

// lagging returns the nodes that were not read yet, or that have fewer rows than others. Reading every node each time would slow
// down those that send the missing rows.
func lagging(last []history.Observation, nodes []int) []int {
	mostRows := map[string]int{} // by namespace
	for _, o := range last {
		mostRows[o.Namespace] = max(mostRows[o.Namespace], len(o.Rows))
	}
	return slices.DeleteFunc(slices.Clone(nodes), func(node int) bool {
		var isRead, lacksRows bool
		for _, o := range last {
			if o.Node == node {
				isRead = true
				lacksRows = lacksRows || len(o.Rows) < mostRows[o.Namespace]
			}
		}
		return isRead && !lacksRows
	})
}

// pollKey identifies a sequence of readings.
type pollKey struct {
	node      int
	namespace string
}

// recordPoll keeps the readings that differ from the one before, so that a long wait needs little
// memory. It reports whether there were any.
func (s *settler) recordPoll(readings []history.Observation) (changed bool) {
	for _, o := range readings {
		key := pollKey{o.Node, o.Namespace}
		if before, ok := s.lastPoll[key]; ok && before.SameRows(o) {
			continue
		}
		changed = true
		s.lastPoll[key] = o
		s.rec.addObservations(o)
	}
	return changed
}
