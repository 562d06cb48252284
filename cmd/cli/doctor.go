package cli

import (
	"cmp"
	"context"
	"fmt"

	"github.com/urfave/cli/v2"

	"chaosctl/internal/stdlib/each"
	"chaosctl/runner"
	"chaosctl/runner/campaign"
	"chaosctl/runner/catalog"
	"chaosctl/runner/tools/doctor"
)

func doctorCommand(env Env) *cli.Command {
	return &cli.Command{
		Name:  "doctor",
		Usage: "find out which faults this host can inject",
		Description: `Each fault is injected into idle processes in the lab that a campaign would get, or on the given
hosts. After an interrupt, the results so far are printed.

EXAMPLES
   chaosctl doctor
   chaosctl doctor --hosts a,b,c
   chaosctl doctor --output json

EXIT STATUS
   0 all faults are supported   3 some are not   4 none is   130, 143 interrupted`,
		Flags: append(hostFlags("try the faults on `HOSTS` over SSH, such as a,b,admin@c:2222"),
			&cli.DurationFlag{Name: flagTimeout, Value: doctor.DefaultTimeout, Usage: "give up on a fault after `DURATION`"},
			outputFlag(formatText, formatJSON)),
		Action: env.doctor,
	}
}

func (env Env) doctor(c *cli.Context) error {
	if c.Duration(flagTimeout) <= 0 {
		return usageError("--%s: %v must be above 0", flagTimeout, c.Duration(flagTimeout))
	}
	q := withHosts(c, campaign.Request{})
	agents, err := q.AgentOptions()
	if err != nil {
		return err
	}
	settings := runner.Campaign{Hosts: q.Hosts, Agents: agents}
	if env.Registry, err = catalog.Extend(env.Registry, settings); err != nil {
		return err
	}
	settings.Plugins = env.plugins.Usable // for the child processes; this registry has them already
	var found diagnosis
	signal, err := env.withSignals(c.Context, func(ctx context.Context) (err error) {
		found, err = env.diagnose(ctx, c, settings)
		return err
	})
	if len(found.faults) > 0 {
		if err := found.print(env.Stdout, c.String(flagOutput)); err != nil {
			return outputError(err)
		}
	}
	if signal != nil {
		return interrupted(signal)
	}
	return cmp.Or(err, supportStatus(found.faults))
}

// diagnose shows its progress. If ctx ends, it returns what it has found so far.
func (env Env) diagnose(ctx context.Context, c *cli.Context, settings runner.Campaign) (found diagnosis, err error) {
	for _, warning := range catalog.ChooseLab(ctx, env.Registry, &settings) {
		found.notes = append(found.notes, "Warning: "+warning.Error())
	}
	place, err := env.Registry.Lab(settings.Lab)
	if err != nil {
		return found, err
	}
	isRemote := len(settings.Hosts) > 0
	if isRemote { // one line says more than a table that repeats it
		if err := place.Check(ctx); err != nil {
			return found, err
		}
	}
	found.faults = doctor.Run(ctx, env.Registry, settings, doctor.Options{
		Executable: env.Executable,
		Timeout:    c.Duration(flagTimeout),
		Begin: func(number int, fault string) {
			fmt.Fprintf(env.Stderr, "[%d/%d] trying %s\n", number, len(env.Registry.Faults), fault)
		},
	})
	for _, broken := range env.brokenFaults() {
		found.faults = append(found.faults, doctor.FaultSupport{Fault: broken.Plugin.Name, Detail: broken.Error(), Remedy: "run chaosctl plugin test on it"})
	}
	if isRemote || c.String(flagOutput) == formatJSON {
		return found, nil
	}
	images := doctor.Images(ctx, place)
	if ctx.Err() == nil {
		found.notes = append(found.notes, images)
	}
	return found, nil
}

func supportStatus(results []doctor.FaultSupport) error {
	supported := each.Count(results, func(r doctor.FaultSupport) bool { return r.Supported })
	switch supported {
	case len(results):
		return nil
	case 0:
		return &failure{status: exitRefused}
	}
	return &failure{status: exitInconclusive}
}
