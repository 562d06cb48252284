package checksystem

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"chaosctl/cluster/lab"
	"chaosctl/cluster/system"
	"chaosctl/faults/fault"
	"chaosctl/internal/runner/injection"
)

// faultSteps returns a step for each fault that the doctor cannot try, because it needs the service. Only a campaign tries
// those that replace members.
func (c *testCluster) faultSteps(values map[string]string) (steps []step) {
	for _, kind := range c.faults {
		if kind.Spec.Needs.Service && c.canTry(kind) {
			steps = append(steps, step{"fault " + kind.Spec.Name, c.disturbing(func(ctx context.Context) (string, error) {
				if c.SharesHost && slices.Contains(kind.Spec.Needs.Lab, lab.Commands) {
					return "not tested: its commands need a sandbox", nil
				}
				details, err := c.checkFault(ctx, kind, kind.Spec.Name)
				if err != nil && kind.Spec.Action { // only the leader may accept it
					details, err = c.checkFault(ctx, kind, kind.Spec.Name+"(node=primary)")
				}
				if err != nil {
					return "", err
				}
				if err := c.awaitContents(ctx, values); err != nil {
					return "", fmt.Errorf("it was healed, but %w", err)
				}
				return details, nil
			})})
		}
	}
	return steps
}

// canTry leaves out the actions of built-in systems, which a compatible program may lack.
func (c *testCluster) canTry(kind fault.Kind) bool {
	return !slices.Contains(kind.Spec.Needs.System, system.ReplaceableMembers) && (!kind.Spec.Action || c.Definition != "")
}

// checkFault injects a fault, and heals it at once.
func (c *testCluster) checkFault(ctx context.Context, kind fault.Kind, text string) (string, error) {
	f, err := fault.Parse([]fault.Kind{kind}, text)
	if err == nil {
		err = f.Preflight(ctx, c.host)
	}
	if err != nil {
		return "", err
	}
	primary, err := c.primary(ctx)
	if err != nil {
		return "", err
	}
	began := time.Now()
	active, err := c.harness.Inject(ctx, f, injection.Moment{
		Primary: primary.Index, Rand: rand.New(rand.NewPCG(0, 0)), Elapsed: func() time.Duration { return time.Since(began) },
	})
	if err != nil {
		return "", err
	}
	if err := active.Heal(ctx); err != nil {
		return "", err
	}
	w := active.Window()
	if !w.Effective || len(w.Nodes) == 0 {
		return "", errors.New(w.Reason)
	}
	if w.Action {
		return "the action succeeded on " + c.roles.Label(w.Nodes[0]), nil
	}
	return fmt.Sprintf("its evidence held on %s after inject, and no longer after heal", c.roles.Label(w.Nodes[0])), nil
}
