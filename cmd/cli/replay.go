package cli

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"chaosctl/internal/stdlib/each"
	"chaosctl/reports"
	"chaosctl/runner/campaign"
	"chaosctl/runner/reproducer"
	"chaosctl/runner/tools/crashcommand"
)

const flagCycle = "cycle"

const replayHelp = `Usage: chaosctl replay [FLAGS] REPRODUCER|FOLDER

The command repeats a failed cycle until it fails again, or until so many cycles have passed that the chance
of luck is below 1 %. Only cycles whose faults had an effect count.

With the folder of a campaign, the first cycle makes the same random choices as the stored one, after the
cycles before it on its cluster. A cycle that had passed runs once, and so does any on an existing service.

With a folder of reproducers, it replays each. Those with a fault at a request of one operation share a cluster.

EXAMPLES
   chaosctl replay regressions
   chaosctl replay regressions/lost-writes.yaml
   chaosctl replay regressions/lost-writes.yaml --system fixed-service.yaml
   chaosctl replay runs/nightly --cycle 7 --system my-service.yaml
   chaosctl replay runs/nightly --fault 'partition(for=2s)' --cycle 12

EXIT STATUS
   0 fixed, or the cycle passed again   1 a cycle failed   2 usage error
   3 no failure, but no proof of a fix   4 refused, nothing was started
   5 a fault may still be active   130, 143 interrupted`

func replayCommand(env Env) *cli.Command {
	return &cli.Command{
		Name:        "replay",
		Usage:       "repeat a reproducer or a stored cycle, and say whether its failure is fixed",
		ArgsUsage:   "RUN",
		Description: replayHelp,
		Flags: slices.Concat([]cli.Flag{
			&cli.IntFlag{Name: flagCycle, DefaultText: "the example of the first failure", Usage: "run cycle `N` of the campaign"},
			&cli.StringFlag{Name: flagFault, Usage: "run the cycle of `FAULT`; needed if the campaign has several faults"},
			&cli.IntFlag{Name: flagCycles, DefaultText: "as often as needed", Usage: "repeat the cycle at most `N` times, besides its variations"},
			&cli.DurationFlag{Name: flagFor, DefaultText: "10m without a number of cycles", Usage: "repeat the cycle for at most `DURATION`, besides its variations"},
			&cli.IntFlag{Name: flagParallel, DefaultText: "as when it failed, and above 1 more while processors are idle; 1 for a described service in the plain lab", Usage: "run `N` cycles at a time, each on its own cluster"},
		}, replacementFlags(env), attachFlags(), presentationFlags(printsTables, formatText, formatJSON, formatJSONL, formatJUnit)),
		Before: argumentCount(1, 1, "one campaign's folder or one reproducer"),
		Action: func(c *cli.Context) error {
			if stored, isCommand := crashcommand.Open(c.Args().First()); isCommand {
				return commandSweeper{env}.replayCommandSweep(c, stored)
			}
			if isReproducerFolder(c.Args().First()) {
				return env.replayFolder(c)
			}
			plan, err := planReplay(env, c)
			if err != nil {
				return err
			}
			env.warn(plan.Warnings)
			return env.runPlan(c, plan)
		},
	}
}

// replacementFlags replace parts of a reproducer or a stored campaign.
func replacementFlags(env Env) []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: flagSystem, Usage: "test `SYSTEM`, such as a changed description, in place of the one that failed"},
		&cli.StringFlag{Name: flagBin, Usage: "run `PROGRAM` in place of the one that failed"},
		&cli.StringFlag{Name: flagBinNext, Usage: "let the fault upgrade change to `PROGRAM`"},
		setFlag(), faultFileFlag(), pluginsFlag(), labFlag(env), allowFlag(),
		&cli.StringFlag{Name: flagOut, DefaultText: "the campaign's folder, else " + campaign.DefaultOut + "; for a command, as in crash-points", Usage: "store the cycles below `FOLDER`"},
	}
}

func isReproducerFolder(path string) bool {
	if exists(filepath.Join(path, reports.CampaignFile)) || exists(filepath.Join(path, reports.RecordsFile)) {
		return false
	}
	files, _ := reproducer.List(path) // any other path gets its error as a campaign
	return len(files) > 0
}

// replayFolder goes on after a verdict or a refusal. A failure outranks the refusal of another reproducer.
func (env Env) replayFolder(c *cli.Context) error {
	if err := refuseSelection(c); err != nil {
		return err
	}
	groups, err := campaign.GroupReproducers(c.Context, env.Registry, c.Args().First(), replacements(c))
	all := failures(err)
	for _, g := range groups {
		if priority(exitStatus(all)) > priority(exitRefused) {
			break
		}
		fmt.Fprintln(env.Stderr, "replaying", oneLine(strings.Join(g.Names, ", ")))
		plan, err := g.Plan(replacements(c))
		if err == nil {
			env.warn(plan.Warnings)
			err = env.runPlan(c, plan)
		}
		all = append(all, failures(err)...)
	}
	hasFailed := slices.ContainsFunc(all, func(f *failure) bool { return f.status == exitFail })
	return errors.Join(each.Map(all, func(f *failure) error {
		if hasFailed && f.status == exitRefused {
			return &failure{exitFail, f.code, f.err}
		}
		return f
	})...)
}

func planReplay(env Env, c *cli.Context) (*campaign.Plan, error) {
	if isFile(c.Args().First()) {
		f, err := openReproducer(env, c)
		if err != nil {
			return nil, err
		}
		return f.Replay(replacements(c))
	}
	if c.IsSet(flagCycle) && c.Int(flagCycle) == 0 {
		return nil, usageError("--%s: 0 must be at least 1", flagCycle)
	}
	stored, err := openToRepeat(env, c)
	if err != nil {
		return nil, err
	}
	return campaign.ReplayCampaign(env.Registry, stored, campaign.Selection{Fault: c.String(flagFault), Cycle: c.Int(flagCycle)}, replacements(c))
}

// openToRepeat returns the stored campaign of the first argument, in a lab that this host has.
func openToRepeat(env Env, c *cli.Context) (*campaign.Plan, error) {
	stored, err := env.openPlan(c, c.Args().First())
	if err != nil {
		return nil, err
	}
	warnings, err := campaign.ChooseLab(c.Context, stored, c.String(flagLab))
	env.warn(warnings)
	return stored, err
}

// isFile takes a missing path for a file if it is named like a reproducer.
func isFile(path string) bool {
	info, err := os.Stat(path)
	if err != nil {
		return filepath.Ext(path) == reproducer.Extension
	}
	return !info.IsDir()
}

func refuseSelection(c *cli.Context) error {
	for _, flag := range []string{flagCycle, flagFault, flagFailedCheck} {
		if c.IsSet(flag) {
			return usageError("--%s selects a failure of a campaign, but a reproducer has only one", flag)
		}
	}
	return nil
}

func openReproducer(env Env, c *cli.Context) (*campaign.Failure, error) {
	if err := refuseSelection(c); err != nil {
		return nil, err
	}
	return campaign.OpenReproducer(c.Context, env.Registry, c.Args().First(), replacements(c))
}

func replacements(c *cli.Context) campaign.Request {
	return campaign.Request{
		System: c.String(flagSystem), Program: c.String(flagBin), NextProgram: c.String(flagBinNext), Set: systemSettings(c),
		FaultFiles: c.StringSlice(flagFaultFile), Plugins: pluginDirs(c), Out: c.String(flagOut), Lab: c.String(flagLab), Allow: allowed(c),
		Cycles: c.Int(flagCycles), For: c.Duration(flagFor), Parallel: c.Int(flagParallel), Explicit: c.LocalFlagNames(),
	}
}
