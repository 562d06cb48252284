package campaign

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"chaosctl/cluster/lab"
	"chaosctl/cluster/sandbox"
	"chaosctl/runner"
	"chaosctl/runner/catalog"
)

// RequireSandbox returns the refusal of a command or a flag that cannot use the plain lab, if a plan has that lab.
func RequireSandbox(ctx context.Context, p *runner.Plan, what string) error {
	if !p.Place.SharesHost {
		return nil
	}
	var chosen error = &lab.UnavailableError{Err: errors.New("leave out --lab " + p.Place.Name)}
	return fmt.Errorf("%s needs a sandbox: %w", what, cmp.Or(sandbox.Available(ctx), chosen))
}

// ClustersMayCollide reports whether two clusters of a plan could make each other fail. Without a sandbox, they would share any fixed
// path of a described service, such as a lock file or a Unix socket.
func ClustersMayCollide(p *runner.Plan) bool { return p.Place.SharesHost && p.Definition != "" }

// avoidCollisions limits a plan to one cluster at a time if its clusters may collide.
func avoidCollisions(p *runner.Plan) {
	if !ClustersMayCollide(p) {
		return
	}
	p.Parallel = 1
	if p.Search != nil {
		p.Search.Elastic = false
	}
}

// ChooseLab prepares a stored campaign for replays and trials on this host, which may lack the sandbox that the campaign had. The name
// of the user's lab may be empty.
func ChooseLab(ctx context.Context, stored *Plan, name string) (warnings []error, err error) {
	stored.Lab = cmp.Or(name, stored.Lab)
	warnings = catalog.ChooseLab(ctx, stored.Registry, &stored.Campaign)
	stored.Place, err = stored.Registry.Lab(stored.Lab)
	if err != nil {
		return nil, inputError("--lab: %w", err)
	}
	if stored.Search != nil { // it has offered faults that the failed cycle need not have
		var suitable []string
		for i, s := range stored.Schedules {
			if runner.CheckSuitable(s, stored.Service, stored.Place) == nil {
				suitable = append(suitable, stored.Faults[i])
			}
		}
		stored.Faults = suitable
	}
	stored.Plan, err = runner.NewPlan(stored.Registry, stored.Campaign)
	return warnings, err
}

// checkObservable refuses to look for a failure that the lab would hide, and so report as fixed.
func checkObservable(p *runner.Plan, checker string, nodes int) error {
	if p.Place.SharesHost && checker == runner.IsolatedChecker && nodes > 1 {
		return &lab.UnavailableError{Err: fmt.Errorf("%s saw the failure on a node that was cut off from the others, which needs a sandbox", checker)}
	}
	return nil
}
