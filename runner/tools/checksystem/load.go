package checksystem

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/profile"
	"chaosctl/runner/cycle"
	"chaosctl/runner/load"
	"chaosctl/runner/profiler"
)

// triesPerOperation lets an application refuse some of the random values.
const triesPerOperation = 20

// loadSteps returns the steps that share the first cycle. The last one has its other findings.
func (c *cycleCheck) loadSteps() []step {
	drivers := c.checkDrivers
	if len(c.service.Drivers) > 0 {
		drivers = c.disturbing(drivers)
	}
	hasFailed := false
	noted := func(run func(context.Context) (string, error)) func(context.Context) (string, error) {
		return func(ctx context.Context) (string, error) {
			details, err := run(ctx)
			hasFailed = hasFailed || err != nil
			return details, err
		}
	}
	mayHaveFindings := func() bool { return !hasFailed && c.cycles > 0 } // an existing service may be spared the cycle
	return []step{
		{name: "load", isBasic: true, run: c.runQuiet},
		{name: "operations", isBasic: true, run: c.checkOperations},
		{name: "drivers", run: noted(drivers)},
		{name: "invariants", isBasic: true, run: c.checkInvariants},
		{name: "load", isBasic: true, applies: mayHaveFindings, run: c.checkFindings},
	}
}

func (c *cycleCheck) checkFindings(context.Context) (string, error) {
	var warnings []string
	for _, u := range c.quiet.Record.UnexpectedResponses {
		warnings = append(warnings, fmt.Sprintf("Warning: %d of %d successful responses to %s broke its expect: %s", u.Wrong, u.Responses, u.Request, u.Error))
	}
	return strings.Join(warnings, ". "), c.quiet.err("")
}

// runQuiet runs a cycle without a fault. An existing service is spared one that has nothing to show.
func (c *cycleCheck) runQuiet(ctx context.Context) (_ string, err error) {
	s := c.service
	hasOwnSteps := len(s.Operations)+len(s.Invariants) > 0 || len(s.Drivers) > 0 && c.mayDisturb()
	if c.attached != nil && !hasOwnSteps && profiler.Obstacle(c.runner.Place) != "" {
		return "", nil
	}
	usual := c.runner.Workload
	defer func() { c.runner.Workload = usual }()
	workloads := c.plan.Registry.Workloads
	if i := slices.IndexFunc(workloads, func(k load.Kind) bool { return k.Family == history.Applications }); i >= 0 && len(s.Operations) > 0 {
		c.runner.Workload = workloads[i]
	}
	c.quiet, err = c.experiment(ctx, cycle.Experiment{Operations: triesPerOperation * max(2, len(s.Operations)), Observes: profile.StepsAndLinks})
	return "", err
}

func (c *cycleCheck) checkOperations(context.Context) (string, error) {
	o := c.quiet
	switch {
	case len(c.service.Operations) == 0:
		return "", nil
	case o.Record.Liveness == nil: // it did not get beyond its warm-up
		return "", o.err("")
	case len(o.Record.Liveness.Unserved) > 0:
		u := o.Record.Liveness.Unserved[0]
		return "", o.failure(fmt.Sprintf("%s: it was never acknowledged: %s", u.Operation, u.Error), "operations."+u.Operation, "login")
	}
	return "each operation was acknowledged", nil
}

func (c *cycleCheck) checkDrivers(context.Context) (string, error) {
	if len(c.service.Drivers) == 0 {
		return "", nil
	}
	return "each driver passed", c.quiet.firstProblem("drivers.", c.service.Drivers)
}

func (c *cycleCheck) checkInvariants(context.Context) (string, error) {
	if len(c.service.Invariants) == 0 {
		return "", nil
	}
	details := []string{"each invariant held on every node that serves"}
	for _, v := range c.quiet.history.Invariants {
		for _, e := range slices.Backward(v.Evaluations) {
			if e.Pages > 0 {
				details = append(details, fmt.Sprintf("%s saw pages: %d, items: %d", v.Name, e.Pages, e.Items))
				break
			}
		}
	}
	return strings.Join(details, "; "), c.quiet.firstProblem("invariants.", c.service.Invariants)
}

// firstProblem returns the first finding of some checkers that is in the way of a pass. Their requests are in a section.
func (o outcome) firstProblem(section string, checkers []string) error {
	if o.StopReason != nil {
		return o.err("")
	}
	for _, f := range o.Record.Findings {
		isStarved := metrics.IsOnlyStarved([]metrics.Finding{f})
		if slices.Contains(checkers, f.Checker) && f.Gating && f.Verdict != metrics.Pass && !isStarved {
			return o.failure(f.Checker+": "+f.Reason, section+f.Checker)
		}
	}
	return nil
}
