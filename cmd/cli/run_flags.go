package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"chaosctl/cluster/labs/sandboxlab"
	"chaosctl/runner"
	"chaosctl/runner/catalog"
	"chaosctl/runner/search"
)

// Names of flags that several commands have.
const (
	flagFault         = "fault"
	flagSchedule      = "schedule"
	flagNodes         = "nodes"
	flagQuorum        = "quorum"
	flagFor           = "for"
	flagCycles        = "cycles"
	flagWrites        = "writes"
	flagWorkload      = "workload"
	flagRate          = "rate"
	flagProbeRate     = "probe-rate"
	flagSeed          = "seed"
	flagConcurrency   = "concurrency"
	flagParallel      = "parallel"
	flagBin           = "bin"
	flagBinNext       = "bin-next"
	flagOut           = "out"
	flagID            = "id"
	flagThreshold     = "threshold"
	flagQuorumTimeout = "quorum-timeout"
	flagSettleTimeout = "settle-timeout"
	flagMaxRecovery   = "max-recovery"
	flagGuarantees    = "guarantees"
	flagSystem        = "system"
	flagLab           = "lab"
	flagAllow         = "allow"
	flagReuse         = "reuse"
	flagFailFast      = "fail-fast"
	flagKnown         = "known"
	flagWithout       = "without"
	flagStopWhen      = "stop-when"
	flagGate          = "gate"
	flagSeedLoss      = "seed-loss"
	flagKeepData      = "keep-data"
	flagResume        = "resume"
	flagQuiet         = "quiet"
	flagVerbose       = "verbose"
	flagOutput        = "output"
)

// Values of --output.
const (
	formatText  = "text"
	formatJSON  = "json"
	formatJSONL = "jsonl"
)

func (env Env) runFlags() []cli.Flag {
	texts := defaultTexts{
		writes:        ofSystem(runner.DefaultWrites) + "; more for upgrade and the search",
		parallel:      ofSystem("one per processor for the search, and more while processors are idle; 1 with a fault, on other hosts, or for a described service in the plain lab; with workers, all that they offer"),
		settleTimeout: ofSystem(runner.DefaultSettleTimeout) + "; at least the limit for recovery",
	}
	return slices.Concat([]cli.Flag{
		&cli.StringSliceFlag{Name: flagFault, Usage: "inject `FAULT`, such as 'partition(for=2s)'; repeat the flag for more faults; all means every fault, none is the control; without a fault, those of the system run, else the search writes schedules"},
		&cli.StringSliceFlag{Name: flagSchedule, Usage: "inject several faults per cycle, such as 'partition(for=2s) then kill'; see docs/reference/schedules.md for `SCHEDULE`"},
		&cli.StringSliceFlag{Name: flagWithout, Usage: "leave the kind `FAULT` out of the search, the default faults and the regression tests; repeat the flag for more kinds"},
		&cli.StringFlag{Name: flagSystem, Value: env.Registry.Systems[0].Name, Usage: "test `SYSTEM`: a name from chaosctl systems, or a file that describes your own service"},
		faultFileFlag(), setFlag(),
		&cli.StringFlag{Name: flagBinNext, Usage: "let the fault upgrade replace the server by `PROGRAM`, node by node"},
		labFlag(env), allowFlag(),
		nodesFlag(),
		&cli.IntFlag{Name: flagQuorum, DefaultText: ofSystem("a majority"), Usage: "expect each acknowledged write on `W` nodes; this configures built-in systems, but no described service"},
		&cli.IntFlag{Name: flagCycles, Value: runner.DefaultCycles, DefaultText: ofSystem(runner.DefaultCycles) + "; no limit with a time limit or the search", Usage: "run `N` cycles per fault, or in all if there is a time limit"},
		&cli.DurationFlag{Name: flagFor, Aliases: []string{"max-duration"}, DefaultText: "10m for the search without a number of cycles, else no limit", Usage: "run cycles for `DURATION`, and start none after that; a search ends within 30s more"},
		&cli.IntFlag{Name: flagReuse, Value: 1, DefaultText: ofSystem(1) + fmt.Sprintf("; %d for the search", search.MaxCycles), Usage: "run up to `N` cycles on one cluster, each with keys of its own; a cycle that does not pass ends its cluster"},
		&cli.StringFlag{Name: flagWorkload, Value: catalog.DefaultWorkload, DefaultText: ofSystem(catalog.DefaultWorkload) + "; the search varies it", Usage: "run `WORKLOAD`: " + strings.Join(env.Registry.WorkloadNames(), ", ")},
		&cli.Float64Flag{
			Name: flagRate, Usage: "start `OPS` operations per second, even if earlier ones have no response yet",
			DefaultText: ofSystem("each client waits for its response"),
		},
		&cli.Float64Flag{Name: flagProbeRate, Value: runner.DefaultProbeRate, Usage: "send `N` further writes per second and node, until the service has recovered"},
		&cli.IntFlag{Name: flagConcurrency, Value: runner.DefaultConcurrency, DefaultText: ofSystem(runner.DefaultConcurrency) + "; the search may use more", Usage: "use `N` concurrent clients"},
		&cli.StringFlag{
			Name: flagGuarantees, DefaultText: "those of the system",
			Usage: "check these `GUARANTEES`, such as durable,converges; none disables all; a key of a description, such as synced=false, changes only that one. Other violations are reported but do not fail a cycle",
		},
		isolationFlag(),
		&cli.Float64Flag{Name: flagThreshold, Value: runner.DefaultThreshold, Usage: "require a convergence bound of at least `FRACTION`"},
		&cli.DurationFlag{Name: flagMaxRecovery, Value: runner.DefaultMaxRecovery, DefaultText: ofSystem(runner.DefaultMaxRecovery), Usage: "require that the cluster recovers from a fault within `DURATION`; 0 sets no limit"},
		&cli.DurationFlag{Name: flagQuorumTimeout, Value: runner.DefaultQuorumTimeout, Usage: "let a write wait `DURATION` for its quorum"},
		&cli.BoolFlag{Name: flagFailFast, DisableDefaultText: true, Usage: "stop the campaign at the first failed cycle"},
		&cli.StringSliceFlag{Name: flagKnown, Usage: "let the failures in `FILE` neither fail nor stop the campaign; see docs/guides/failures.md"},
		&cli.StringFlag{Name: flagStopWhen, Usage: "stop the campaign when a sequential `TEST` such as 'loss<0.005@0.95' has decided"},
		&cli.StringSliceFlag{Name: flagGate, Usage: "fail unless a time meets `GATE`, such as 'outage_max<5s' or 'write_p99<500ms'; outage_p50 to outage_max limit how long clients got no acknowledgement; repeat the flag for more gates; see docs/guides/ci.md"},
		&cli.BoolFlag{Name: flagKeepData, DisableDefaultText: true, Usage: "keep the nodes' data of each failure although the service has secrets"},
		&cli.BoolFlag{Name: flagSeedLoss, DisableDefaultText: true, Usage: "remove acknowledged writes first; the campaign is inconclusive unless this loss is reported"},
		uiFlag(),
		&cli.StringFlag{Name: flagResume, Usage: "continue the campaign in `FOLDER` with its own settings"},
	}, attachFlags(), workerFlags(), hostFlags(hostsOfNodes), campaignFlags(runner.DefaultSettleTimeout, texts), automationFlags(), presentationFlags(printsTables, formatText, formatJSON, formatJSONL, formatJUnit))
}

func labFlag(env Env) cli.Flag {
	byDefault := env.Registry.Labs[0].Name
	if byDefault == sandboxlab.Name {
		byDefault += ", or plain where the host forbids namespaces"
	}
	return &cli.StringFlag{Name: flagLab, DefaultText: byDefault, Usage: "run the nodes in `LAB`, or refuse to run"}
}

func allowFlag() cli.Flag {
	return &cli.StringSliceFlag{
		Name:  flagAllow,
		Usage: "let a described service or a command really use `TARGET`: a server as HOST:PORT or as the path of its socket, or a file or folder",
	}
}

func allowed(c *cli.Context) []string { return expandAll(c.StringSlice(flagAllow)) }
