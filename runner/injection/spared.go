package injection

import (
	"time"

	"chaosctl/cluster"
	"chaosctl/metrics/history"
)

// VolumeSharer is a Server whose nodes may keep data in volumes that disk faults spare.
type VolumeSharer interface {
	SparedData(n cluster.NodeConfig, hit []int, since time.Time) (limit string, hasChanged bool)
}

// MarkSparedData names the volumes that the loss of a disk or its power has spared. If any write went there since a time, a power cut
// proves nothing.
func MarkSparedData(h *Harness, w *history.FaultWindow, since time.Time) {
	s, ok := h.blueprint.Server.(VolumeSharer)
	isCut := w.Facts[history.DisksCut] > 0
	if !ok || !isCut && w.Disk == history.DiskIntact {
		return
	}
	for _, node := range w.Nodes {
		limit, hasChanged := s.SparedData(h.Cluster.Nodes()[node].Config(), w.Nodes, since)
		if limit == "" {
			continue
		}
		w.Limit = limit
		if isCut && hasChanged {
			w.Effective = false
			w.Reason = limit
		}
	}
}
