package chaosctl

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"

	"github.com/urfave/cli/v2"

	"chaosctl/internal/runner"
	"chaosctl/internal/runner/catalog"
	"chaosctl/internal/runner/plugin"
	"chaosctl/internal/tools/conformance"
	"chaosctl/internal/tools/doctor"
	"chaosctl/reports"
)

const pluginHelp = `Usage: chaosctl plugin test [FLAGS] PATH

A fault is injected into idle processes in a sandbox, and healed in several ways. Then it crashes at each step,
and must leave nothing behind. A checker gets unusual histories, and must judge each. See docs/plugins.md.

EXAMPLES
   chaosctl plugin test ./chaosctl-fault-freeze
   chaosctl plugin test --output json plugins/chaosctl-check-quick_writes

EXIT STATUS
   0 all checks passed   1 some failed   2 usage error   4 this host has no sandbox   130, 143 interrupted`

func pluginCommand(env Env) *cli.Command {
	return &cli.Command{
		Name:        "plugin",
		Usage:       "test a plug-in program with the conformance suite",
		ArgsUsage:   "test PATH",
		Description: pluginHelp,
		Flags:       []cli.Flag{outputFlag(formatText, formatJSON)},
		Before:      argumentCount(2, 2, "the word test and the path of a plug-in"),
		Action:      env.testPlugin,
	}
}

type pluginReport struct {
	Plugin string        `json:"plugin"`
	Path   string        `json:"path"`
	Passed bool          `json:"passed"`
	Checks []pluginCheck `json:"checks"`
}

type pluginCheck struct {
	Name   string `json:"name"`
	Passed bool   `json:"passed"`
	Error  string `json:"error,omitempty"`
}

func (r *pluginReport) add(name string, err error) {
	c := pluginCheck{Name: name, Passed: err == nil}
	if err != nil {
		r.Passed, c.Error = false, oneLine(err.Error())
	}
	r.Checks = append(r.Checks, c)
}

func (env Env) testPlugin(c *cli.Context) error {
	if c.Args().First() != "test" {
		return usageError("plugin: %q must be test; see chaosctl help plugin", c.Args().First())
	}
	p, err := plugin.At(c.Args().Get(1))
	if err == nil {
		_, err = os.Stat(p.Path)
	}
	if err != nil {
		return usageError("%w", err)
	}
	report := pluginReport{Plugin: p.String(), Path: p.Path, Passed: true}
	signal, err := env.withSignals(c.Context, func(ctx context.Context) error { return env.checkPlugin(ctx, p, &report) })
	if signal != nil {
		return interrupted(signal)
	}
	if err != nil {
		return err
	}
	if err := env.printPluginReport(report, c.String(flagOutput)); err != nil || report.Passed {
		return outputError(err)
	}
	return &failure{status: ExitFail}
}

// checkPlugin returns an error only if this host cannot run the checks.
func (env Env) checkPlugin(ctx context.Context, p plugin.Plugin, report *pluginReport) error {
	p, describeErr := p.Describe(ctx)
	settings := runner.Campaign{Plugins: []runner.Plugin{runner.Plugin(p)}}
	r, err := catalog.WithPlugins(env.Registry, settings.Plugins)
	if report.add("describe", cmp.Or(describeErr, err)); !report.Passed {
		return nil
	}
	if p.Type == plugin.Checker {
		for _, result := range p.TestChecker(ctx) {
			report.add(result.Name, result.Err)
		}
		return nil
	}
	if check := r.Labs[0].Check; check != nil {
		if err := check(ctx); err != nil {
			return err
		}
	}
	for _, result := range conformance.Fault(ctx, env.Executable, env.Registry, settings, p.Name) {
		report.add(result.Name, result.Err)
	}
	if !report.Passed {
		return nil
	}
	r.Faults = slices.Clone(r.Faults[len(r.Faults)-1:])
	for _, verb := range plugin.CrashPoints() {
		settings.Plugins[0].CrashAt = verb
		for _, probed := range doctor.Run(ctx, env.Executable, r, settings) {
			report.add("crash in "+verb, plugin.JudgeCrash(probed.Detail))
		}
	}
	return nil
}

func (env Env) printPluginReport(r pluginReport, format string) error {
	if format == formatJSON {
		return printJSON(env.Stdout, r)
	}
	var rows [][]string
	failed := 0
	for _, c := range r.Checks {
		result := "pass"
		if !c.Passed {
			result = "FAIL"
			failed++
		}
		rows = append(rows, []string{c.Name, result, orDash(c.Error)})
	}
	if err := reports.PrintTable(env.Stdout, []string{"CHECK", "RESULT", "DETAILS"}, rows); err != nil {
		return err
	}
	_, err := fmt.Fprintf(env.Stdout, "\n%s passed %d of %d checks.\n", r.Plugin, len(r.Checks)-failed, len(r.Checks))
	return err
}
