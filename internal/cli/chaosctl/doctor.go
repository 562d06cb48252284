package chaosctl

import (
	"context"
	"fmt"

	"github.com/urfave/cli/v2"

	"chaosctl/internal/runner"
	"chaosctl/internal/runner/campaign"
	"chaosctl/internal/runner/catalog"
	"chaosctl/internal/tools/doctor"
	"chaosctl/reports"
)

func doctorCommand(env Env) *cli.Command {
	return &cli.Command{
		Name:  "doctor",
		Usage: "find out which faults this host can inject",
		Description: `Each fault is injected into idle processes in a sandbox, or on the given hosts.

EXAMPLES
   chaosctl doctor
   chaosctl doctor --hosts a,b,c
   chaosctl doctor --output json

EXIT STATUS
   0 all faults are supported   3 some are not   4 none is   130, 143 interrupted`,
		Flags:  append(hostFlags("try the faults on `HOSTS` over SSH, such as a,b,admin@c:2222"), outputFlag(formatText, formatJSON)),
		Action: env.doctor,
	}
}

func (env Env) doctor(c *cli.Context) error {
	q := withHosts(c, campaign.Request{})
	agents, err := q.AgentOptions()
	if err != nil {
		return err
	}
	settings := runner.Campaign{Plugins: env.plugins.Usable, Hosts: q.Hosts, Agents: agents}
	if env.Registry, err = catalog.WithHosts(env.Registry, settings); err != nil {
		return err
	}
	var results []doctor.FaultSupport
	var images string // it is no fault, and does not change the exit status
	signal, err := env.withSignals(c.Context, func(ctx context.Context) error {
		if len(q.Hosts) > 0 { // one line says more than a table that repeats it
			if err := env.Registry.Labs[0].Check(ctx); err != nil {
				return err
			}
		}
		results = doctor.Run(ctx, env.Executable, env.Registry, settings)
		if len(q.Hosts) == 0 && c.String(flagOutput) != formatJSON {
			images = "\n" + oneLine(doctor.Images(ctx, env.Executable)) + "\n"
		}
		return nil
	})
	if signal != nil {
		return interrupted(signal)
	}
	if err != nil {
		return err
	}
	for _, broken := range env.brokenFaults() {
		results = append(results, doctor.FaultSupport{Fault: broken.Plugin.Name, Detail: broken.Error(), Remedy: "run chaosctl plugin test on it"})
	}
	if err := env.printSupport(results, c.String(flagOutput)); err != nil {
		return outputError(err)
	}
	fmt.Fprint(env.Stdout, images)
	supported := 0
	for _, r := range results {
		if r.Supported {
			supported++
		}
	}
	switch supported {
	case len(results):
		return nil
	case 0:
		return &failure{status: ExitRefused}
	}
	return &failure{status: ExitInconclusive}
}

func (env Env) printSupport(results []doctor.FaultSupport, format string) error {
	if format == formatJSON {
		return printJSON(env.Stdout, results)
	}
	var rows [][]string
	for _, r := range results {
		supported := "no"
		if r.Supported {
			supported = "yes"
		}
		rows = append(rows, []string{r.Fault, supported, orDash(r.Detail), orDash(r.Remedy)})
	}
	return reports.PrintTable(env.Stdout, []string{"FAULT", "SUPPORTED", "DETAILS", "REMEDY"}, rows)
}
