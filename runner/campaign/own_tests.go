package campaign

import (
	"context"
	"slices"

	"chaosctl/runner"
	"chaosctl/runner/catalog"
	"chaosctl/runner/plugin"
	"chaosctl/runner/tools/up"
)

// PlanUp plans a cluster for a user's own tests. It uses the settings of a request that describe nodes and kinds of faults.
func PlanUp(ctx context.Context, base runner.Registry, q Request) (_ *up.Plan, warnings []error, err error) {
	c, r, err := q.resolve(base, catalog.SelectWithoutWorkload, discovered(nil))
	if err != nil {
		return nil, nil, err
	}
	found, err := catalog.FindPlugins(ctx, r, q.Plugins, func(p plugin.Plugin) bool { return p.Type != plugin.Checker })
	if err != nil {
		return nil, nil, err
	}
	c.Plugins = found.Usable
	r, err = catalog.WithPlugins(r, c.Plugins)
	if err != nil {
		return nil, nil, err
	}
	service, _ := r.System(c.System) // resolve has found it
	without, err := kindsWithout(r.FaultsFor(service), q.Without)
	if err != nil {
		return nil, nil, err
	}
	aboutLab := catalog.ChooseLab(ctx, r, &c)
	plan, err := up.NewPlan(r, c, without)
	return plan, slices.Concat(found.Warnings, found.Broken, catalog.Warnings(c), aboutLab), err
}
