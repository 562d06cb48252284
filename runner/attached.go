package runner

import (
	"fmt"
	"slices"

	"chaosctl/cluster"
	"chaosctl/cluster/hosts/attach"
	"chaosctl/cluster/lab"
	"chaosctl/runner/schedule"
)

// Attached returns a new adapter of the service if that runs already, or else nil.
func (p *Plan) Attached() attach.Server {
	if p.Place.IsDisposable() {
		return nil
	}
	return attach.For(p.Place, p.open(p.Schedules[0]))
}

// attached checks the settings of a campaign on nodes that run already.
func (v *validation) attached(p *Plan) {
	nodes := p.Place.Attached
	if nodes == 0 {
		return
	}
	v.check(p.Nodes == nodes, "nodes", "%s has %d nodes under attach, not %d", p.Service.Name, nodes, p.Nodes)
	v.check(p.Parallel <= 1, "parallel", "%s is an existing service, so it takes one cycle at a time", p.Service.Name)
	v.check(p.Reuse <= 1, "reuse", "%s is an existing service, so all cycles use the same cluster anyway", p.Service.Name)
	if len(p.Schedules) > 0 && p.Service.Open != nil {
		server := p.open(p.Schedules[0])
		_, hasKeys := server.(cluster.System)
		v.check(hasKeys || attach.Of(server) == nil, "system", "%s has neither write nor client, which a campaign needs: describe them, or use chaosctl inject", p.Service.Name)
	}
	v.check(!p.SeedLoss, "seed-loss", "it changes the files of a node, and those of %s belong to its owner", p.Service.Name)
}

// checkAttached returns an error if a schedule would take data or nodes from a service that runs already.
func checkAttached(s schedule.Schedule, service string, place lab.Kind) error {
	if place.IsDisposable() {
		return nil
	}
	for _, f := range s.Faults() {
		if f.DisksLost(place.Attached) > 0 || slices.Contains(f.Spec.Needs.Lab, lab.LocalFiles) {
			return fmt.Errorf("%s is refused: it may destroy data or nodes, and %s belongs to its owner", f.Spec.Name, service)
		}
	}
	if s.Nodes > 0 && s.Nodes != place.Attached {
		return fmt.Errorf("a schedule with its own number of nodes does not suit %s: it has %d under attach", service, place.Attached)
	}
	return nil
}
