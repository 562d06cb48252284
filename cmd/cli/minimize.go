package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"runtime"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"chaosctl/metrics"
	"chaosctl/reports"
	"chaosctl/runner"
	"chaosctl/runner/campaign"
	"chaosctl/runner/tools/minimize"
)

const flagFailedCheck = "check"

const minimizeHelp = `Usage: chaosctl minimize [FLAGS] REPRODUCER|FOLDER

The command takes a reproducer, or that of the first failure of a campaign. It runs it with fewer faults and
rounds, shorter faults, and fewer writes, clients and nodes, and keeps each change after which the failure has
the same signature. It then makes a rare failure more likely, measures how often it happens, and updates the
reproducer.

EXAMPLES
   chaosctl minimize runs/nightly
   chaosctl minimize regressions/lost-writes.yaml --bin ./old-server
   chaosctl minimize runs/nightly --fault 'partition(for=2s) then kill' --check acked_lost --for 20m

EXIT STATUS
   0 a failing command was found   2 usage error, or no cycle has failed
   3 the failure did not happen again   4 refused, nothing was started
   5 a fault may still be active   130, 143 interrupted`

func minimizeCommand(env Env) *cli.Command {
	return &cli.Command{
		Name:        "minimize",
		Usage:       "shrink a failure to a small reproducer that fails reliably",
		ArgsUsage:   "RUN",
		Description: minimizeHelp,
		Flags: append([]cli.Flag{
			&cli.StringFlag{Name: flagFault, DefaultText: "that of the first failure", Usage: "shrink a cycle of `FAULT`"},
			&cli.IntFlag{Name: flagCycle, DefaultText: "the example of the first failure", Usage: "shrink cycle `N`"},
			&cli.StringFlag{Name: flagFailedCheck, DefaultText: "the one that says most about the cause", Usage: "keep the failure of `CHECKER`"},
			&cli.DurationFlag{Name: flagFor, Value: campaign.DefaultMinimizeFor, Usage: "end after `DURATION` with the smallest command so far"},
			&cli.IntFlag{Name: flagCycles, Value: campaign.DefaultMinimizeCycles, Usage: "measure how often the result fails in `N` cycles, or more if it rarely does"},
			&cli.IntFlag{Name: flagParallel, Value: runtime.NumCPU(), DefaultText: "one per processor, and more while some are idle; 1 on other hosts, or for a described service in the plain lab", Usage: "run `N` cycles at a time, each on its own cluster"},
			outputFlag(formatText, formatJSON),
			&cli.BoolFlag{Name: flagQuiet, Aliases: []string{"q"}, DisableDefaultText: true, Usage: "print no progress"},
			&cli.BoolFlag{Name: flagVerbose, DisableDefaultText: true, Usage: "print every stage of every cycle"},
		}, replacementFlags(env)...),
		Before: argumentCount(1, 1, "one campaign's folder or one reproducer"),
		Action: env.minimize,
	}
}

// minimized is the result of chaosctl minimize.
type minimized struct {
	Schema string `json:"schema"`
	campaign.Minimized
	Command string `json:"command,omitempty"`
}

func (env Env) minimize(c *cli.Context) error {
	f, limits, err := env.findFailure(c)
	if err != nil {
		return err
	}
	p := env.newProgress(limits, true, c.Bool(flagVerbose))
	if !c.Bool(flagQuiet) {
		p.out = env.Stderr
	}
	ctx, interruption := env.handleSignals(c.Context, p)
	p.println(fmt.Sprintf("minimize=%s check=%s limit=%v", limits.ID, f.Check(), limits.For))
	p.wait.Go(p.printHeartbeats)
	result, err := f.Minimize(ctx, campaign.MinimizeOptions{
		Limit: limits.For, Cycles: limits.Cycles, Parallel: limits.Parallel, IsElastic: limits.Parallel > 1 && !c.IsSet(flagParallel),
		Stop: interruption.stop, Handle: p.count,
		Tried: func(t minimize.Trial) { p.println(t.String()) },
	})
	signal := interruption.close()
	p.close()
	m := minimized{Schema: metrics.Schema, Minimized: result}
	if err == nil && m.Smallest != nil {
		m.Command = env.repeatCommand(c, result)
	}
	switch {
	case errors.Is(err, errSecondSignal):
		return stoppedAtOnce(signal, "start chaosctl minimize again")
	case err != nil:
		return err
	case c.String(flagOutput) == formatJSON:
		err = printJSON(env.Stdout, m)
	default:
		_, err = io.WriteString(env.Stdout, env.describeMinimized(m))
	}
	if signal != nil {
		err = errors.Join(outputError(err), interrupted(signal))
	} else if err = outputError(err); m.Smallest == nil {
		err = cmp.Or(err, verdictFailure(metrics.Inconclusive))
	}
	return errors.Join(err, stopFailure(result.StopReason, signal))
}

// findFailure also returns the settings of its campaign with the limits of the search.
func (env Env) findFailure(c *cli.Context) (*campaign.Failure, runner.Campaign, error) {
	f, err := openFailure(env, c)
	if err != nil {
		return nil, runner.Campaign{}, err
	}
	stored := f.Plan
	limits := stored.Campaign
	limits.For, limits.Cycles, limits.Parallel = c.Duration(flagFor), c.Int(flagCycles), c.Int(flagParallel)
	runsOneCluster := len(stored.Hosts) > 0 || campaign.ClustersMayCollide(stored.Plan)
	if runsOneCluster && !c.IsSet(flagParallel) {
		limits.Parallel = 1
	}
	switch {
	case limits.For == 0:
		return nil, limits, usageError("--%s: 0s must be from 1s to %v", flagFor, runner.MaxFor)
	case stored.Attached() != nil:
		return nil, limits, usageError("%s ran on an existing service: minimize needs a new cluster for each cycle", c.Args().First())
	}
	_, err = runner.NewPlan(stored.Registry, limits)
	return f, limits, err
}

func openFailure(env Env, c *cli.Context) (*campaign.Failure, error) {
	if isFile(c.Args().First()) {
		f, err := openReproducer(env, c)
		if err == nil {
			env.warn(f.Plan.Warnings)
		}
		return f, err
	}
	for _, flag := range []string{flagSystem, flagBin, flagBinNext, flagFaultFile, flagOut} {
		if c.IsSet(flag) {
			return nil, needsReproducer(flag)
		}
	}
	stored, err := openToRepeat(env, c)
	if err != nil {
		return nil, err
	}
	if len(stored.ChangesIn(systemSettings(c))) > 0 {
		return nil, needsReproducer(flagSet)
	}
	selection := campaign.Selection{Fault: c.String(flagFault), Cycle: c.Int(flagCycle), Check: c.String(flagFailedCheck)}
	f, err := campaign.FindFailure(stored, selection)
	if !errors.Is(err, campaign.ErrNoFailure) {
		return f, err
	}
	if selection != (campaign.Selection{}) {
		err = fmt.Errorf("%w that matches --%s, --%s and --%s", err, flagFault, flagCycle, flagFailedCheck)
	}
	return nil, &failure{exitUsage, codeNoRun, fmt.Errorf("%s has %w", c.Args().First(), err)}
}

func needsReproducer(flag string) error {
	return usageError("--%s needs a reproducer: give one from the campaign's folder %s", flag, reports.ReproducersFolder)
}

func replayCommandLine(env Env, path string) string {
	return env.program() + " replay " + reports.ShellPath(shortPath(path))
}

// repeatCommand returns a replay if no flags lead to the same cycles.
func (env Env) repeatCommand(c *cli.Context, r campaign.Minimized) string {
	args, ok := campaign.Arguments(c.Context, env.Registry, r.Repeat)
	if !ok || len(r.Smallest.Before) > 0 {
		return replayCommandLine(env, r.Reproducer)
	}
	for i, arg := range args {
		args[i] = reports.ShellQuote(arg)
	}
	return env.program() + " run " + strings.Join(args, " ")
}

func (env Env) describeMinimized(m minimized) string {
	var text strings.Builder
	line := func(format string, args ...any) { text.WriteString(oneLine(fmt.Sprintf(format, args...)) + "\n") }
	describe := func(label string, t minimize.Trial) {
		line("%-10s %s", label, t.Schedule().Brief())
		if len(t.Before) > 0 {
			line("%-10s other cycles before it on its cluster: %d", "", len(t.Before))
		}
		for _, earlier := range t.Before[max(0, len(t.Before)-maxEarlierCycles):] {
			line("%-10s   %s", "", earlier.Schedule().Brief())
		}
		line("%-10s nodes %d, writes %d, clients %d: %s failed in %d of %d cycles", "", t.Nodes, t.Writes, t.Clients, m.Check, t.Failed, t.Cycles)
	}
	line("Failure    %s", m.Title)
	describe("Original", m.Original)
	if m.Smallest == nil {
		line("The failure did not happen again. If the program has not changed, it is rare, or its cycles take long: allow more time with --%s.", flagFor)
		return text.String()
	}
	describe("Smallest", *m.Smallest)
	if !m.Complete {
		line("%-10s the search ended early: a smaller case may fail, too", "")
	}
	if len(m.Needs) > 0 {
		line("It fails   %s", strings.Join(m.Needs, "; "))
	}
	line("")
	line("Reproduce  %s", m.Command)
	line("Explain    %s --cycle %d", env.showRunCommand(m.Folder), m.Cycle)
	line("Test a fix %s", replayCommandLine(env, m.Reproducer))
	line("%-10s a fix needs %d passes, which take about %v", "", m.Passes, time.Duration(m.ReplayS)*time.Second)
	return text.String()
}
