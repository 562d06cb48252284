package injection

import (
	"bytes"
	"context"
	"slices"
	"sync"

	"chaosctl/cluster/lab"
	"chaosctl/metrics/history"
)

// observation is a snapshot of the cluster during a fault. It covers only the targets of the fault, so that
// it disturbs the cluster little.
type observation struct {
	stopped    map[int]bool // all threads are
	continued  map[int]int  // how often the fault has sent SIGCONT
	diskFailed map[int]bool // a write of the harness has failed
	lacksFiles map[int]bool // a process may open fewer files than before the fault
	cuts       []*impairment
	reaches    map[lab.Link]bool // of the links that were probed
}

func (w *witness) observe(ctx context.Context, claim history.FaultWindow) observation {
	o := observation{stopped: map[int]bool{}, continued: map[int]int{}, diskFailed: map[int]bool{}, lacksFiles: map[int]bool{}}
	_, o.cuts = w.active()
	for i, n := range w.nodes {
		isHit, signals := slices.Contains(claim.Nodes, i), n.received()
		o.continued[i] = signals.continued
		if !n.hasEnded() && (isHit || slices.Contains(claim.Stopped, i) || signals.stoppedAt != history.Never) {
			states, err := n.ThreadStates()
			o.stopped[i] = err == nil && len(states) > 0 && bytes.Count(states, []byte{stateStopped})+bytes.Count(states, []byte{stateTraced}) == len(states)
		}
		o.lacksFiles[i] = isHit && claim.Starved && n.limits.hasFewerFiles()
		if isHit && claim.DiskFailed && !w.hadFailingRule(i) {
			o.diskFailed[i] = refusesWrites(ctx, n.dir)
		}
	}
	links := map[lab.Link]bool{}
	for _, group := range slices.Concat(alone(claim.Isolated), claim.Groups[:min(len(claim.Groups), len(w.nodes))]) {
		for _, l := range w.border(group) {
			if !isCut(o.cuts, l) {
				links[l] = true
			}
		}
	}
	o.reaches = w.probe(ctx, links)
	return o
}

// probe sends a packet over each link at the same time. A link that cannot be probed counts as working.
func (w *witness) probe(ctx context.Context, links map[lab.Link]bool) map[lab.Link]bool {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), grace)
	defer cancel()
	var mu sync.Mutex
	var probes sync.WaitGroup
	results := map[lab.Link]bool{}
	for l := range links {
		probes.Go(func() {
			reaches, err := w.harness.blueprint.Lab.Reaches(ctx, l)
			mu.Lock()
			defer mu.Unlock()
			results[l] = reaches || err != nil
		})
	}
	probes.Wait()
	return results
}

func (w *witness) hadFailingRule(node int) bool {
	return w.harness.shared.FailingRules(node) > w.nodes[node].failingRules
}

// border returns the links between a group and all other nodes, in both directions.
func (w *witness) border(group []int) []lab.Link {
	group, _ = w.validNodes(group)
	var links []lab.Link
	for _, inside := range group {
		for outside := range w.nodes {
			if !slices.Contains(group, outside) {
				links = append(links, lab.Link{From: inside, To: outside}, lab.Link{From: outside, To: inside})
			}
		}
	}
	return links
}

// alone returns a group for each node.
func alone(nodes []int) [][]int {
	return slices.Collect(slices.Chunk(slices.Compact(slices.Sorted(slices.Values(nodes))), 1))
}

func isCut(cuts []*impairment, l lab.Link) bool {
	return slices.ContainsFunc(cuts, func(cut *impairment) bool { return slices.Contains(cut.links, l) })
}
