package owed

import (
	"slices"
	"time"

	"chaosctl/metrics/history"
)

// NeedsRestartAfterDiskError reports whether the nodes of a role may stay broken after a disk error, so that the harness restarts them.
func NeedsRestartAfterDiskError(g history.Guarantees, role history.Role) bool {
	return g.RestartAfterDiskError || role.RestartAfterDiskError
}

// SurvivorsOfDiskError returns the nodes that got errors from their disks in a fault, and have not been started since its heal, up
// to a time. With NeedsRestartAfterDiskError, such a process owes no service.
func SurvivorsOfDiskError(h *history.History, w history.FaultWindow, until time.Duration) []int {
	hadErrors := w.DiskFailed && (w.Effective || w.Facts[history.OperationsAffected] > 0)
	if !hadErrors || !w.IsHealed() {
		return nil
	}
	return slices.DeleteFunc(slices.Concat(w.Nodes, w.Guests), func(node int) bool {
		isSpared := slices.Contains(w.ReadOnlyGuests, node) && w.Facts[history.ReadsFail] == 0 || h.Roles.Of(node).External
		return isSpared || slices.ContainsFunc(h.Restarts, func(r history.Restart) bool {
			return r.Node == node && r.Started > w.Healed && r.Started <= until
		})
	})
}
