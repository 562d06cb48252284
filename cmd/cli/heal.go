package cli

import (
	"context"
	"errors"
	"fmt"

	"github.com/urfave/cli/v2"

	"chaosctl/cluster/hosts/attach"
	"chaosctl/cluster/labs/attachlab"
	"chaosctl/cluster/labs/hostlab"
	"chaosctl/internal/cli/termtext"
	"chaosctl/runner/campaign"
	"chaosctl/runner/catalog"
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
   chaosctl heal --system pods.yaml

EXIT STATUS
   0 all hosts are clean   2 usage error   5 a fault may still be active   130, 143 interrupted`,
		Flags: append(hostFlags("heal `HOSTS` over SSH, such as a,b,admin@c:2222; by default this host"), outputFlag(formatText, formatJSON),
			&cli.StringFlag{Name: flagSystem, Usage: "heal the hosts or Kubernetes machines of the description with attach in `FILE`"}),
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
	var service *attach.Service
	if c.IsSet(flagSystem) {
		if c.IsSet(flagHosts) {
			return usageError("give --%s or --%s, not both", flagSystem, flagHosts)
		}
		if service, err = catalog.AttachedIn(c.String(flagSystem)); err != nil {
			return usageError("--%s: %w", flagSystem, err)
		}
	}
	var results []hostlab.Healing
	if signal, err := env.withSignals(c.Context, func(ctx context.Context) error {
		if service == nil {
			results = hostlab.Heal(ctx, destinations, options)
			return nil
		}
		hosts, start, err := attachlab.Hosts(ctx, service, options)
		results = hostlab.HealWith(ctx, hosts, start)
		return err
	}); signal != nil {
		return interrupted(signal)
	} else if err != nil {
		return &failure{exitUnhealed, codeUnhealed, err}
	}
	errs := []error{outputError(env.printHealing(results, c.String(flagOutput)))}
	for _, r := range results {
		if !r.Clean {
			errs = append(errs, &failure{exitUnhealed, codeUnhealed, errors.New(r.Error)})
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
