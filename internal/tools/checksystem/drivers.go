package checksystem

import (
	"cmp"
	"context"
	"fmt"

	"chaosctl/cluster"
	"chaosctl/internal/runner/cycle"
	"chaosctl/internal/sys/wait"
)

// checkDrivers wants one run of each driver to pass. On an existing service, that needs consent: a driver may change any data.
func checkDrivers(ctx context.Context, c *testCluster) (string, error) {
	runner, ok := c.server.(cycle.DriverRunner)
	if !ok || len(runner.Drivers()) == 0 {
		return "", nil
	}
	return c.disturbing(func(ctx context.Context) (string, error) {
		node, err := c.primary(ctx)
		if err != nil {
			return "", err
		}
		if err := runDrivers(ctx, c.server, node, false); err != nil {
			return "", err
		}
		patient, cancel := context.WithTimeout(ctx, max(c.SettleTimeout, c.MaxRecovery))
		defer cancel()
		err = runDrivers(ctx, c.server, node, true)
		for err != nil && wait.Sleep(patient, leaderInterval) {
			err = runDrivers(ctx, c.server, node, true)
		}
		return "each driver passed", err
	})(ctx)
}

// runDrivers runs either the drivers of the load, or those that follow it.
func runDrivers(ctx context.Context, server cluster.Server, node cluster.NodeConfig, eventually bool) error {
	runner, ok := server.(cycle.DriverRunner)
	if !ok {
		return nil
	}
	for _, d := range runner.Drivers() {
		if d.Eventually != eventually {
			continue
		}
		if run := runner.RunDriver(ctx, node, d.Name); !run.Passed {
			const shown = 400
			return fmt.Errorf("%s: %s: %q", d.Name, cmp.Or(run.Error, run.Problem), run.Detail[max(0, len(run.Detail)-shown):])
		}
	}
	return nil
}
