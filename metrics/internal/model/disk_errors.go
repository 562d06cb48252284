package model

import (
	"slices"

	"chaosctl/metrics/history"
	"chaosctl/metrics/owed"
)

// RestartAfterDiskError is the statement of a description that lets a node refuse requests after an error of its disk.
const RestartAfterDiskError = "restart_after_disk_error"

// addAwaitedRestarts prolongs a disk error until the end of each process that got it. Without that end, nothing shows that the node
// would work again, so it gets no excuse.
func addAwaitedRestarts(m *Model, w *history.FaultWindow) {
	for _, node := range owed.SurvivorsOfDiskError(m.History, *w, w.Healed) {
		role := m.Roles.Of(node)
		if !owed.NeedsRestartAfterDiskError(m.promised, role) {
			continue
		}
		exit := m.nextExit(node, w.Healed)
		if exit != history.Unbounded && slices.Contains(owed.SurvivorsOfDiskError(m.History, *w, exit), node) {
			m.add(condition{fault: w, possible: Interval{w.Healed, exit}, awaitsRestart: true, isTrusted: role.RestartAfterDiskError}, impaired, node)
		}
	}
}

// RefusesSinceDiskError reports whether RestartAfterDiskError would explain the first outage of a cycle: the process that got a disk
// error still runs, responds with errors, and has acknowledged no change since the next fault or the outage began.
func RefusesSinceDiskError(m *Model) bool {
	overdue := Overdue(m)
	if len(overdue) == 0 || !overdue[0].IsOperation || overdue[0].IsOver {
		return false
	}
	outage := overdue[0].Interval
	for _, w := range m.FaultWindows {
		since := outage
		if slices.ContainsFunc(m.FaultWindows, func(later history.FaultWindow) bool { return Interval{w.Healed, outage.From}.has(later.InjectStarted) }) {
			since.From = w.Healed // or else the later fault is the likelier cause
		}
		for _, node := range owed.SurvivorsOfDiskError(m.History, w, outage.Until-1) {
			isRunning := !slices.Contains(m.possibly(down, outage.From), node) && m.nextExit(node, w.Healed) >= outage.Until
			if w.Healed <= outage.From && isRunning && m.Roles.Of(node).IsTested() && onlyRefuses(m, node, since) {
				return true
			}
		}
	}
	return false
}

// onlyRefuses reports whether the changes that needed a node in an interval all failed, and not just by timeouts.
func onlyRefuses(m *Model, node int, during Interval) (hasResponded bool) {
	for i := range m.Operations {
		op := &m.Operations[i]
		needsNode := op.Node == node || op.Routed || !m.Roles.Of(node).Serves
		if op.Kind == history.Read || !needsNode || !op.ContainedIn(during.From, during.Until) {
			continue
		}
		if op.Outcome == history.OK {
			return false
		}
		hasResponded = hasResponded || op.Code != 0 || op.Sent != history.Never && op.Latency() < minTimeout
	}
	return hasResponded
}
