package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/urfave/cli/v2"

	"chaosctl/cluster/lab/feature"
	"chaosctl/cluster/sqlstate"
	"chaosctl/runner/campaign"
	"chaosctl/runner/event"
	"chaosctl/runner/tools/crashcommand"
	"chaosctl/runner/tools/up"
)

// isEmptyServer reports whether the value of --system names a server that needs no description.
func isEmptyServer(system string) bool {
	return slices.Contains([]string{"postgres", "mariadb", "mysql"}, system)
}

// storedSystem returns the value of --system in a form that a replay in another folder finds.
func storedSystem(system string) string {
	if path := expandAll([]string{system})[0]; !isEmptyServer(system) && exists(path) {
		return absolute(path)
	}
	return system
}

// planDatabase plans the cluster of a task. It refuses a host that cannot keep the command from other servers.
func (env commandSweeper) planDatabase(c *cli.Context, task crashcommand.Task) (*up.Plan, error) {
	system := task.System
	if isEmptyServer(system) {
		system = filepath.Join(task.Dir, task.System+".yaml")
		description := fmt.Sprintf("name: %s\nroles:\n  db: {system: %[1]s}\n", task.System)
		if err := os.WriteFile(system, []byte(description), 0o644); err != nil {
			return nil, outputError(err)
		}
	}
	plan, _, err := campaign.PlanUp(c.Context, env.Registry, campaign.Request{ // its warnings are about faults on the nodes
		System: system, Set: task.Set, Seed: task.Seed.String(), Explicit: []string{flagSystem, flagSeed},
	})
	if err != nil {
		return nil, err
	}
	plan.WithoutFaults()
	if err := feature.Require(c.Context, plan.Host(), feature.FilterCalls); err != nil {
		return nil, &failure{exitRefused, codeFaultRefused, fmt.Errorf("the command was not run, because it could reach your real database: %w", err)}
	}
	if err := env.fetchImages(c, &plan.Campaign, plan.Service()); err != nil {
		return nil, err
	}
	return plan, env.interruptible(c.Context, plan.Preflight)
}

// withDatabase runs a function while the cluster of a plan is up.
func (env commandSweeper) withDatabase(ctx context.Context, plan *up.Plan, sweep func(*up.Saved) error) error {
	progress := showStartProgress(env.Env)
	defer progress.stop()
	err := plan.WithSaved(ctx, up.Options{Executable: env.Executable, Progress: progress.set}, func(cluster up.Saved) error {
		progress.stop()
		if len(cluster.Servers) == 0 {
			return usageError("--%s: %s has no role that runs one server of PostgreSQL, MariaDB or MySQL; add one such as db: {system: postgres}",
				flagSystem, plan.Service().Name)
		}
		switch err := sqlstate.CheckSize(ctx, cluster.Servers); {
		case errors.Is(err, sqlstate.ErrTooLarge):
			return &failure{exitRefused, codeOutput, fmt.Errorf("%w; let setup fill in a sample of the data", err)}
		case err != nil:
			return fmt.Errorf("read the database: %w", err)
		}
		return sweep(&cluster)
	})
	if reason, ok := errors.AsType[*event.StopReason](err); ok {
		return stopFailure(reason, nil)
	}
	return err
}
