package cycle

import (
	"context"
	"fmt"
	"slices"

	"chaosctl/cluster/system"
	"chaosctl/faults/fault"
	"chaosctl/internal/runner/injection"
)

// scheduledFault is a fault of the cycle's schedule, as prepared for the cycle.
type scheduledFault struct {
	fault.Fault
	position int         // in the schedule, from 0
	atOnce   bool        // it is injected with one of the first writes of its round
	pacer    fault.Pacer // of a fault with steps, while it is injected
}

// purpose distinguishes the random choices of a fault from those of the others.
func (f scheduledFault) purpose(p purpose) purpose {
	if f.position == 0 {
		return p
	}
	return purpose(fmt.Sprintf("%s-%d", p, f.position+1))
}

// prepareFaults sets up the cluster for every fault of the schedule.
func (c *cycle) prepareFaults(ctx context.Context) error {
	c.harness = injection.New(c.Lab, c.nodes, c.Server, c.deployment.pushCleanup)
	c.harness.Program, c.harness.NextProgram = c.Program, c.NextProgram
	position := 0
	for _, round := range c.Schedule.Rounds {
		var prepared []scheduledFault
		for _, f := range round.Faults {
			prepared = append(prepared, scheduledFault{Fault: f, position: position, atOnce: round.AtOnce})
			position++
		}
		c.rounds = append(c.rounds, prepared)
	}
	for _, isFirst := range []bool{true, false} { // an upgrade must see the command of a node before other faults wrap it
		for _, round := range c.rounds {
			for i, f := range round {
				if isUpgrade(f.Fault) != isFirst {
					continue
				}
				var err error
				if round[i].Fault, err = c.harness.Prepare(ctx, f.Fault); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// isUpgrade reports whether a fault replaces the program of nodes.
func isUpgrade(f fault.Fault) bool { return slices.Contains(f.Spec.Needs.System, system.NextProgram) }
