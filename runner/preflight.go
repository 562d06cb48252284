package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"chaosctl/cluster/sandbox"
	"chaosctl/cluster/system"
	"chaosctl/cluster/systems"
	"chaosctl/faults"
	"chaosctl/internal/runner"
	"chaosctl/internal/runner/catalog"
	"chaosctl/internal/runner/cycle"
)

// Preflight returns every reason why this host cannot run the campaign, joined: a *BinaryError, the
// errors of the faults, and a *sandbox.UnavailableError. It leaves nothing behind.
func Preflight(ctx context.Context, c Campaign) error {
	errs := []error{CheckProgram(c)}
	for _, f := range c.Faults {
		errs = append(errs, f.Preflight(ctx, Host{}))
	}
	return errors.Join(append(errs, sandbox.Available(ctx))...)
}

// CheckProgram returns an error if the program of the campaign's system cannot be run.
func CheckProgram(c Campaign) error {
	s, err := c.Resolve()
	if err != nil {
		return err
	}
	return runner.CheckProgram(system.Kind{Program: s.Program, Package: s.Package}, c.Binary)
}

// CheckSuitable returns an error if the system cannot be tested with a fault of the schedule.
func CheckSuitable(system systems.System, s faults.Schedule) error {
	for _, round := range s.Rounds {
		for _, f := range round.Faults {
			if reason := system.Unsuitable[f.Spec().Name]; reason != "" {
				return fmt.Errorf("%s does not suit %s: %s", f.Spec().Name, system.Name, reason)
			}
		}
	}
	return nil
}

// Mix returns the schedules of the general mix that this host and the system support, and why the others are left out.
func Mix(ctx context.Context, system systems.System) (supported []faults.Schedule, unsupported error) {
	var reasons []error
	r := catalog.Builtin()
	if kind := system.Kind(); kind.Open != nil { // else the caller has made the System, and only Unsuitable is known
		s := cycle.Settings{Nodes: cmp.Or(kind.Roles.Size(), kind.Campaign.Nodes, DefaultNodes), Guarantees: system.Defaults.Guarantees}
		s.Quorum = cmp.Or(system.Defaults.Copies, cycle.Majority(len(kind.Roles.Holding(s.Nodes))))
		r.Mix, unsupported = r.Supported(ctx, r.Mix, s, kind, r.Labs[0])
	}
	for _, text := range r.Mix {
		s, err := faults.ParseSchedule(text)
		if err == nil {
			err = CheckSuitable(system, s)
		}
		if err == nil {
			err = s.Preflight(ctx, Host{})
		}
		if err != nil {
			isKnown := func(other error) bool { return other.Error() == err.Error() } // schedules share faults
			if !slices.ContainsFunc(reasons, isKnown) {
				reasons = append(reasons, err)
			}
			continue
		}
		supported = append(supported, s)
	}
	return supported, errors.Join(append(reasons, unsupported)...)
}
