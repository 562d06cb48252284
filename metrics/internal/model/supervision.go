package model

import (
	"slices"
	"time"

	"chaosctl/metrics/history"
	"chaosctl/metrics/owed"
)

// isRecycling reports whether a process ended cleanly so that its restart policy replaces it, as workers do after a batch.
func isRecycling(e history.Exit) bool { return e.Supervised && e.Status == owed.CleanExit }

// crashLoopAfter returns when a supervised node is in a crash loop after a fault, or Unbounded. Its policy restarts it at once, so
// only those crashes count that follow the return of the other nodes, and their first acknowledgement.
func (m *Model) crashLoopAfter(w *history.FaultWindow, node int) time.Duration {
	crashes := slices.DeleteFunc(slices.Clone(m.Exits), func(e history.Exit) bool { return e.Node != node || !e.Supervised || isRecycling(e) })
	if len(crashes) < owed.CrashLoop {
		return history.Unbounded
	}
	returned := orUnbounded(w.Healed)
	for _, e := range m.Exits {
		if e.Node != node && e.At >= w.InjectStarted && e.At <= w.Healed && !isRecycling(e) {
			returned = max(returned, m.returnedAfter(e.Node, e.At))
		}
	}
	served := history.Unbounded
	for _, s := range m.Stages { // a load of drivers has no acknowledgements
		if s.Name == string(history.AtSettleB) && s.Began > returned {
			served = min(served, s.Began)
		}
	}
	for i := range m.Operations {
		if op := &m.Operations[i]; isAck(op) && op.Invoked > returned {
			served = min(served, op.Returned)
		}
	}
	crashes = slices.DeleteFunc(crashes, func(e history.Exit) bool { return e.At <= served })
	if len(crashes) < owed.CrashLoop {
		return history.Unbounded
	}
	return crashes[owed.CrashLoop-1].At
}

// suitsPolicy reports whether a condition can excuse an exit, given what the restart policy of its node did.
func (c *condition) suitsPolicy(e history.Exit) bool {
	if !c.needsRestart {
		return true
	}
	isAfterAction := e.Supervised && c.fault.Action // a policy does not say that a node may crash during maintenance
	return !e.LeftDown && !isAfterAction
}
