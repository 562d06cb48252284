package cli

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"sync"

	"github.com/urfave/cli/v2"

	"chaosctl/cluster"
	"chaosctl/internal/input/userpath"
	"chaosctl/metrics"
	"chaosctl/runner"
	"chaosctl/runner/campaign"
	"chaosctl/runner/fleet"
)

const (
	flagWorkers       = "workers"
	flagWorkerTimeout = "worker-timeout"
	flagEngine        = "engine"
	flagEngineCA      = "engine-ca"
	flagEngineCert    = "engine-cert"
	flagEngineKey     = "engine-key"
	flagEngineCreds   = "engine-creds"
	flagWorkerName    = "name"
	flagWorkerDir     = "dir"
)

const engineEnvironment = `   CHAOSCTL_ENGINE_PASSWORD   the password of the user in --engine
   CHAOSCTL_ENGINE_TOKEN      a token for --engine`

const workerHelp = `A worker takes cycles of every campaign on the engine, and runs them in sandboxes on this host. It runs the programs that
the campaigns send, with its own rights: everybody who can publish to the engine can run anything here. See docs/guides/several-machines.md.

The first signal heals all faults and hands its cycles back to other workers.

EXAMPLES
   chaosctl worker --engine tls://ci@nats.example.com:4222 --engine-ca ca.pem --parallel 2
   chaosctl worker --engine tls://nats.example.com:4222 --engine-creds worker.creds --dir /srv/chaos

EXIT STATUS
   2 usage error   4 the engine or the folder cannot be used   130, 143 ended by a signal

ENVIRONMENT
` + engineEnvironment

const engineHelp = `Usage: chaosctl engine FILE

The command runs the NATS server that is built into chaosctl. FILE is a configuration of nats-server. JetStream is on, and syncs
each write. The server needs credentials, and TLS unless it listens on loopback, as it does by default. See docs/guides/several-machines.md.

EXAMPLES
   chaosctl engine engine.conf

EXIT STATUS
   2 usage error   4 the server cannot start   130, 143 ended by a signal`

func engineFlags(usage string) []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: flagEngine, Usage: usage},
		&cli.StringFlag{Name: flagEngineCA, Usage: "trust the certificate authorities in `FILE` for --engine, instead of those of this host"},
		&cli.StringFlag{Name: flagEngineCert, Usage: "show the certificate in `FILE` to --engine"},
		&cli.StringFlag{Name: flagEngineKey, Usage: "read the key of --engine-cert from `FILE`"},
		&cli.StringFlag{Name: flagEngineCreds, Usage: "log in to --engine with `FILE`: credentials of NATS, or the seed of an NKey"},
	}
}

// workerFlags are the flags of campaigns that can run on workers.
func workerFlags() []cli.Flag {
	return slices.Concat(
		[]cli.Flag{&cli.IntFlag{Name: flagWorkers, DefaultText: "none", Usage: "start `N` workers on this host, and an embedded engine unless --engine is given"}},
		engineFlags("send the cycles to the workers of the NATS servers at `URL`; see docs/guides/several-machines.md"),
		[]cli.Flag{&cli.DurationFlag{Name: flagWorkerTimeout, Value: fleet.DefaultTimeout, Usage: "end the campaign after `DURATION` without a worker or an engine"}})
}

func isWorkerFlag(name string) bool {
	return slices.ContainsFunc(workerFlags(), func(f cli.Flag) bool { return f.Names()[0] == name })
}

// withWorkers adds the flags about workers to a request.
func withWorkers(c *cli.Context, q campaign.Request) campaign.Request {
	a := engineAccess(c)
	q.Workers, q.WorkerTimeout = c.Int(flagWorkers), given(c, flagWorkerTimeout, c.Duration)
	q.Engine, q.EngineCA, q.EngineCert, q.EngineKey, q.EngineCreds = a.URL, a.CA, a.Cert, a.Key, a.Creds
	return q
}

func engineAccess(c *cli.Context) fleet.Access {
	return fleet.Access{
		URL: c.String(flagEngine), CA: c.String(flagEngineCA), Cert: c.String(flagEngineCert), Key: c.String(flagEngineKey), Creds: c.String(flagEngineCreds),
	}
}

// connect returns a connection to the engine that the flags name.
func (env Env) connect(c *cli.Context) (conn *fleet.Conn, err error) {
	endpoint, err := engineAccess(c).Resolve(env.Getenv)
	if err != nil {
		return nil, err
	}
	signal, err := env.withSignals(c.Context, func(ctx context.Context) (err error) {
		conn, err = fleet.Connect(ctx, endpoint)
		return err
	})
	if signal != nil {
		if conn != nil {
			conn.Close()
		}
		return nil, interrupted(signal)
	}
	return conn, err
}

func workerCommand(env Env) *cli.Command {
	return &cli.Command{
		Name:        "worker",
		Usage:       "run the cycles of campaigns from other hosts",
		Description: workerHelp,
		Flags: append(engineFlags("take cycles from the NATS servers at `URL`"),
			&cli.IntFlag{Name: flagParallel, Value: runner.DefaultParallel, Usage: "run `N` cycles at a time, each in its own sandbox"},
			&cli.StringFlag{Name: flagWorkerName, DefaultText: "the host name", Usage: "use `NAME` as the host in records"},
			&cli.StringFlag{Name: flagWorkerDir, DefaultText: "TMPDIR, else /var/tmp", Usage: "keep programs and the data of nodes in a folder within `FOLDER`"},
			outputFlag(formatText, formatJSON, formatJSONL),
			&cli.BoolFlag{Name: flagQuiet, Aliases: []string{"q"}, DisableDefaultText: true, Usage: "print no line for a finished cycle"}),
		Action: env.worker,
	}
}

func (env Env) worker(c *cli.Context) error {
	dir, err := userpath.Expand(cmp.Or(c.String(flagWorkerDir), env.Getenv("TMPDIR"), "/var/tmp"))
	o := fleet.WorkerOptions{Name: c.String(flagWorkerName), Slots: c.Int(flagParallel), Dir: dir}
	switch {
	case err != nil:
		return usageError("TMPDIR: %w", err)
	case c.String(flagEngine) == "":
		return usageError("--%s is missing: give the URL of a NATS server, such as tls://NAME@HOST:4222", flagEngine)
	case o.Slots < 1 || o.Slots > fleet.MaxWorkers:
		return usageError("--%s: %d must be from 1 to %d", flagParallel, o.Slots, fleet.MaxWorkers)
	case c.IsSet(flagWorkerName) && !regexp.MustCompile(`^[\pL\pN][\pL\pN._:/@-]{0,127}$`).MatchString(o.Name):
		return usageError("--%s: %q must have up to 128 letters, digits and characters of ._:/@-", flagWorkerName, o.Name)
	}
	conn, err := env.connect(c)
	if err != nil {
		return err
	}
	defer conn.Close()
	log := &progress{now: env.Now, out: env.Stderr}
	ctx, interruption := env.handleSignals(c.Context, log)
	var printing sync.Mutex
	o.Stop, o.Log = interruption.stop, log.println
	o.Finished = func(r metrics.Record) {
		if !c.Bool(flagQuiet) {
			log.println(oneLine(formatCycle(r, "")))
		}
		if c.String(flagOutput) != formatText {
			printing.Lock()
			defer printing.Unlock()
			_ = newJSONEncoder(env.Stdout).Encode(r) // the coordinator stores the record
		}
	}
	err = fleet.Work(ctx, conn, o)
	if signal := interruption.close(); signal != nil && err == nil {
		return &failure{status: signalStatus(signal)}
	}
	return err
}

func engineCommand(env Env) *cli.Command {
	return &cli.Command{
		Name:        "engine",
		Usage:       "run a NATS server for campaigns and workers on several hosts",
		ArgsUsage:   "FILE",
		Description: engineHelp,
		Before:      argumentCount(1, 1, "one configuration file"),
		Action: func(c *cli.Context) error {
			i := slices.IndexFunc(env.Registry.Programs, func(p cluster.Program) bool { return p.Name == fleet.ServerProgram })
			if i < 0 {
				return &failure{exitRefused, codeEngine, fmt.Errorf("%s has no embedded engine: use chaosctl engine", env.program())}
			}
			signal, err := env.withSignals(c.Context, func(ctx context.Context) error {
				return env.Registry.Programs[i].Main(ctx, c.Args().Slice(), env.Stdin, env.Stderr)
			})
			if err != nil || signal == nil {
				return &failure{exitRefused, codeEngine, err}
			}
			return &failure{status: signalStatus(signal)}
		},
	}
}
