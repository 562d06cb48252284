// Package profiler observes the nodes of a sandbox from outside: their steps on files through the hook on their calls, their links
// through a packet socket, and their requests through the proxy.
package profiler

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"

	"chaosctl/cluster/hook/callhook"
	"chaosctl/cluster/hook/filecall"
	"chaosctl/cluster/hook/tracer"
	"chaosctl/cluster/lab"
	"chaosctl/faults/proxy"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/profile"
)

// Profiler observes one cluster, for one or more periods.
type Profiler struct {
	nodes   []hookedNode
	active  atomic.Pointer[stepWatch]
	sniffer *sniffer
	proxy   *proxy.Proxy // nil unless it watches requests
	gaps    []string

	seesOnlyRequests bool
	beforeLoad       Mark
}

// hookedNode has no hook if it is trusted or stands for a third party. Only its links are observed.
type hookedNode struct {
	lab.Node
	hook *callhook.Node
}

// New returns a profiler for nodes that are local processes. Observing is cheap from the next start of a node on.
func New(place lab.Kind, nodes []lab.Node, hooks *callhook.Cluster) *Profiler {
	p := &Profiler{seesOnlyRequests: SeesOnlyRequests(place)}
	for i, n := range nodes {
		node := hookedNode{Node: n}
		if config := n.Config(); !p.seesOnlyRequests && config.Roles.Of(i).IsTested() {
			node.hook = hooks.Node(i, config.Dir, n.WrapCommand)
			node.hook.Include(callhook.Needs(node.task())...)
		}
		p.nodes = append(p.nodes, node)
	}
	return p
}

func (n hookedNode) task() tracer.Task {
	return tracer.Task{Query: filecall.Query{Dir: n.Config().Dir, ReportsSteps: true}}
}

// WatchLinks begins to record the traffic between the nodes.
func (p *Profiler) WatchLinks() {
	if len(p.nodes) < 2 || p.seesOnlyRequests {
		return
	}
	var err error
	p.sniffer, err = startSniffer(each.Map(p.nodes, func(n hookedNode) lab.Node { return n.Node }))
	if err != nil {
		p.gaps = append(p.gaps, fmt.Sprintf("no profile of links: %v", err))
	}
}

// WatchSteps observes one running node of each role, and the next start of each role. More would only slow the service down. It takes the
// nodes in their order, from a given one, and returns once it sees their calls.
func (p *Profiler) WatchSteps(ctx context.Context, first int) {
	p.BeginLoad()
	if p.seesOnlyRequests {
		p.gaps = append(p.gaps, "no profile of files and functions: the nodes do not run in a sandbox, so they cannot be traced")
		return
	}
	p.active.Store(startStepWatch(ctx, slices.Concat(p.nodes[first:], p.nodes[:first])))
}

// Detach lets the nodes go on unobserved until Stop.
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
	p.addRequests(&result)
	if p.seesOnlyRequests {
		result.Links = linksOf(result.Requests)
	}
	if len(result.Steps) == profile.MaxSteps || len(result.Links) == profile.MaxLinks {
		result.Gaps = append(result.Gaps, profile.FullGap)
	}
	return result
}

// Obstacle returns why the nodes of a lab cannot be observed, or "".
func Obstacle(place lab.Kind) string {
	switch {
	case !place.IsDisposable():
		return "no profile: an existing service is not traced"
	case place.SharesHost && place.Can(lab.Connections):
	case !place.Sandboxed || !place.Can(lab.LocalProcesses):
		return "no profile: the nodes do not run in a sandbox of this host, so they cannot be traced"
	}
	return ""
}

// SeesOnlyRequests reports whether the files, the functions and the packets of nodes stay hidden in a lab without an Obstacle.
func SeesOnlyRequests(place lab.Kind) bool { return place.SharesHost }
