// Package profiler observes the nodes of a sandbox from outside: their steps on files through ptrace, and their links through a packet
// socket.
package profiler

import (
	"context"
	"fmt"
	"os/exec"
	"slices"
	"sync/atomic"

	"chaosctl/cluster/lab"
	"chaosctl/internal/metrics/profile"
	"chaosctl/internal/sys/tracer"
	"chaosctl/internal/sys/wait"
)

// Profiler observes one cluster, for one or more periods.
type Profiler struct {
	nodes   []lab.Node
	active  atomic.Pointer[stepWatch]
	sniffer *sniffer
	gaps    []string
}

// New returns a profiler for nodes that are local processes.
func New(nodes []lab.Node) *Profiler {
	p := &Profiler{nodes: nodes}
	for _, n := range nodes {
		n.WrapCommand(func(cmd *exec.Cmd) error {
			if w := p.active.Load(); w != nil && !wait.IsClosed(w.ended) {
				return w.traceStart(n, cmd)
			}
			return nil
		})
	}
	return p
}

// WatchLinks begins to record the traffic between the nodes.
func (p *Profiler) WatchLinks() {
	if len(p.nodes) < 2 {
		return
	}
	var err error
	p.sniffer, err = startSniffer(p.nodes)
	if err != nil {
		p.gaps = append(p.gaps, fmt.Sprintf("no profile of links: %v", err))
	}
}

// WatchSteps traces one running node of each role, and the next start of each role. More would only slow the service down. It takes the
// nodes in their order, from a given one, and returns once the tracers are in place.
func (p *Profiler) WatchSteps(ctx context.Context, first int) {
	if !tracer.IsAvailable(ctx) {
		p.gaps = append(p.gaps, "no profile of files: this program lacks the built-in faults, and so the tracer")
		return
	}
	p.active.Store(startStepWatch(ctx, slices.Concat(p.nodes[first:], p.nodes[:first])))
}

// Detach lets the nodes go on untraced until Stop. No node may be starting meanwhile.
func (p *Profiler) Detach() {
	if w := p.active.Load(); w != nil {
		w.cancel()
	}
}

// Stop ends a period, and returns its steps, links and gaps.
func (p *Profiler) Stop() profile.Profile {
	result := profile.Profile{Gaps: p.gaps}
	p.gaps = nil
	if w := p.active.Swap(nil); w != nil {
		steps, gaps := w.stop()
		result.Steps = steps
		result.Gaps = append(result.Gaps, gaps...)
	}
	if p.sniffer != nil {
		result.Links = p.sniffer.stop()
		p.sniffer = nil
	}
	if len(result.Steps) == profile.MaxSteps || len(result.Links) == profile.MaxLinks {
		result.Gaps = append(result.Gaps, profile.FullGap)
	}
	return result
}

// Obstacle returns why the nodes of a lab cannot be observed, or "".
func Obstacle(place lab.Kind) string {
	switch {
	case place.Attached > 0:
		return "no profile: an existing service is not traced"
	case !place.Sandboxed || !slices.Contains(place.Capabilities, lab.LocalProcesses):
		return "no profile: the nodes do not run in a sandbox of this host, so they cannot be traced"
	}
	return ""
}
