package cli

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/urfave/cli/v2"

	"chaosctl/faults/fault"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/reports"
	"chaosctl/reports/evaluation"
	"chaosctl/reports/timeline"
	"chaosctl/runner"
	"chaosctl/runner/catalog"
	"chaosctl/runner/schedule"
	"chaosctl/runner/tools/crashcommand"
	"chaosctl/runner/tools/crashpoints"
)

const (
	flagKey  = "key"
	flagNode = "node"
)

// showLines is the number of lines that fit on a screen.
const showLines = 30

const showHelp = `Usage: chaosctl show [FLAGS] RUN

A RUN is a campaign's folder. The command prints the phases that failed and the gates that were missed, if any.
Then it tells the story of one cycle: the faults, what a power cut took from the disks, the unusual lines of the
logs, which writes were lost, and what happened to the first key that a failed checker names. The decisive
event is marked. Times are seconds from the start of the cycle.

EXAMPLES
   chaosctl show runs/20261125T031500Z-5f3a
   chaosctl show runs/20261125T031500Z-5f3a --cycle 7 --key c7-w42
   chaosctl show runs/nightly --fault 'partition(for=2s)' --cycle 12 --output json

EXIT STATUS
   0 shown   2 usage error or no such cycle   3 unreadable`

func showCommand(env Env) *cli.Command {
	return &cli.Command{
		Name:        "show",
		Usage:       "show what happened in a cycle, and why it failed",
		ArgsUsage:   "RUN",
		Description: showHelp,
		Flags: []cli.Flag{
			&cli.IntFlag{Name: flagCycle, DefaultText: "the example of the first failure, else the slowest after a missed gate", Usage: "show cycle `N`"},
			&cli.StringFlag{Name: flagFault, DefaultText: "the first with such a cycle", Usage: "show a cycle of `FAULT`, which may be a schedule"},
			&cli.StringFlag{Name: flagKey, DefaultText: "the first that a failed checker names", Usage: "show every event of `KEY`"},
			&cli.StringFlag{Name: flagNode, DefaultText: "all", Usage: "show only events at `NODE`, such as 3, db/node3 or db"},
			outputFlag(formatText, formatJSON),
		},
		Before: argumentCount(1, 1, "one campaign's folder"),
		Action: env.readOnly(env.show),
	}
}

func (env Env) show(c *cli.Context) error {
	run := c.Args().First()
	if stored, isCommand := crashcommand.Open(run); isCommand {
		return commandSweeper{env}.showCommandSweep(c, stored)
	}
	if stored, isUnfinished := crashpoints.OpenUnfinished(run); isUnfinished { // it has no history yet
		return outputError(env.showCrashPoints(c, stored.Report, stored.Task))
	}
	if c.IsSet(flagCycle) && c.Int(flagCycle) < 1 {
		return usageError("--%s: %d must be at least 1", flagCycle, c.Int(flagCycle))
	}
	if slices.ContainsFunc([]string{flagCycle, flagFault, flagKey, flagNode}, c.IsSet) {
		return env.showCycle(c, env.selectedCycle(c), nil)
	}
	cause, err := readRunFailure(run)
	if err != nil {
		return unreadableRun(run, err)
	}
	if cause == nil {
		return env.showCycle(c, reports.CycleSelector{}, nil)
	}
	if selector, found := cause.cycle(); found {
		err := env.showCycle(c, selector, cause)
		if !errors.Is(err, reports.ErrNoCycle) {
			return err
		}
	}
	if c.String(flagOutput) == formatJSON {
		return outputError(printJSON(env.Stdout, shownRun{Run: cause}))
	}
	return outputError(cause.print(env))
}

// shownRun is the output of show as JSON.
type shownRun struct {
	Run                *runFailure `json:"run,omitempty"`
	*timeline.Timeline             // nil if no cycle explains the failure
}

// showCycle prints a cycle. Before it, it prints why the run failed, if the cycle does not explain that.
func (env Env) showCycle(c *cli.Context, selector reports.CycleSelector, cause *runFailure) error {
	run := c.Args().First()
	info, h, err := reports.ReadCycle(run, selector)
	if errors.Is(err, reports.ErrNoCycle) {
		return &failure{exitUsage, codeNoRun, err}
	}
	if err != nil {
		return unreadableRun(run, err)
	}
	options := timeline.Options{Key: c.String(flagKey), Checkers: env.Registry.Checkers}
	if c.IsSet(flagNode) {
		node, err := findNode(&h, c.String(flagNode))
		if err != nil {
			return err
		}
		options.Node = history.NodeName(node)
	}
	t := evaluation.Explain(run, info, &h, options)
	if options.Key != "" && options.Node == "" && len(t.Events) == 0 {
		return usageError("--%s: the cycle has no key %q", flagKey, options.Key)
	}
	if c.String(flagOutput) == formatJSON {
		return outputError(printJSON(env.Stdout, shownRun{cause, &t}))
	}
	if cause != nil {
		if err := cause.print(env); err != nil {
			return outputError(err)
		}
		fmt.Fprintln(env.Stdout)
	}
	var footer []string
	if t.Verdict != metrics.Pass {
		footer = contextLines(run, info, &h, t.Failures)
	}
	style := reports.TimelineStyle{
		Style: env.terminalStyle(), Lines: showLines - len(footer), Command: env.showCommandLine(absolute(run), info.FaultSpec, info.Cycle),
	}
	if h.Expectations.Generated { // its number is unique, and its schedule long
		style.Command = fmt.Sprint(env.showRunCommand(absolute(run)), " --cycle ", info.Cycle)
	}
	if options.Key != "" {
		style.Lines = 0
	}
	err = reports.PrintTimeline(env.Stdout, t, style)
	if err == nil && len(footer) > 0 {
		_, err = fmt.Fprintln(env.Stdout, strings.Join(footer, "\n"))
	}
	return outputError(err)
}

// findNode accepts a node's number, name or label, or a role that has one node.
func findNode(h *history.History, text string) (int, error) {
	size := h.Expectations.Nodes
	if node, err := strconv.Atoi(text); err == nil {
		if node < 0 || node >= size {
			return 0, usageError("--%s: %d must be from 0 to %d", flagNode, node, size-1)
		}
		return node, nil
	}
	var all []int
	for node := range size {
		if text == history.NodeName(node) || text == h.Roles.Label(node) {
			return node, nil
		}
		all = append(all, node)
	}
	switch members := h.Roles.Members(text); len(members) {
	case 0:
		return 0, usageError("--%s: the cycle has no node %q: use one of %s", flagNode, text, h.Roles.Labels(all))
	case 1:
		return members[0], nil
	default:
		return 0, usageError("--%s: %s has several nodes: use one of %s", flagNode, text, h.Roles.Labels(members))
	}
}

// selectedCycle accepts a fault as it is stored, and in every other spelling.
func (env Env) selectedCycle(c *cli.Context) reports.CycleSelector {
	selector := reports.CycleSelector{Cycle: c.Int(flagCycle)}
	if text := c.String(flagFault); text != "" {
		selector.Faults = []string{text}
		if parsed, err := schedule.Parse(env.faultsOf(c.Args().First()), text); err == nil {
			selector.Faults = append(selector.Faults, parsed.String())
		}
	}
	return selector
}

func (env Env) showRunCommand(run string) string {
	return env.program() + " show " + reports.ShellQuote(run)
}

func (env Env) showCommandLine(run, fault string, cycle int) string {
	return fmt.Sprintf("%s --fault %s --cycle %d", env.showRunCommand(run), reports.ShellQuote(fault), cycle)
}

// faultsOf returns the faults that a run could use. Without its settings, only the roles in its records are known.
func (env Env) faultsOf(run string) []fault.Kind {
	var stored runner.Campaign
	if reports.ReadCampaign(campaignFolders([]string{run})[0], &stored) == nil {
		r, _ := catalog.Extend(env.Registry, runner.Campaign{Selection: stored.Selection, Set: stored.Set, FaultFiles: stored.FaultFiles})
		if service, err := r.System(stored.System); err == nil {
			return r.FaultsFor(service)
		}
	}
	return fault.WithRoles(env.Registry.Faults, rolesOf(run))
}

// rolesOf returns the roles of a run's system, which each record has.
func rolesOf(run string) history.Roles {
	for r, err := range reports.Records(run) {
		if err == nil {
			return r.Roles
		}
	}
	return nil
}
