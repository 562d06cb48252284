package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/urfave/cli/v2"

	"chaosctl/cluster/hosts/attach"
	"chaosctl/runner"
	"chaosctl/runner/campaign"
	"chaosctl/runner/event"
)

const runHelp = `Each cycle sends requests to a cluster, injects faults while requests are in flight, heals them, and checks what the
clients saw. Without --fault or --schedule, the search chooses the faults. Without --system, the service is the memory server ai-memory.

EXAMPLES
   chaosctl run --system app.yaml
   chaosctl run --system app.yaml -- pytest tests/api
   chaosctl run --system app.yaml --ui --for 1h
   chaosctl run --system app.yaml --fault all --cycles 20 --parallel 4
   chaosctl run --system app.yaml --fault 'partition(nodes=1,direction=in,for=2s)' --seed 5f3a
   chaosctl run --system app.yaml --schedule 'partition(for=2s) then kill' --cycles 5
   chaosctl run --system app.yaml --fault kill --gate 'failover_p95<2s' --output junit
   chaosctl run --system etcd --fault pause --cycles 2000 --stop-when 'loss<0.005@0.95'
   chaosctl run --system etcd --bin ./etcd-patched --guarantees durable --workers 4
   chaosctl run --fault kill_primary_mid_write --cycles 50   # on ai-memory
   chaosctl run --resume runs/nightly

EXIT STATUS
   0 pass   1 fail   2 usage error   3 inconclusive   4 refused, nothing was started
   5 a fault may still be active   130, 143 interrupted

ENVIRONMENT
   NO_COLOR                   print no colors if set
   GITHUB_STEP_SUMMARY        append a summary in Markdown to this file; GitHub Actions sets it
` + engineEnvironment

func runCommand(env Env) *cli.Command {
	return &cli.Command{
		Name:        "run",
		Usage:       "run a campaign: inject faults into a service and check its guarantees",
		Description: runHelp,
		Flags:       env.runFlags(),
		Before:      env.onlyCommand,
		Action: func(c *cli.Context) error {
			if c.IsSet(flagResume) {
				return env.resume(c)
			}
			q, err := withTestCommand(c, request(c))
			if err != nil {
				return err
			}
			plan, err := env.newPlan(c, q)
			if err != nil {
				return err
			}
			return env.runPlan(c, plan)
		},
	}
}

// resume runs the cycles of a stored campaign that have no record yet or were interrupted.
func (env Env) resume(c *cli.Context) error {
	if c.Args().Present() {
		return usageError("a command cannot be used with --%s: a campaign continues with its own", flagResume)
	}
	for _, name := range c.LocalFlagNames() {
		if !isWorkerFlag(name) && !slices.Contains([]string{flagResume, flagOutput, flagQuiet, "q", flagVerbose, flagKeep, flagMetricsTextfile, flagUI, flagYes, flagDryRun, flagPlugins, flagSet}, name) {
			return usageError("--%s cannot be used with --%s: a campaign continues with its own settings", name, flagResume)
		}
	}
	plan, err := env.openPlan(c, c.String(flagResume))
	if err == nil && len(plan.ChangesIn(systemSettings(c))) > 0 {
		return usageError("with --%s, --%s only supplies secrets: a campaign continues with its own settings", flagResume, flagSet)
	}
	if err == nil {
		err = plan.UseWorkers(withWorkers(c, campaign.Request{Explicit: c.LocalFlagNames()}))
	}
	if err != nil {
		return err
	}
	return env.runPlan(c, plan)
}

// openPlan returns the plan of a stored campaign.
func (env Env) openPlan(c *cli.Context, dir string) (*campaign.Plan, error) {
	plan, err := campaign.Open(env.Registry, dir, replacements(c))
	if err == nil {
		env.warn(plan.Warnings)
	}
	return plan, err
}

// checkRemote runs the checks of a plan with workers or hosts so that a signal ends them. They may wait for the network.
func (env Env) checkRemote(ctx context.Context, plan *campaign.Plan) error {
	if !plan.HasWorkers() && len(plan.Hosts) == 0 {
		return nil
	}
	return env.interruptible(ctx, plan.Preflight)
}

// runPlan runs a plan, and shows its progress and its result.
func (env Env) runPlan(c *cli.Context, plan *campaign.Plan) (err error) {
	if err := env.checkRemote(c.Context, plan); err != nil {
		return err
	}
	if ok, err := env.admitPlan(c, plan); !ok {
		return err
	}
	env.Registry.Checkers = plan.Registry.Checkers // with its plug-ins
	page, err := env.startLivePage(c, plan.Dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, page.close()) }()
	progress := env.newProgress(plan.Campaign, c.Bool(flagQuiet), c.Bool(flagVerbose))
	ctx, interruption := env.handleSignals(c.Context, progress)
	records := newJSONEncoder(env.Stdout)
	var published error
	keysLeft := "" // after the last cycle, which also removes those of earlier ones
	result, err := plan.Run(ctx, campaign.Options{
		Stop: interruption.stop, Heal: page.healSignal(), Begin: progress.start, Resumed: progress.countResumed,
		Handle: func(e event.Event) error {
			progress.handle(e)
			page.handle(e)
			if e.Type == event.KeysRemoved {
				keysLeft = e.Error
			} else if e.Type == event.ShardDied && plan.Survey.Prefix != "" {
				keysLeft = attach.KeysLeft(plan.Survey.Prefix, errors.New("the process that removes them has died")).Error()
			}
			if (e.Type == event.CycleFinished || e.Type == event.CycleRevised) && c.String(flagOutput) == formatJSONL {
				return records.Encode(e.Record)
			}
			return nil
		},
		Finish: func(result runner.Result) error { // before the result is printed, because a closed stdout ends the process
			published = env.publish(c, result.Summary, plan.Dir)
			return nil
		},
	})
	signal := interruption.close()
	progress.close()
	if keysLeft != "" {
		env.warn([]error{errors.New(keysLeft)})
	}
	if errors.Is(err, errSecondSignal) && plan.Survey.Prefix != "" {
		return &failure{signalStatus(signal), codeInterrupted, fmt.Errorf(
			"stopped at once: the agent on each host heals the faults, but keys that begin with %s may be left; %s removes them",
			plan.Survey.Prefix, env.resumeCommand(plan.Dir))}
	}
	if errors.Is(err, errSecondSignal) {
		return stoppedAtOnce(signal, "continue with: "+env.resumeCommand(plan.Dir))
	}
	if err != nil {
		return err
	}
	if err := env.printResult(c, result, plan.Dir); err != nil {
		return errors.Join(outputError(err), published)
	}
	return errors.Join(outcome(result, signal), published)
}
