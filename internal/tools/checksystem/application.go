package checksystem

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"chaosctl/internal/runner/cycle"
	"chaosctl/internal/sys/wait"
	"chaosctl/runner/load/application"
)

// operationTries lets an application refuse some of the random values.
const operationTries = 20

// lacksKeys reports whether the started system is an application without rows.
func (c *testCluster) lacksKeys() bool {
	s, ok := c.system.(interface{ LacksKeys() bool })
	return ok && s.LacksKeys()
}

// checkOperations wants an acknowledgement for each operation. It tries them in turn, because one may need another.
func (c *testCluster) checkOperations(ctx context.Context) (string, error) {
	app, ok := c.server.(application.Server)
	if !ok || len(app.Operations()) == 0 {
		return "", nil
	}
	node, problem := c.primary(ctx)
	if problem != nil {
		return "", problem
	}
	missing := app.Operations()
	for try := uint64(0); try < operationTries && len(missing) > 0; try++ {
		missing = slices.DeleteFunc(missing, func(o application.Operation) bool {
			call := application.Call{Name: o.Name, Key: fmt.Sprintf("%s-%s.%d", c.space, o.Name, try), Seed: try<<16 | 1}
			err := explain(app.Perform(ctx, node, call, func() {}).WriteResult)
			if err != nil {
				problem = fmt.Errorf("%s: %w", o.Name, err)
			}
			return err == nil
		})
	}
	if len(missing) > 0 {
		return "", problem
	}
	return "each operation was acknowledged", nil
}

// checkInvariants evaluates each invariant on every node that serves.
func (c *testCluster) checkInvariants(ctx context.Context) (string, error) {
	auditor, ok := c.server.(cycle.Auditor)
	if !ok || len(auditor.Invariants()) == 0 {
		return "", nil
	}
	limited, cancel := context.WithTimeout(ctx, max(c.SettleTimeout, c.MaxRecovery))
	defer cancel()
	details := []string{"each invariant held on every node that serves"}
	for _, v := range auditor.Invariants() {
		nodes := c.roles.Serving(c.Nodes)
		if v.At != "" {
			nodes = c.roles.Members(v.At)
		}
		for _, node := range nodes {
			e := auditor.Evaluate(ctx, c.configs()[node], v.Name)
			for (e.Error != "" || e.IsBroken() && v.Eventually) && wait.Sleep(limited, leaderInterval) {
				e = auditor.Evaluate(ctx, c.configs()[node], v.Name)
			}
			if e.Missing != nil {
				return "", fmt.Errorf("%s at %s: the operation %s is missing or wrong: %.300q", v.Name, c.roles.Label(node), e.Missing.Keys[0], e.Detail)
			}
			if !e.Holds {
				return "", fmt.Errorf("%s at %s: %s", v.Name, c.roles.Label(node), cmp.Or(e.Error, e.Problem, fmt.Sprintf("it is false of %.300q", e.Detail)))
			}
			if e.Pages > 0 && node == nodes[0] {
				details = append(details, fmt.Sprintf("%s saw pages: %d, items: %d", v.Name, e.Pages, e.Items))
			}
		}
	}
	return strings.Join(details, "; "), nil
}
