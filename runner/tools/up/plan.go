// Package up starts a cluster, and runs a user's command beside it, which asks for faults over HTTP.
//
// The nodes, the API and the command are in a child process and its sandbox. This process keeps the terminal and the ports on the host.
package up

import (
	"context"
	"fmt"

	"chaosctl/cluster/lab"
	"chaosctl/cluster/system"
	"chaosctl/faults/fault"
	"chaosctl/runner"
	"chaosctl/runner/tools/up/live"
)

// Plan is a checked cluster.
type Plan struct {
	Campaign runner.Campaign // only the settings of its nodes count

	catalog *live.Catalog
}

// NewPlan plans the nodes of a campaign, which are not prepared for some kinds of faults. The registry must have its system.
func NewPlan(r runner.Registry, c runner.Campaign, without []string) (*Plan, error) {
	service, err := r.System(c.System)
	if err != nil {
		return nil, err
	}
	place, err := r.Lab(c.Lab)
	switch {
	case err != nil:
		return nil, &runner.FieldError{Field: "lab", Problem: err.Error()}
	case !place.Sandboxed && !place.SharesHost:
		return nil, &runner.FieldError{Field: "system", Problem: "up starts its own nodes on this host: for an existing service, use chaosctl inject"}
	case c.Nodes < 1 || c.Nodes > runner.MaxNodes:
		return nil, &runner.FieldError{Field: "nodes", Problem: fmt.Sprintf("%d must be from 1 to %d", c.Nodes, runner.MaxNodes)}
	case len(service.Roles.Members(live.CallerRole)) > 0:
		return nil, &runner.FieldError{Field: "system", Problem: fmt.Sprintf("the role %s stands for your command: rename that of the system", live.CallerRole)}
	}
	p := &Plan{Campaign: c, catalog: live.NewCatalog(r, service, place, c.Nodes)}
	for _, name := range without {
		p.catalog.Refused[name] = &fault.UnsupportedError{Fault: name, Reason: "chaosctl up was started without it", Remedy: "remove --without " + name}
	}
	return p, nil
}

// Service returns the system of the plan.
func (p *Plan) Service() system.Kind { return p.catalog.Service }

// Host returns the host of the nodes, for further checks.
func (p *Plan) Host() lab.Host { return p.catalog.Place.Host }

// Preflight returns why this host cannot run the nodes, and notes the faults that it cannot inject. Call it before Run.
func (p *Plan) Preflight(ctx context.Context) error {
	nodes := runner.Plan{Campaign: p.Campaign, Service: p.catalog.Service, Place: p.catalog.Place}
	if err := nodes.Preflight(ctx); err != nil {
		return err
	}
	p.Campaign = nodes.Campaign // with its images
	p.catalog.Preflight(ctx)
	return nil
}
