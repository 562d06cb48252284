package cli

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"chaosctl/internal/cli/termtext"
	"chaosctl/runner"
	"chaosctl/runner/campaign"
)

// ofSystem is the help for a default that a system can replace.
func ofSystem(otherwise any) string { return fmt.Sprint("that of the system, else ", otherwise) }

// defaultTexts holds the help for defaults that depend on other settings. An empty one shows the value of the flag.
type defaultTexts struct{ writes, parallel, settleTimeout string }

// campaignFlags are the flags that all commands with campaigns share.
func campaignFlags(settleTimeout time.Duration, texts defaultTexts) []cli.Flag {
	return []cli.Flag{
		binFlag(),
		&cli.IntFlag{Name: flagWrites, Value: runner.DefaultWrites, DefaultText: texts.writes, Usage: "send `N` writes per cycle; reads count too if the workload has them"},
		&cli.IntFlag{Name: flagParallel, Value: runtime.NumCPU(), DefaultText: texts.parallel, Usage: "run `N` cycles at a time, each on its own cluster"},
		&cli.DurationFlag{Name: flagSettleTimeout, Value: settleTimeout, DefaultText: texts.settleTimeout, Usage: "let the nodes take `DURATION` to agree"},
		&cli.StringFlag{Name: flagSeed, DefaultText: "random", Usage: "derive every random choice from `HEX`"},
		&cli.StringFlag{Name: flagOut, Value: campaign.DefaultOut, Usage: "store campaigns in `FOLDER`, which only one chaosctl can use at a time"},
		&cli.StringFlag{Name: flagID, DefaultText: "time and seed", Usage: "use `NAME` for the campaign and its folder"},
		pluginsFlag(),
	}
}

// What --verbose adds to the output of a command.
const (
	printsStages = "print every stage of every cycle"
	printsTables = printsStages + ", and the tables of the result"
)

func presentationFlags(verbose string, formats ...string) []cli.Flag {
	return []cli.Flag{
		outputFlag(formats...),
		&cli.BoolFlag{Name: flagQuiet, Aliases: []string{"q"}, DisableDefaultText: true, Usage: "print nothing on a pass, and a short report otherwise"},
		&cli.BoolFlag{Name: flagVerbose, DisableDefaultText: true, Usage: verbose},
	}
}

func outputFlag(formats ...string) cli.Flag {
	list := strings.Join(formats, ", ")
	return &cli.StringFlag{
		Name: flagOutput, Value: formatText, Usage: "print the result as `FORMAT`: " + list,
		Action: func(_ *cli.Context, format string) error {
			if !slices.Contains(formats, format) {
				return usageError("--%s: %q must be one of %s", flagOutput, format, list)
			}
			return nil
		},
	}
}

// request returns the campaign that the flags describe. It leaves out those that are not set, because their defaults may depend on
// the system.
func request(c *cli.Context) campaign.Request {
	q := campaign.Request{
		System: given(c, flagSystem, c.String), Program: c.String(flagBin), NextProgram: c.String(flagBinNext),
		Set: systemSettings(c), FaultFiles: c.StringSlice(flagFaultFile), Lab: c.String(flagLab), Allow: allowed(c),
		Faults: append(c.StringSlice(flagFault), c.StringSlice(flagSchedule)...), Workload: given(c, flagWorkload, c.String),
		Cycles: given(c, flagCycles, c.Int), For: c.Duration(flagFor), Parallel: given(c, flagParallel, c.Int), Seed: c.String(flagSeed),
		Reuse: given(c, flagReuse, c.Int),
		Nodes: given(c, flagNodes, c.Int), Quorum: c.Int(flagQuorum), Writes: given(c, flagWrites, c.Int),
		Concurrency: given(c, flagConcurrency, c.Int), Rate: c.Float64(flagRate), Threshold: given(c, flagThreshold, c.Float64),
		QuorumTimeout: given(c, flagQuorumTimeout, c.Duration), SettleTimeout: given(c, flagSettleTimeout, c.Duration),
		MaxRecovery: given(c, flagMaxRecovery, c.Duration),
		FailFast:    c.Bool(flagFailFast), StopWhen: c.String(flagStopWhen), Gates: c.StringSlice(flagGate), SeedLoss: c.Bool(flagSeedLoss),
		KeepData: c.Bool(flagKeepData),
		Plugins:  pluginDirs(c), Out: c.String(flagOut), ID: c.String(flagID), Explicit: c.LocalFlagNames(),
		Known:     c.StringSlice(flagKnown),
		Without:   c.StringSlice(flagWithout),
		Isolation: c.String(flagIsolation),
		ProbeRate: given(c, flagProbeRate, c.Float64),
	}
	if c.IsSet(flagGuarantees) {
		q.Guarantees = strings.Split(c.String(flagGuarantees), ",")
	}
	return withWorkers(c, withHosts(c, q))
}

func given[T any](c *cli.Context, flag string, value func(string) T) (zero T) {
	if c.IsSet(flag) {
		return value(flag)
	}
	return zero
}

// newPlan plans a campaign, and with --verbose lists the schedules that it leaves out.
func (env Env) newPlan(c *cli.Context, q campaign.Request) (*campaign.Plan, error) {
	p, err := campaign.New(c.Context, env.Registry, q)
	if err == nil {
		env.warn(p.Warnings)
	}
	if err == nil && p.LeftOut != nil && c.Bool(flagVerbose) {
		what := "schedules of the general mix"
		if p.Search != nil || slices.Contains(q.Faults, campaign.AllFaults) {
			what = "faults"
		}
		reasons := "\n  " + strings.ReplaceAll(termtext.Escape(p.LeftOut.Error()), "\n", "\n  ")
		fmt.Fprintf(env.Stderr, "Some %s are left out, and the campaign runs without them:%s\n", what, reasons)
	}
	return p, err
}
