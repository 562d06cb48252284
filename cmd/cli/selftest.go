package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"chaosctl/runner"
	"chaosctl/runner/campaign"
	"chaosctl/runner/catalog"
	"chaosctl/runner/tools/selftest"
)

const (
	flagMutant        = "mutant"
	flagMutants       = "mutants"
	flagSeeds         = "seeds"
	flagHealthyCycles = "healthy-cycles"
)

// Defaults of selftest. A mutant that never converges takes the settle timeout in each cycle.
const (
	selftestSeeds         = 5
	selftestHealthyCycles = 500
	selftestSettle        = 4 * time.Second
)

const selftestHelp = `The command runs the search against mutants, which are servers with one deliberate bug each, until a
checker that points at the bug fails. It also runs the search against the healthy server, which must pass.

EXAMPLES
   chaosctl selftest
   chaosctl selftest --mutant truncate --mutant leak --seeds 1 --healthy-cycles 70
   chaosctl selftest --for 2m --output json

EXIT STATUS
   0 at least 90 % of the mutants were caught and the healthy server passed   1 otherwise
   2 usage error   4 refused, nothing was started   5 a fault may still be active
   130, 143 interrupted`

func selftestCommand(env Env) *cli.Command {
	return &cli.Command{
		Name:        "selftest",
		Usage:       "test chaosctl itself with servers that have deliberate bugs",
		Description: selftestHelp,
		Flags: slices.Concat([]cli.Flag{
			&cli.IntFlag{Name: flagSeeds, Value: selftestSeeds, Usage: "run `N` campaigns per mutant, each with another seed"},
			&cli.DurationFlag{Name: flagFor, Value: runner.DefaultFor, Usage: "stop a campaign that has not caught its mutant after `DURATION`"},
			&cli.IntFlag{Name: flagHealthyCycles, Value: selftestHealthyCycles, Usage: "run `N` cycles of the healthy server"},
			&cli.StringSliceFlag{Name: flagMutant, DefaultText: "all", Usage: "run the mutant `NAME`; repeat the flag for more"},
			&cli.StringFlag{Name: flagMutants, DefaultText: selftest.Program + " next to chaosctl", Usage: "use the mutants in `PROGRAM`"},
		}, campaignFlags(selftestSettle, defaultTexts{parallel: "one per processor"}), presentationFlags(printsStages, formatText, formatJSON)),
		Action: env.selftest,
	}
}

// selectMutants returns the mutants with the given names, or all.
func selectMutants(names []string) ([]selftest.Mutant, error) {
	all := selftest.Mutants()
	if len(names) == 0 {
		return all, nil
	}
	var known []string
	var selected []selftest.Mutant
	for _, m := range all {
		known = append(known, m.Name)
		if slices.Contains(names, m.Name) {
			selected = append(selected, m)
		}
	}
	for _, name := range names {
		if !slices.Contains(known, name) {
			return nil, usageError("--%s: %q must be one of %s", flagMutant, name, strings.Join(known, ", "))
		}
	}
	return selected, nil
}

func (env Env) selftest(c *cli.Context) error {
	t, err := env.newSelftest(c)
	if err != nil {
		return err
	}
	if err := t.preflight(c.Context); err != nil {
		return err
	}
	return t.run(c)
}

// selftestRun shows a self-test.
type selftestRun struct {
	Env
	selftest.Test
}

func (env Env) newSelftest(c *cli.Context) (selftestRun, error) {
	q, err := request(c).WithPrefix("selftest-")
	if err != nil {
		return selftestRun{}, err
	}
	q.System, q.Cycles, q.SettleTimeout = catalog.DefaultSystem, runner.MaxCycles, c.Duration(flagSettleTimeout)
	base, err := env.newPlan(c, q)
	if err != nil {
		return selftestRun{}, err
	}
	q.Out = base.Dir
	mutants, err := selectMutants(c.StringSlice(flagMutant))
	if err != nil {
		return selftestRun{}, err
	}
	program := cmp.Or(c.String(flagMutants), filepath.Join(filepath.Dir(env.Executable), selftest.Program))
	t := selftestRun{env, selftest.Test{
		Registry: env.Registry, Request: q, Base: base, Mutants: mutants, Program: campaign.FindProgram(program, ""), Seeds: c.Int(flagSeeds),
	}}
	if t.Seeds < 1 {
		return selftestRun{}, usageError("--%s: %d must be at least 1", flagSeeds, t.Seeds)
	}
	q.ID, q.For, q.SettleTimeout = "healthy", runner.MaxFor, runner.DefaultSettleTimeout
	q.Cycles, q.Explicit = c.Int(flagHealthyCycles), append(slices.Clone(q.Explicit), flagCycles)
	t.Healthy, err = campaign.New(c.Context, env.Registry, q)
	return t, err
}

// preflight returns an error if this host cannot run every campaign.
func (t selftestRun) preflight(ctx context.Context) error {
	var missing error
	if info, err := os.Stat(t.Program); err != nil || info.IsDir() || info.Mode()&0o111 == 0 {
		missing = &failure{exitRefused, codeNoBinary, fmt.Errorf(
			"cannot run the mutants %s: it is not a program; build it with make mutants or use another --%s", t.Program, flagMutants)}
	}
	return errors.Join(missing, campaign.RequireSandbox(ctx, t.Healthy.Plan, "selftest"), t.Healthy.Preflight(ctx))
}
