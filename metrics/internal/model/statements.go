package model

import (
	"slices"

	"chaosctl/metrics/history"
)

// The statements of a description that take an assumption away.
const (
	staleReads = "stale_reads"
	needsPeers = "needs_peers"
	routing    = "routing"
)

// Advice says when and how to make a statement.
func Advice(statement string) string {
	return map[string]string{
		staleReads: "if a node may store or acknowledge a write before it shows it, say stale_reads: true under guarantees",
		needsPeers: "if a node needs its peers to start or to show its data, say needs_peers: true under node",
		routing:    "if the driver chooses the node, say routing: driver under client",

		RestartAfterDiskError: "if a node refuses writes after a disk error by design, say restart_after_disk_error: true under guarantees",
	}[statement]
}

// IsPlausible reports whether a statement is worth suggesting. A single node has no peers. If it lacks a write after harm to its disk,
// it has probably lost it, because one that only shows writes late also does so in other cycles.
func IsPlausible(h *history.History, statement string) bool {
	harmsDisk := func(w history.FaultWindow) bool { return w.DiskFailed || w.Facts[history.DisksCut] > 0 }
	return h.Expectations.Nodes > 1 || statement == staleReads && !slices.ContainsFunc(h.FaultWindows, harmsDisk)
}

// Assuming returns the evidence of a history that remains if its description makes some statements.
func Assuming(h *history.History, statements ...string) *history.History {
	view := *h
	view.Operations, view.Observations = slices.Clone(h.Operations), slices.Clone(h.Observations)
	view.Unstated = slices.DeleteFunc(slices.Clone(h.Unstated), func(s string) bool { return slices.Contains(statements, s) })
	if slices.Contains(statements, staleReads) {
		view.Expectations.Guarantees.StaleReads = true
	}
	if slices.Contains(statements, routing) {
		view.Expectations.Routed = true
		for i := range view.Operations {
			view.Operations[i].Routed = true
		}
		for i := range view.Observations {
			view.Observations[i].Routed = true
		}
	}
	if slices.Contains(statements, needsPeers) { // no node would have started alone
		view.Observations = slices.DeleteFunc(view.Observations, func(o history.Observation) bool { return o.Stage == history.AtFirst })
		view.Restarts = slices.Clone(h.Restarts)
		for i, r := range view.Restarts {
			if !r.Joined && h.Expectations.Nodes > 1 {
				view.Restarts[i].Joined, view.Restarts[i].Ready = true, r.Started
			}
		}
	}
	return &view
}
