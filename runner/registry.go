package runner

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/xrash/smetrics"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/system"
	"chaosctl/faults/commit"
	"chaosctl/faults/fault"
	"chaosctl/internal/input/reserved"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
	"chaosctl/runner/action"
	"chaosctl/runner/load"
	"chaosctl/runner/race"
)

// Registry is chaos.Registry.
type Registry struct {
	Faults    []fault.Kind
	Systems   []system.Kind
	Workloads []load.Kind
	Checkers  []check.Checker
	Labs      []lab.Kind
	Mix       []string
	Programs  []cluster.Program
}

// FaultNames returns the names and aliases of the faults, sorted.
func (r Registry) FaultNames() []string {
	var names []string
	for _, k := range r.Faults {
		names = append(append(names, k.Spec.Name), k.Spec.Aliases...)
	}
	slices.Sort(names)
	return names
}

// FaultsFor returns the faults and the actions of a system, with parameters that accept its roles and its named ports.
func (r Registry) FaultsFor(service system.Kind) []fault.Kind {
	kinds, taken := slices.Clip(r.withoutReplaced().Faults), r.FaultNames()
	for _, a := range service.Actions {
		if !slices.Contains(taken, a.Name) { // a user's fault keeps its name when a system gains an action
			kinds = append(kinds, action.Kind(a))
		}
	}
	var own []fault.Kind
	if len(service.Operations) > 0 || service.HasTestCommand || service.HasSweptDrivers && service.Roles.AreDifferent() {
		own = append(commit.Kinds(), race.Kind(service.Roles.AreDifferent()))
	}
	for _, k := range own {
		if !slices.ContainsFunc(kinds, func(other fault.Kind) bool { return other.Spec.Name == k.Spec.Name }) {
			kinds = append(kinds, k)
		}
	}
	return fault.WithPorts(fault.WithRoles(kinds, service.Roles), service.NamedPorts)
}

// SystemNames returns the names of the systems.
func (r Registry) SystemNames() []string {
	return each.Map(r.Systems, func(k system.Kind) string { return k.Name })
}

// WorkloadNames returns the names of the workloads.
func (r Registry) WorkloadNames() []string {
	return each.Map(r.Workloads, func(k load.Kind) string { return k.Name })
}

func (r Registry) labNames() []string {
	return each.Map(r.Labs, func(k lab.Kind) string { return k.Name })
}

func (r Registry) checkerNames() []string {
	return each.Map(r.Checkers, func(c check.Checker) string { return c.Name })
}

func (r Registry) hasChecker(name string) bool {
	if slices.Contains(r.checkerNames(), name) {
		return true
	}
	_, isBuiltin := check.Find(nil, name) // perhaps under its other name
	return isBuiltin
}

// find returns the entry with a name, or the first one for an empty name.
func find[T any](all []T, names []string, name string) (found T, ok bool) {
	i := slices.IndexFunc(names, func(other string) bool { return name == "" || other == name })
	if i < 0 {
		return found, false
	}
	return all[i], true
}

// System returns the system with a name, or the first one for an empty name.
func (r Registry) System(name string) (system.Kind, error) {
	names := r.SystemNames()
	if k, ok := find(r.Systems, names, name); ok {
		return k, nil
	}
	for distance := range 3 {
		isNear := func(other string) bool { return smetrics.WagnerFischer(name, other, 1, 1, 1) == distance }
		if i := slices.IndexFunc(names, isNear); i >= 0 {
			return system.Kind{}, fmt.Errorf("unknown system %q: did you mean %s?", name, names[i])
		}
	}
	return system.Kind{}, fmt.Errorf("unknown system %q: use %s, or the path of a .yaml file that describes one", name, strings.Join(names, ", "))
}

// Lab returns the lab with a name, or the first one for an empty name.
func (r Registry) Lab(name string) (lab.Kind, error) {
	k, ok := find(r.Labs, r.labNames(), name)
	if !ok {
		return k, fmt.Errorf("%q must be one of %s", name, strings.Join(r.labNames(), ", "))
	}
	return k, nil
}

// TakenFaultNames returns the names that a user's fault cannot have.
func (r Registry) TakenFaultNames() []string { return reserved.Faults.Taken(r.FaultNames()) }

// TakenCheckerNames returns the names that a user's checker cannot have.
func (r Registry) TakenCheckerNames() []string { return reserved.Checkers.Taken(r.checkerNames()) }

// withoutReplaced leaves out the built-in faults and workloads that have given way to a user's.
func (r Registry) withoutReplaced() Registry {
	r.Faults = reserved.WithoutReplaced(reserved.Faults, r.Faults, func(k fault.Kind, name string) bool {
		return k.Spec.Name == name || slices.Contains(k.Spec.Aliases, name)
	})
	r.Workloads = reserved.WithoutReplaced(reserved.Workloads, r.Workloads, func(k load.Kind, name string) bool { return k.Name == name })
	return r
}

func (r Registry) workload(name string) (load.Kind, bool) {
	r = r.withoutReplaced()
	return find(r.Workloads, r.WorkloadNames(), name)
}

// Validate returns an error for each entry that is incomplete or has the name of another one.
func (r Registry) Validate() error {
	r = r.withoutReplaced()
	var errs []error
	require := func(ok bool, format string, args ...any) {
		if !ok {
			errs = append(errs, fmt.Errorf(format, args...))
		}
	}
	for _, k := range r.Faults {
		errs = append(errs, k.Validate())
	}
	for _, c := range r.Checkers {
		errs = append(errs, c.Validate())
	}
	for _, k := range r.Systems {
		require(k.Name != "" && !strings.ContainsAny(k.Name, "./"), "system %q: its name must not be empty or look like a path", k.Name)
		require(k.Open != nil, "system %q: Open is missing", k.Name)
		errs = append(errs, validateRoles(k))
		for i, a := range k.Actions {
			isUnique := !slices.ContainsFunc(k.Actions[:i], func(other system.Action) bool { return other.Name == a.Name })
			require(a.Run != nil && isUnique, "system %q: the action %q needs Run, and a name of its own", k.Name, a.Name)
			errs = append(errs, fault.WithRoles([]fault.Kind{action.Kind(a)}, k.Roles)[0].Validate())
		}
	}
	for _, k := range r.Workloads {
		isJudged := slices.ContainsFunc(r.Checkers, func(c check.Checker) bool { return c.Family == k.Family })
		require(k.Name != "" && k.New != nil && k.Family != "", "workload %q: it needs Name, Family and New", k.Name)
		require(isJudged || k.Family == history.Drivers, "workload %q: no checker judges its family %q", k.Name, k.Family)
	}
	for _, k := range r.Labs {
		require(k.Name != "" && k.Open != nil && k.Host != nil, "lab %q: it needs Name, Host and Open", k.Name)
	}
	for _, list := range []struct {
		kind  string
		names []string
	}{
		{"fault", r.FaultNames()}, {"system", r.SystemNames()}, {"workload", r.WorkloadNames()}, {"checker", r.TakenCheckerNames()}, {"lab", r.labNames()},
	} {
		require(len(list.names) > 0, "the registry has no %s: start with chaos.Builtin()", list.kind)
		for i, name := range list.names {
			require(!slices.Contains(list.names[:i], name), "two %ss have the name %q: rename yours", list.kind, name)
		}
	}
	return errors.Join(errs...)
}
