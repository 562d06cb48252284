package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/urfave/cli/v2"

	"chaosctl/runner"
	"chaosctl/runner/campaign"
	"chaosctl/runner/catalog"
	"chaosctl/runner/tools/releasetest"
	"chaosctl/runner/tools/releasetest/phases"
)

const (
	flagRef      = "ref"
	flagPostgres = "postgres"
)

const campaignHelp = `The command decides whether a version of ai-memory can be released. It runs four phases:

   1 functional   each of three nodes stores, finds, backs up and serves memories
   2 federation   four agents write to a cluster, also while nodes are down
   3 migration    1000 memories move from SQLite to PostgreSQL and back
   4 chaos        faults hit a cluster while clients write, as in chaosctl run

The release test passes only if every phase ran and passed.

EXAMPLES
   chaosctl release-test --id release-1.4 --ref v1.4.0
   chaosctl release-test --cycles 5 --fault kill_primary_mid_write --fault pause
   chaosctl release-test --hosts a,b,c
   chaosctl release-test --postgres postgres://ann@localhost/empty

EXIT STATUS
   0 pass   1 fail   2 usage error   3 inconclusive   4 refused, nothing was started
   5 a fault may still be active   130, 143 interrupted

ENVIRONMENT
   PGPASSWORD   the password for --postgres; other variables of PostgreSQL clients work too
   NO_COLOR     print no colors if set`

func campaignCommand(env Env) *cli.Command {
	return &cli.Command{
		Name:        "release-test",
		Aliases:     []string{"campaign"},
		Usage:       "run the four phases of a release test for ai-memory",
		Description: campaignHelp,
		Flags: slices.Concat([]cli.Flag{
			&cli.StringFlag{Name: flagRef, DefaultText: "none", Usage: "store `REF`, such as a tag of the tested version, in the summary"},
			&cli.StringFlag{Name: flagPostgres, DefaultText: "start a server if PostgreSQL is installed", Usage: "migrate to the PostgreSQL database `URL`, which keeps the memories"},
			&cli.StringSliceFlag{Name: flagFault, DefaultText: "those of ai-memory's own release test", Usage: "inject `FAULT` in phase 4; repeat the flag for more faults; all means every fault"},
			&cli.IntFlag{Name: flagCycles, Value: runner.DefaultCycles, Usage: "run `N` cycles per fault"},
		}, hostFlags(hostsOfNodes), workerFlags(), campaignFlags(runner.DefaultSettleTimeout, defaultTexts{parallel: "one per processor, or 1 on other hosts; with workers, all that they offer"}), automationFlags(), presentationFlags(printsStages+", and every check", formatText, formatJSON, formatJUnit)),
		Action: env.campaign,
	}
}

func (env Env) campaign(c *cli.Context) error {
	g, err := env.newGate(c)
	if err != nil {
		return err
	}
	if err := campaign.RequireSandbox(c.Context, g.Plan.Plan, "release-test"); err != nil {
		return err
	}
	if err := env.checkRemote(c.Context, g.Plan); err != nil {
		return err
	}
	if err := errors.Join(g.Plan.Preflight(c.Context), env.checkDatabase(c.Context, g.Database)); err != nil {
		return err
	}
	return env.runGate(c, g)
}

// checkDatabase refuses a database of the user that MigrationPhase cannot use.
func (env Env) checkDatabase(ctx context.Context, database *phases.Database) error {
	if database == nil {
		return nil
	}
	signal, err := env.withSignals(ctx, database.Check)
	if signal != nil {
		return interrupted(signal)
	}
	if err != nil {
		return &failure{exitRefused, codeNoDatabase, fmt.Errorf("--%s: %w", flagPostgres, err)}
	}
	return nil
}

func (env Env) newGate(c *cli.Context) (releasetest.Gate, error) {
	q, err := request(c).WithPrefix("campaign-")
	if err != nil {
		return releasetest.Gate{}, err
	}
	if q.System, q.Parallel = catalog.DefaultSystem, c.Int(flagParallel); len(q.Faults) == 0 {
		q.Faults = releasetest.Faults()
	}
	if len(q.Hosts) > 0 {
		q.Nodes, q.Parallel = runner.DefaultNodes, given(c, flagParallel, c.Int)
	}
	if (q.Workers != 0 || q.Engine != "") && !c.IsSet(flagParallel) {
		q.Parallel = 0 // as many as the workers offer
	}
	g := releasetest.Gate{Executable: env.Executable, Ref: c.String(flagRef)}
	if c.IsSet(flagPostgres) {
		database, err := phases.ParseDatabase(c.String(flagPostgres), os.Environ())
		if err != nil {
			return releasetest.Gate{}, usageError("--%s: %w", flagPostgres, err)
		}
		g.Database = &database
	}
	if g.Plan, err = env.newPlan(c, q); err != nil {
		return releasetest.Gate{}, err
	}
	return g, nil
}
