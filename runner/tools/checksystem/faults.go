package checksystem

import (
	"context"
	"fmt"
	"slices"

	"chaosctl/cluster/lab"
	"chaosctl/cluster/system"
	"chaosctl/faults/fault"
	"chaosctl/runner/cycle"
)

// faultSteps returns a step for each fault that the doctor cannot try, because it needs the service. Only a campaign tries
// those that replace members.
func (c *cycleCheck) faultSteps() (steps []step) {
	for _, kind := range c.plan.Registry.FaultsFor(c.service) {
		if kind.Spec.Needs.Service && c.canTry(kind) {
			steps = append(steps, step{name: "fault " + kind.Spec.Name, run: c.disturbing(func(ctx context.Context) (string, error) {
				if c.SharesHost && slices.Contains(kind.Spec.Needs.Lab, lab.Commands) {
					return "not tested: its commands need a sandbox", nil
				}
				details, err := c.checkFault(ctx, kind, kind.Spec.Name)
				if err != nil && fatal(err) == nil && kind.Spec.Action { // only the leader may accept it
					return c.checkFault(ctx, kind, kind.Spec.Name+"(node=primary)")
				}
				return details, err
			})})
		}
	}
	return steps
}

// canTry leaves out the actions of built-in systems, which a compatible program may lack.
func (c *cycleCheck) canTry(kind fault.Kind) bool {
	return !slices.Contains(kind.Spec.Needs.System, system.ReplaceableMembers) && (!kind.Spec.Action || c.Definition != "")
}

// checkFault injects a fault, and heals it at once.
func (c *cycleCheck) checkFault(ctx context.Context, kind fault.Kind, text string) (string, error) {
	f, err := fault.Parse([]fault.Kind{kind}, text)
	if err == nil {
		err = f.Preflight(ctx, c.runner.Place.Host)
	}
	if err != nil {
		return "", &failure{error: err}
	}
	o, err := c.mustPass(ctx, cycle.Experiment{Fault: &f}, "")
	if len(o.history.FaultWindows) == 0 || fatal(err) != nil {
		return "", err
	}
	switch w := o.history.FaultWindows[0]; {
	case !w.Effective || len(w.Nodes) == 0:
		return "", o.failure(w.Reason, "faults."+kind.Spec.Name, "actions."+kind.Spec.Name)
	case err != nil:
		return "", o.failure("it was healed, but "+err.Error(), "operations", "write", "read_all")
	case w.Action:
		return "the action succeeded on " + c.roles.Label(w.Nodes[0]), nil
	default:
		return fmt.Sprintf("its evidence held on %s after inject, and no longer after heal", c.roles.Label(w.Nodes[0])), nil
	}
}
