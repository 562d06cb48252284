package runner

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"chaosctl/cluster/system"
	"chaosctl/faults/fault"
	"chaosctl/metrics/history"
	"chaosctl/runner/cycle"
	"chaosctl/runner/schedule"
)

// validateRoles returns an error if no cluster can have these roles.
func validateRoles(k system.Kind) error {
	var errs []error
	for i, role := range k.Roles {
		err := fault.CheckServiceName(role.Name)
		switch {
		case role.Count < 1:
			err = errors.New("it needs at least one node")
		case slices.ContainsFunc(k.Roles[:i], func(other history.Role) bool { return other.Name == role.Name }):
			err = errors.New("it is declared twice")
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("system %q: role %q: %w", k.Name, role.Name, err))
		}
	}
	if size := k.Roles.Size(); len(k.Roles) > 0 && (len(k.Roles.Serving(size)) == 0 || len(k.Roles.Holding(size)) == 0) {
		errs = append(errs, fmt.Errorf("system %q: one role must serve clients, and one must hold data", k.Name))
	}
	return errors.Join(errs...)
}

// CheckRoles returns a *FieldError if the settings contradict the roles of a system.
func CheckRoles(service system.Kind, s cycle.Settings) error {
	size := service.Roles.Size()
	holding := len(service.Roles.Holding(size))
	switch {
	case size == 0:
		return nil
	case s.Nodes != size:
		return &FieldError{Field: "nodes", Problem: fmt.Sprintf("the roles of %s have %d nodes, not %d: change the count of a role", service.Name, size, s.Nodes)}
	case s.Quorum > holding:
		return &FieldError{Field: "quorum", Problem: fmt.Sprintf("%d must be from 1 to %d, the number of nodes that hold data", s.Quorum, holding)}
	}
	return nil
}

// checkOptions returns an error if the settings of a schedule contradict the roles of a system.
func checkOptions(s schedule.Schedule, service system.Kind) error {
	size := service.Roles.Size()
	switch holding := len(service.Roles.Holding(size)); {
	case size > 0 && s.Nodes > 0:
		return fmt.Errorf("a schedule with its own number of nodes does not suit %s: its roles have %d", service.Name, size)
	case size > 0 && s.Quorum > holding:
		return fmt.Errorf("a schedule with a quorum of %d does not suit %s: %d of its nodes hold data", s.Quorum, service.Name, holding)
	}
	for _, round := range s.Rounds {
		name := round.Operation()
		isRoute := service.HasSweptDrivers && strings.Contains(name, " /") // only a run of the tests shows their routes
		if name != "" && name != schedule.AnyOperation && !isRoute && !slices.Contains(service.Operations, name) {
			known := append(slices.Clone(service.Operations), schedule.AnyOperation)
			return fmt.Errorf("on operation %q: %s has no such operation; choose one of %s", name, service.Name, strings.Join(known, ", "))
		}
	}
	return nil
}
