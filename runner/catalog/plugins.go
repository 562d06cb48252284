package catalog

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"chaosctl/internal/input/reserved"
	"chaosctl/metrics/check"
	"chaosctl/runner"
	"chaosctl/runner/plugin"
)

// Plugins is the result of FindPlugins.
type Plugins struct {
	Usable   []runner.Plugin
	Broken   []error // of those that are wanted; a *plugin.Error, or a *runner.FieldError for a name that is taken
	Warnings []error // about files that are ignored
}

// FindPlugins describes the wanted plug-ins of the given folders and of the PATH, and runs no others. The registry keeps its names.
func FindPlugins(ctx context.Context, r runner.Registry, dirs []string, isWanted func(plugin.Plugin) bool) (Plugins, error) {
	given, misnamed, err := plugin.Find(dirs)
	if err != nil {
		return Plugins{}, pluginsError(err)
	}
	result := Plugins{Warnings: misnamed}
	var wanted []plugin.Plugin
	inPath := slices.DeleteFunc(plugin.FindInPath(), func(p plugin.Plugin) bool { return slices.ContainsFunc(given, p.HasName) })
	for i, p := range slices.Concat(given, inPath) {
		switch err := checkNameIsFree(r, p); {
		case err != nil && i < len(given) && isWanted(p):
			result.Broken = append(result.Broken, pluginsError(err))
		case err != nil:
			result.Warnings = append(result.Warnings, err)
		case isWanted(p):
			wanted = append(wanted, p)
		}
	}
	wanted, errs := plugin.DescribeAll(ctx, wanted)
	for i, p := range wanted {
		if errs[i] != nil {
			result.Broken = append(result.Broken, errs[i])
		} else {
			result.Usable = append(result.Usable, runner.Plugin(p))
		}
	}
	return result, nil
}

func pluginsError(err error) error { return &runner.FieldError{Field: "plugins", Problem: err.Error()} }

func checkNameIsFree(r runner.Registry, p plugin.Plugin) error {
	what, isTaken := "fault", slices.Contains(r.TakenFaultNames(), p.Name)
	if p.Type == plugin.Checker {
		_, isBuiltin := check.Find(nil, p.Name)
		what, isTaken = "checker", slices.Contains(r.TakenCheckerNames(), p.Name) || isBuiltin && !reserved.Checkers.GivesWay(p.Name)
	}
	if isTaken {
		return &plugin.Error{Plugin: p, Err: fmt.Errorf("it is not used, because the %s %s is built in or defined already: rename %s", what, p.Name, p.Path)}
	}
	return nil
}

// WithPlugins returns a registry with described plug-ins. It runs none, and does not change the given registry.
func WithPlugins(r runner.Registry, plugins []runner.Plugin) (runner.Registry, error) {
	for _, stored := range plugins {
		p := plugin.Plugin(stored)
		if err := checkNameIsFree(r, p); err != nil {
			return r, err
		}
		if p.Type == plugin.Checker {
			c, err := p.Checker()
			if err != nil {
				return r, err
			}
			r.Checkers = append(slices.Clip(r.Checkers), c)
			continue
		}
		kind, err := p.Kind()
		if err != nil {
			return r, err
		}
		r.Faults = append(slices.Clip(r.Faults), kind)
	}
	return r, nil
}

// LocatePlugins returns the programs with which a stored campaign can run again. One in the given folders is taken even if it has
// changed, with a warning. Otherwise the program must have the stored hash, at its stored path or in the PATH.
func LocatePlugins(ctx context.Context, stored []runner.Plugin, dirs []string) (located []runner.Plugin, warnings []error, err error) {
	given, _, err := plugin.Find(dirs)
	if err != nil {
		return nil, nil, pluginsError(err)
	}
	var errs []error
	for _, s := range stored {
		p := plugin.Plugin(s)
		if i := slices.IndexFunc(given, p.HasName); i < 0 {
			p, err = unchanged(p)
		} else if p, err = given[i].Describe(ctx); err == nil && p.SHA256 != s.SHA256 {
			warnings = append(warnings, plugin.Differs(p, plugin.Plugin(s)))
		}
		located, errs = append(located, runner.Plugin(p)), append(errs, err)
	}
	return located, warnings, errors.Join(errs...)
}

func unchanged(p plugin.Plugin) (plugin.Plugin, error) {
	err := p.Verify()
	if err == nil {
		return p, nil
	}
	for _, other := range plugin.FindInPath() {
		moved := p
		if moved.Path = other.Path; other.HasName(p) && moved.Verify() == nil {
			return moved, nil
		}
	}
	return p, fmt.Errorf("%w; the campaign needs it: give the folder of the one to use with --plugins", err)
}
