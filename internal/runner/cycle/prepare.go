package cycle

import (
	"context"
	"fmt"
	"slices"

	"chaosctl/cluster/system"
	"chaosctl/faults/fault"
	"chaosctl/internal/runner/injection"
	"chaosctl/internal/runner/schedule"
)

// scheduledFault is a fault of the cycle's schedule, as prepared for the cycle.
type scheduledFault struct {
	fault.Fault
	position int         // in the schedule, from 0
	atOnce   bool        // it is injected with one of the first writes of its round
	pacer    fault.Pacer // of a fault with steps, while it is injected
	start    schedule.Start
	// A random choice prefers the node of the fault's event, and avoids those that other faults name.
	preferred, avoided []int
}

// purpose distinguishes the random choices of a fault from those of the others.
func (f *scheduledFault) purpose(p purpose) purpose {
	if f.position == 0 {
		return p
	}
	return purpose(fmt.Sprintf("%s-%d", p, f.position+1))
}

// prepareFaults sets up the cluster for every fault of the schedules that may run on it.
func (c *cycle) prepareFaults(ctx context.Context) error {
	c.harness = injection.New(c.Lab, c.nodes, c.Server, c.deployment.pushCleanup)
	c.harness.Program, c.harness.NextProgram = c.Program, c.NextProgram
	var all []*scheduledFault
	for _, s := range append([]schedule.Schedule{c.Schedule}, c.Later...) {
		rounds, position := make([][]scheduledFault, len(s.Rounds)), 0
		for i, round := range s.Rounds {
			rounds[i] = make([]scheduledFault, len(round.Faults))
			for j, f := range round.Faults {
				rounds[i][j] = scheduledFault{Fault: f, position: position, atOnce: round.AtOnce, start: round.Start(j)}
				all, position = append(all, &rounds[i][j]), position+1
			}
		}
		c.deployment.faults[s.String()] = rounds
	}
	for _, isFirst := range []bool{true, false} { // an upgrade must see the command of a node before other faults wrap it
		for _, f := range all {
			if isUpgrade(f.Fault) != isFirst {
				continue
			}
			var err error
			if f.Fault, err = c.harness.Prepare(ctx, f.Fault); err != nil {
				return err
			}
		}
	}
	return nil
}

// isUpgrade reports whether a fault replaces the program of nodes.
func isUpgrade(f fault.Fault) bool { return slices.Contains(f.Spec.Needs.System, system.NextProgram) }
