package campaign

import (
	"context"
	"errors"
	"slices"

	"chaosctl/internal/input/faultexpr"
	"chaosctl/runner"
	"chaosctl/runner/catalog"
	"chaosctl/runner/plugin"
)

// addPlugins adds every checker among the plug-ins, and the faults that the request names. A broken one among those is an error,
// because the campaign could pass without it.
func (q Request) addPlugins(ctx context.Context, r *runner.Registry, c *runner.Campaign) (warnings []error, err error) {
	found, err := catalog.FindPlugins(ctx, *r, q.Plugins, func(p plugin.Plugin) bool {
		return p.Type == plugin.Checker || NamesFault(q.Faults, p.Name)
	})
	if err == nil && len(found.Broken) == 0 && q.isSearch(*r) { // it takes all faults that work
		found, err = catalog.FindPlugins(ctx, *r, q.Plugins, func(plugin.Plugin) bool { return true })
		found.Warnings, found.Broken = append(found.Warnings, found.Broken...), nil
	}
	if err := errors.Join(append(found.Broken, err)...); err != nil {
		return nil, err
	}
	c.Plugins = found.Usable
	*r, err = catalog.WithPlugins(*r, c.Plugins)
	return found.Warnings, err
}

// NamesFault reports whether schedules name a fault. It needs no registry, because it only reads the words outside parentheses.
func NamesFault(schedules []string, name string) bool {
	return slices.Contains(schedules, AllFaults) || slices.ContainsFunc(schedules, func(text string) bool {
		return faultexpr.Mentions(text, name)
	})
}
