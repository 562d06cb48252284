package live

import (
	"fmt"
	"sync"
	"time"

	"chaosctl/cluster/disk/durable"
	"chaosctl/metrics/history"
	"chaosctl/runner/injection"
	"chaosctl/runner/profiler"
	"chaosctl/runner/tools/up/api"
)

// sparedData finds the power cuts that have left unsynced data alive. A test would take such a cut for a proof of durability.
//
// Suppose that a store appends to a file outside its folder, and never syncs. A power cut reaches only the folder, so the store finds all
// its data again. The cut counts as without effect once the restarted store reads that file. A log that it only writes does not matter.
type sparedData struct {
	harness *injection.Harness
	outside []*durable.Leftovers // by node
	since   time.Time

	mu      sync.Mutex
	trusted map[int]bool // the nodes whose power cut has counted as effective so far
}

// watchSparedData must precede the start of the nodes.
func watchSparedData(h *injection.Harness) *sparedData {
	s := &sparedData{harness: h, trusted: map[int]bool{}}
	for i, n := range h.Cluster.Nodes() {
		s.outside = append(s.outside, profiler.NewLeftovers(n.Config().Dir))
		if n.Config().Roles.Of(i).HoldsData {
			h.Hooks.Node(i, n.Config().Dir, n.WrapCommand).Accompany(s.outside[i].Follow)
		}
	}
	return s
}

// begin follows the first start, whose files count as installed.
func (s *sparedData) begin() {
	s.since = time.Now()
	for _, leftovers := range s.outside {
		leftovers.BeginWork()
	}
}

// judge corrects the window of a fault whose nodes have restarted.
func (s *sparedData) judge(w *history.FaultWindow) {
	injection.MarkSparedData(s.harness, w, s.since)
	cut := int(w.Facts[history.DisksCut])
	if w.Killed && w.Facts[history.Weakened] > 0 && cut < len(w.Nodes) { // the disk model has only killed a node
		w.Effective = false
		w.Reason = w.Limit
	}
	if !w.Killed || cut == 0 {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, node := range w.Nodes {
		reason := s.whySpared(node)
		s.trusted[node] = reason == ""
		if reason != "" {
			w.Effective = false
			w.Reason = reason
		}
	}
}

// recheck returns an error, once, if a node has read spared data only after the heal.
func (s *sparedData) recheck() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for node, isTrusted := range s.trusted {
		if reason := s.whySpared(node); isTrusted && reason != "" {
			s.trusted[node] = false
			return &api.Error{Code: api.NoEffect, Message: "an earlier power cut had no effect: " + reason}
		}
	}
	return nil
}

func (s *sparedData) whySpared(node int) string {
	_, file := s.outside[node].Result()
	if file == "" {
		return ""
	}
	label := s.harness.Cluster.Nodes()[node].Config().Label()
	return fmt.Sprintf("%s has read unsynced data from %q, where no power cut reaches: let it keep its data in {{.Dir}}", label, file)
}
