package owed

import (
	"slices"
	"time"

	"chaosctl/metrics/history"
)

// SurvivorsOfDiskError returns the nodes that got errors from their disks in a fault, and have not been started since its heal, up
// to a time. With the guarantee RestartAfterDiskError, such a process owes no service.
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
