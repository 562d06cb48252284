// Package race has the fault that lets two operations of an application meet, and chooses the requests of the first one to hold while
// the second one runs.
package race

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/faults/proxy"
	"chaosctl/metrics/history"
	"chaosctl/runner/schedule"
)

// Name is that of the fault.
const Name = "race"

// Holds selects the requests at which a fault holds the first step.
type Holds string

// The selections. The first few holds find most races.
const (
	AllHolds   Holds = "all"
	FirstHolds Holds = "first"
)

const (
	sameOperation = "same"
	earlierSteps  = "earlier"
	maxSteps      = 32
)

// Kind returns the fault. It needs the clients and the invariants of a cycle, so the sweep runs it, and no Inject. Without a proxy,
// it can hold only the transactions of SQLite.
func Kind(needsProxy bool) fault.Kind {
	const stepRange = "a number from 1 to 32"
	needs := fault.Needs{Lab: []lab.Capability{lab.LocalProcesses}}
	if needsProxy {
		needs = fault.Needs{Lab: []lab.Capability{lab.Connections}, Programs: []string{"iptables"}}
	}
	return fault.Kind{
		Spec: fault.Spec{
			Name: Name, Summary: "hold the requests of an operation, one at a time, while a second operation runs",
			Params: []fault.Param{
				{Name: "step", Default: "1", Range: stepRange, Help: "the step of the operation whose requests are held"},
				{Name: "second", Default: sameOperation, Range: "same, or the name of an operation", Help: "the operation that runs meanwhile"},
				{Name: "second_step", Default: sameOperation, Range: "same, or " + stepRange, Help: "its step"},
				{Name: "client", Default: "same", Range: "same or other", Help: "other gives the second operation its own user and key"},
				{Name: "shared", Default: earlierSteps, Range: "earlier, or a number of steps", Help: "the first steps, which only the first operation sends"},
				{Name: "holds", Default: string(AllHolds), Range: "all or first", Help: "first takes the four most likely ones"},
			},
			Needs: needs,
		},
		Tactics: []fault.Tactic{{Target: fault.OnPair}},
		New:     func(p *fault.Params) fault.Injector { return readPlan(p, needsProxy) },
	}
}

// Plan is the injector of the fault.
type Plan struct {
	history.Pair

	Holds Holds

	needsProxy bool
}

func readPlan(p *fault.Params, needsProxy bool) Plan {
	for _, name := range []string{"step", "second", "second_step", "client", "shared", "holds"} {
		p.OmitDefault(name)
	}
	plan := Plan{Holds: Holds(p.Choice("holds", string(AllHolds), string(FirstHolds))), needsProxy: needsProxy}
	plan.First.Number = p.Number("step", 1, maxSteps)
	plan.Second.Number = plan.First.Number
	if p.Text("second_step") != sameOperation {
		plan.Second.Number = p.Number("second_step", 1, maxSteps)
	}
	if p.Text("second") != sameOperation {
		plan.Second.Operation = p.Text("second")
	}
	plan.IsOtherClient = p.Choice("client", "same", "other") == "other"
	plan.Shared = min(plan.First.Number, plan.Second.Number) - 1
	if p.Text("shared") != earlierSteps {
		plan.Shared = p.Number("shared", 0, plan.Shared)
	}
	return plan
}

// PlanOf returns the plan of a round, and reports whether that is a race.
func PlanOf(round schedule.Round) (_ Plan, isRace bool) {
	if len(round.Faults) != 1 {
		return Plan{}, false
	}
	return PlanFor(round.Operation(), round.Faults[0])
}

// PlanFor is PlanOf for the only fault of an operation that runs alone.
func PlanFor(operation string, f fault.Fault) (_ Plan, isRace bool) {
	if operation == "" || operation == schedule.AnyOperation {
		return Plan{}, false
	}
	plan, isRace := f.Injector.(Plan)
	plan.First.Operation = operation
	plan.Second.Operation = cmp.Or(plan.Second.Operation, operation)
	return plan, isRace
}

// IsIn reports whether a schedule has a race.
func IsIn(s schedule.Schedule) bool { return slices.ContainsFunc(s.Faults(), isRace) }

func isRace(f fault.Fault) bool {
	_, is := f.Injector.(Plan)
	return is
}

// CheckSchedule returns an error if a race lacks its operation, or shares its round.
func CheckSchedule(s schedule.Schedule) error {
	for _, round := range s.Rounds {
		if _, isValid := PlanOf(round); !isValid && slices.ContainsFunc(round.Faults, isRace) {
			return errUsage
		}
	}
	return nil
}

// Params returns the parameters with which the fault has this plan.
func (p Plan) Params() map[string]any {
	params := map[string]any{"step": p.First.Number, "holds": p.Holds}
	if p.Second != p.First {
		params["second"] = p.Second.Operation
		params["second_step"] = p.Second.Number
	}
	if p.IsOtherClient {
		params["client"] = "other"
	}
	if p.Shared < min(p.First.Number, p.Second.Number)-1 {
		params["shared"] = p.Shared
	}
	return params
}

// Prepare implements fault.Preparer.
func (p Plan) Prepare(ctx context.Context, s fault.Setup) (fault.Injector, error) {
	if !p.needsProxy {
		return p, nil
	}
	_, err := proxy.Of(ctx, s, fault.PortSet{})
	return p, err
}

// Inject implements fault.Injector.
func (Plan) Inject(context.Context, fault.Target) (fault.Injection, error) {
	return nil, errUsage
}

var errUsage = errors.New(`race needs a campaign and a round of its own, as in: on operation "pay" race(step=2) with(burst=1)`)
