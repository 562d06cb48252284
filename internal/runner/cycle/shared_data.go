package cycle

import (
	"chaosctl/internal/sys/container"
	"chaosctl/metrics/history"
)

// volumeSharer is a Server whose nodes may keep data in volumes that disk faults spare.
type volumeSharer interface {
	DiskLimit(node int) (limit string, hasOwnVolume bool)
}

// markSparedData names the volumes that the loss of a disk or its power has spared. If all writes went there, a power cut had no effect.
func (c *cycle) markSparedData(w *history.FaultWindow) {
	s, ok := c.Server.(volumeSharer)
	isCut := w.Facts[history.DisksCut] > 0
	if !ok || !isCut && w.Disk == history.DiskIntact {
		return
	}
	for _, node := range w.Nodes {
		limit, hasOwnVolume := s.DiskLimit(node)
		if limit == "" {
			continue
		}
		w.Limit = limit
		ready := c.started.Add(c.history.Stages[0].Ended)
		if isCut && !hasOwnVolume && container.WroteOnlyShared(c.nodes.Nodes()[node].Config().Dir, ready) {
			w.Effective, w.Reason = false, limit
		}
	}
}
