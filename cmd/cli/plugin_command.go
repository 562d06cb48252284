package cli

import (
	"fmt"
	"os"

	"github.com/urfave/cli/v2"

	"chaosctl/reports"
	"chaosctl/runner/catalog"
	"chaosctl/runner/plugin"
)

const pluginHelp = `Usage: chaosctl plugin test [FLAGS] PATH

A fault is injected into idle processes in a sandbox, and healed in several ways. Then it crashes at each step,
and must leave nothing behind. A checker gets unusual histories, and must judge each. See docs/reference/plugins.md.

With --system, a fault is injected into the nodes of that system while a client writes. A checker also judges
the history of one cycle on that system.

EXAMPLES
   chaosctl plugin test ./chaosctl-fault-freeze
   chaosctl plugin test --system shop.yaml --fault 'freeze(node=db)' ./chaosctl-fault-freeze
   chaosctl plugin test --output json plugins/chaosctl-check-quick_writes

EXIT STATUS
   0 all checks passed   1 some failed   2 usage error   3 the system does not work
   4 refused, nothing was started   130, 143 interrupted`

func pluginCommand(env Env) *cli.Command {
	return &cli.Command{
		Name:        "plugin",
		Usage:       "test a plug-in program with the conformance suite",
		ArgsUsage:   "test PATH",
		Description: pluginHelp,
		Flags: []cli.Flag{
			&cli.StringFlag{Name: flagSystem, DefaultText: "idle processes", Usage: "test the plug-in on `SYSTEM`: a name from chaosctl systems, or a description"},
			&cli.StringFlag{
				Name: flagFault, DefaultText: "the plug-in with its defaults; " + checkerFault + " for a checker",
				Usage: "inject `FAULT`: the plug-in with parameters, or any fault for the cycle that a checker judges",
			},
			&cli.StringFlag{Name: flagWorkload, DefaultText: ofSystem(catalog.DefaultWorkload), Usage: "run `WORKLOAD` on the system"},
			setFlag(), binFlag(), nodesFlag(), outputFlag(formatText, formatJSON),
		},
		Before: argumentCount(2, 2, "the word test and the path of a plug-in"),
		Action: env.testPlugin,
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
	test := &pluginTest{env: env, plugin: p, fault: c.String(flagFault), report: pluginReport{Plugin: p.String(), Path: p.Path, Passed: true}}
	defer test.close()
	if err := test.planCycle(c); err != nil {
		return err
	}
	signal, err := env.withSignals(c.Context, test.run)
	if signal != nil {
		return interrupted(signal)
	}
	if err != nil {
		return err
	}
	if err := env.printPluginReport(test.report, c.String(flagOutput)); err != nil || test.report.Passed {
		return outputError(err)
	}
	return &failure{status: exitFail}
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
