package chaosctl

import (
	"context"
	"errors"
	"fmt"

	"github.com/urfave/cli/v2"

	"chaosctl/internal/cli/termtext"
	"chaosctl/internal/cluster/hostlab"
	"chaosctl/internal/runner/campaign"
)

func healCommand(env Env) *cli.Command {
	return &cli.Command{
		Name:  "heal",
		Usage: "end every fault of chaosctl on some hosts",
		Description: `Hosts heal themselves when chaosctl ends. This command does it by hand, for example after a host has restarted. It also
ends campaigns that still run there.

EXAMPLES
   chaosctl heal --hosts a,b,c
   chaosctl heal --hosts a --output json

EXIT STATUS
   0 all hosts are clean   2 usage error   5 a fault may still be active   130, 143 interrupted`,
		Flags:  append(hostFlags("heal `HOSTS` over SSH, such as a,b,admin@c:2222; by default this host"), outputFlag(formatText, formatJSON)),
		Action: env.heal,
	}
}

func (env Env) heal(c *cli.Context) error {
	q := withHosts(c, campaign.Request{})
	options, err := q.AgentOptions()
	if err != nil {
		return err
	}
	destinations, err := hostlab.Destinations(q.Hosts)
	if err != nil && c.IsSet(flagHosts) {
		return usageError("--%s: %w", flagHosts, err)
	}
	var results []hostlab.Healing
	if signal, _ := env.withSignals(c.Context, func(ctx context.Context) error {
		results = hostlab.Heal(ctx, destinations, options)
		return nil
	}); signal != nil {
		return interrupted(signal)
	}
	errs := []error{outputError(env.printHealing(results, c.String(flagOutput)))}
	for _, r := range results {
		if !r.Clean {
			errs = append(errs, &failure{ExitUnhealed, codeUnhealed, errors.New(r.Error)})
		}
	}
	return errors.Join(errs...)
}

func (env Env) printHealing(results []hostlab.Healing, format string) (err error) {
	if format == formatJSON {
		return printJSON(env.Stdout, results)
	}
	for _, r := range results {
		lines := r.Healed
		if r.Clean {
			lines = append(lines, "clean")
		}
		for _, line := range lines {
			if _, err := fmt.Fprintf(env.Stdout, "%s: %s\n", r.Host, termtext.Escape(oneLine(line))); err != nil {
				return err
			}
		}
	}
	return nil
}
