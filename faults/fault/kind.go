// Package fault defines faults, and has the helpers that their authors need. The built-in faults implement the same interfaces.
//
// A Kind describes a fault and builds an Injector from parameters. The injector chooses nodes of a Target, changes them, and
// returns Target.Active with its evidence and a function that heals. A campaign sets the times of the evidence itself, and
// verifies what it claims.
package fault

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/system"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
)

// Kind is one kind of fault.
type Kind struct {
	Spec Spec
	// New reads the parameters and changes nothing. Its result is dropped if one of them is invalid.
	New func(p *Params) Injector
	// AliasParams holds, by alias, the parameters that the alias stands for.
	AliasParams map[string]map[string]string
	// Programs are those that the fault starts with cluster.Self. Several kinds may list the same one.
	Programs []cluster.Program
	// Variants are parameters that the search draws from, such as "torn=true", or "" for the defaults. A repeated one is drawn more
	// often. The search adds the nodes, "for" and "down", unless a variant has them.
	Variants []string
	// Weight and Tactics tell the search how often to draw the kind, and which targets it suits.
	Weight  Weight
	Tactics []Tactic
	// Widest are the parameters of a Preparer that set up all that any others need, such as "node=all". Under chaosctl up, a fault is known
	// only after the start of the nodes. So they are prepared for these parameters, or else for the defaults.
	Widest []string

	roles history.Roles    // of the system; see WithRoles
	ports map[string][]int // of the system; see WithPorts
}

// Spec describes a kind of fault.
type Spec struct {
	Name         string   // as accepted by --fault
	Aliases      []string // other accepted names
	Summary      string   // one line
	Params       []Param  // the one named "for" is the time until the fault is healed
	Requirements []string // what a host needs besides a sandbox, in words
	ConflictKey  string   // faults with equal keys must not hit a node at the same time; the name if empty
	Coverage     Coverage // Overlap if zero
	Needs        Needs
	// Steps is set if Inject takes several steps under load, and returns after the last one. It then gets a Pacer.
	Steps bool
	// Action marks maintenance that a healthy service gets, such as a compaction. It conflicts with nothing.
	Action bool
	// SteadyLoad keeps the clients of a chain from resting during the round, because the fault waits for a request.
	SteadyLoad bool
}

// Needs says where a fault can be injected.
type Needs struct {
	Lab      []lab.Capability
	System   []system.Capability
	Programs []string // installed on the host of the nodes
	Service  bool     // it acts through the service, so that it cannot be tried on idle processes
	Promise  string   // a word of --guarantees; only for a system with it do the search and "all" take the fault
	Kernel   string   // the oldest version of Linux there, such as "5.8"; empty for any
	// Janitor names one of the Programs of the Kind. It runs on the host after a sandbox has ended, also after SIGKILL of chaosctl,
	// and removes what the kernel does not remove with the sandbox.
	Janitor string
}

// Coverage says which requests a fault must affect to count as tested. Without them it hit an
// idle system.
type Coverage struct {
	MidWrite  bool // at least one request was sent before the fault and never answered
	Contained bool // requests began and ended during the fault
	Overlap   bool // at least one request was in flight during the fault
}

// Injector is a kind of fault with its parameters. It may also implement the interfaces below.
type Injector interface {
	// Inject injects the fault and returns once its effect is confirmed. If it fails, nothing is
	// left behind, except with an *UnhealedError. It returns a *NoTargetError if it would
	// have no effect at this moment, and ErrNodeExited if a node ended on its own.
	Inject(ctx context.Context, t Target) (Injection, error)
}

// Preparer needs something in place before the nodes start, such as a proxy between them or a file system for their data.
type Preparer interface {
	// Prepare changes how the nodes of one cluster start. It returns the injector for this cluster, which each of its cycles uses once.
	Prepare(ctx context.Context, s Setup) (Injector, error)
}

// Preflighter needs more of a host than programs.
type Preflighter interface {
	// Preflight returns an *UnsupportedError if the host cannot inject the fault.
	Preflight(ctx context.Context, host lab.Host) error
}

// NodeChecker needs more of a cluster than the nodes that its parameters name.
type NodeChecker interface {
	// CheckNodes returns an error if a cluster of this size does not suit. A *ParameterError needs only Parameter and Problem.
	CheckNodes(nodes int) error
}

// DiskLoser removes data that nodes have synced. No other fault may claim that.
type DiskLoser interface {
	// DisksLost returns how many nodes lose data if an acknowledged write has this many copies.
	DisksLost(quorum int) int
}

// Refiner has a Spec that depends on its parameters.
type Refiner interface {
	// RefineSpec changes a copy of the kind's Spec. It must not write into the slices, which both share.
	RefineSpec(s *Spec)
}

// DataUser overrides the search's guess whether a fault needs data, which follows from the Spec and from DiskLoser.
type DataUser interface {
	// NeedsData reports whether the fault tests nothing on a node without data.
	NeedsData() bool
}

// Outlaster may stay in place while the nodes recover from the other faults of its round, like a slow link.
type Outlaster interface {
	// LastsUntilSettled reports whether the fault is healed only after the nodes have settled. Its duration is then the least one.
	LastsUntilSettled() bool
}

var validName = regexp.MustCompile(`^[a-z][a-z0-9_-]{0,63}$`)

// Validate returns an error if schedules cannot name the kind, or if its defaults are invalid.
func (k Kind) Validate() error {
	if err := k.checkNames(); err != nil {
		return fmt.Errorf("fault %q: %w", k.Spec.Name, err)
	}
	for _, name := range k.names() {
		if _, err := Parse([]Kind{k}, name); err != nil {
			return fmt.Errorf("invalid defaults: %w", err)
		}
	}
	if err := k.checkTactics(); err != nil {
		return fmt.Errorf("fault %q: %w", k.Spec.Name, err)
	}
	return nil
}

func (k Kind) checkNames() error {
	params := each.Map(k.Spec.Params, func(p Param) string { return p.Name })
	connectors := []string{"and", "then", "with"}
	errs := []error{
		checkNames("name", k.names(), append(connectors, "at", "once", "all", "none")),
		checkNames("parameter", params, connectors),
	}
	for alias, fixed := range k.AliasParams {
		if !slices.Contains(k.Spec.Aliases, alias) {
			errs = append(errs, fmt.Errorf("%q has parameters, but is no alias", alias))
		}
		for name := range fixed {
			if !slices.Contains(params, name) {
				errs = append(errs, fmt.Errorf("the alias %q sets the unknown parameter %q", alias, name))
			}
		}
	}
	return errors.Join(errs...)
}

func checkNames(what string, names, reserved []string) error {
	for i, name := range names {
		switch {
		case !validName.MatchString(name):
			return fmt.Errorf("invalid %s %q: use up to 64 lower-case letters, digits, _ and -, and start with a letter", what, name)
		case slices.Contains(reserved, name):
			return fmt.Errorf("the %s %q has a meaning in schedules: choose another one", what, name)
		case slices.Contains(names[:i], name):
			return fmt.Errorf("the %s %q is declared twice", what, name)
		}
	}
	return nil
}

func (k Kind) names() []string { return append([]string{k.Spec.Name}, k.Spec.Aliases...) }
