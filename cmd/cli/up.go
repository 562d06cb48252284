package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"text/tabwriter"
	"time"

	"github.com/urfave/cli/v2"

	"chaosctl/internal/cli/termtext"
	"chaosctl/internal/files/private"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/runner"
	"chaosctl/runner/campaign"
	"chaosctl/runner/catalog"
	"chaosctl/runner/event"
	"chaosctl/runner/tools/up"
	"chaosctl/runner/tools/up/api"
	"chaosctl/runner/tools/up/live"
)

const flagServe = "serve"

const upHelp = `Usage: chaosctl up [--system SYSTEM] [FLAGS] [-- COMMAND...]

SYSTEM needs no workload. COMMAND, or else a shell, gets the addresses of the nodes in CHAOS_ADDRESS and CHAOS_ROLE_ADDRESS.
It starts faults with the pytest fixture chaos, with chaosctl inject, or over HTTP at CHAOS_URL. The cluster ends with it.
The ports of the roles on localhost, and the usual Unix sockets of databases, lead to the cluster. Connections to any other server are
refused, unless --allow names it. See docs/guides/own-tests.md.

EXAMPLES
   chaosctl up --system app.yaml -- pytest
   chaosctl up --system compose.yaml -- npm test
   chaosctl up --system redis

EXIT STATUS
   that of COMMAND, else 2 usage error   3 the nodes did not start, or were never reached
   4 refused, nothing was started`

func upCommand(env Env) *cli.Command {
	return &cli.Command{
		Name:        "up",
		Usage:       "start a cluster for your own tests, which inject faults themselves",
		ArgsUsage:   "[-- COMMAND...]",
		Description: upHelp,
		Flags: []cli.Flag{
			&cli.StringFlag{Name: flagSystem, DefaultText: catalog.DefaultSystem, Usage: "start `SYSTEM`: a built-in one, a description or a Compose file"},
			&cli.IntFlag{Name: flagNodes, DefaultText: ofSystem(runner.DefaultNodes), Usage: "start `N` nodes"},
			&cli.StringFlag{Name: flagSeed, DefaultText: "random", Usage: "derive every random choice from `HEX`"},
			&cli.StringFlag{Name: flagBinNext, Usage: "let the fault upgrade change to `PROGRAM`"},
			&cli.StringSliceFlag{Name: flagWithout, Usage: "do not prepare the nodes for the kind `FAULT`; repeat the flag for more kinds"},
			&cli.DurationFlag{Name: flagMaxRecovery, DefaultText: ofSystem(runner.DefaultMaxRecovery), Usage: "wait at least `DURATION` for a node after a fault"},
			allowFlag(),
			&cli.StringFlag{Name: flagLogs, Usage: "keep the logs of the nodes in `FOLDER`"},
			&cli.BoolFlag{Name: flagServe, Usage: "run no command: print the variables for tests on this host as JSON, and keep the cluster until stdin ends"},
			binFlag(), setFlag(), faultFileFlag(), pluginsFlag(), labFlag(env), outputFlag(formatText, formatJSON),
		},
		Before: func(*cli.Context) error { return nil }, // the action checks the arguments
		Action: func(c *cli.Context) error { return runUp(env, c) },
	}
}

func runUp(env Env, c *cli.Context) error {
	o, err := upOptions(env, c)
	if err != nil {
		return err
	}
	plan, warnings, err := campaign.PlanUp(c.Context, env.Registry, campaign.Request{
		System: c.String(flagSystem), Program: c.String(flagBin), NextProgram: c.String(flagBinNext), Set: systemSettings(c),
		Nodes: c.Int(flagNodes), Lab: c.String(flagLab), Allow: allowed(c), Seed: c.String(flagSeed), MaxRecovery: c.Duration(flagMaxRecovery),
		FaultFiles: c.StringSlice(flagFaultFile), Plugins: pluginDirs(c), Without: c.StringSlice(flagWithout), Explicit: c.LocalFlagNames(),
	})
	if err != nil {
		return err
	}
	env.warn(warnings)
	if err := env.fetchImages(c, &plan.Campaign, plan.Service()); err != nil {
		return err
	}
	if err := env.interruptible(c.Context, plan.Preflight); err != nil {
		return err
	}
	progress := showStartProgress(env)
	defer progress.stop()
	o.Progress = progress.set
	o.Ready = func(nodes api.Cluster) {
		progress.stop()
		announceCluster(env, c, plan, nodes, o.IsShell)
	}
	var problems []error // they wait until the terminal is restored
	o.Warn = func(problem string) { problems = append(problems, errors.New(problem)) }
	o.Refused = o.Warn
	status, err := plan.Run(c.Context, o)
	env.warn(problems)
	if reason, ok := errors.AsType[*event.StopReason](err); ok {
		err = stopFailure(reason, nil)
	}
	switch {
	case errors.Is(err, live.ErrNeverReached):
		return &failure{exitInconclusive, codeNotReached, err}
	case status == 0 || err != nil && classify(err).status == exitRefused:
		return err
	case err != nil:
		return &failure{status, codeHarness, err}
	}
	return &failure{status: status}
}

// upOptions describes the command.
func upOptions(env Env, c *cli.Context) (o up.Options, err error) {
	o = up.Options{Executable: env.Executable, Args: c.Args().Slice(), Env: os.Environ(), Signals: env.Signals}
	afterDashes := max(0, len(env.Args)-len(ownArguments(env.Args))-1)
	if len(o.Args) != afterDashes {
		return o, usageError("give the system with --system, and a command only after --, as in: chaosctl up --system app.yaml -- pytest")
	}
	o.Serves = c.Bool(flagServe)
	if o.Serves && len(o.Args) > 0 {
		return o, usageError("--%s runs no command: remove one of the two", flagServe)
	}
	if o.Serves {
		o.Done = endOfUser(env.Stdin)
	} else if err := findCommand(env, &o); err != nil {
		return o, err
	}
	for i, stream := range []any{env.Stdin, termtext.Unguarded(env.Stdout), termtext.Unguarded(env.Stderr)} {
		o.Streams[i], _ = stream.(*os.File)
	}
	if slices.Contains(o.Streams[:], nil) {
		return o, errors.New("the command needs files as its streams")
	}
	if c.IsSet(flagLogs) {
		o.Logs, err = filepath.Abs(expandAll([]string{c.String(flagLogs)})[0])
		if err := cmp.Or(err, private.MkdirAll(o.Logs, 0o755)); err != nil {
			return o, &failure{exitRefused, codeOutput, fmt.Errorf("--%s: %w", flagLogs, err)}
		}
	}
	o.Dir, err = os.Getwd()
	return o, err
}

func findCommand(env Env, o *up.Options) (err error) {
	if len(o.Args) == 0 {
		o.IsShell = true
		o.Args = []string{cmp.Or(env.Getenv("SHELL"), "/bin/sh")}
	}
	o.Path, err = exec.LookPath(o.Args[0])
	if err != nil {
		return notStarted(err)
	}
	return nil
}

// endOfUser returns a channel that is closed at the end of stdin, or of the parent process. The children of a killed test runner may keep
// its pipe open.
func endOfUser(stdin io.Reader) <-chan struct{} {
	const interval = 100 * time.Millisecond
	ctx, end := context.WithCancel(context.Background())
	go func() {
		defer end()
		_, _ = io.Copy(io.Discard, stdin) // an error ends it too
	}()
	parent := os.Getppid()
	go func() {
		defer end()
		for os.Getppid() == parent && wait.Sleep(ctx, interval) {
		}
	}()
	return ctx.Done()
}

// announceCluster writes to stderr, because stdout belongs to the command.
func announceCluster(env Env, c *cli.Context, plan *up.Plan, nodes api.Cluster, isShell bool) {
	if c.String(flagOutput) == formatJSON {
		_ = newJSONEncoder(env.Stderr).Encode(nodes) // the command can still run
		return
	}
	fmt.Fprintf(env.Stderr, "%s is up (seed %v)\n", oneLine(plan.Service().Name), plan.Campaign.Seed)
	if !isShell {
		return
	}
	table := tabwriter.NewWriter(env.Stderr, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "\nNODE\tROLE\tIN THIS SHELL\tON THE HOST")
	for _, n := range nodes.Nodes {
		fmt.Fprintf(table, "%d\t%s\t%s\t%s\n", n.Node, n.Role, cmp.Or(n.Address, n.Host), cmp.Or(n.Loopback, "-"))
	}
	_ = table.Flush()
	fmt.Fprint(env.Stderr, "\nTry: chaosctl inject 'pause(node=0)'. Ctrl-C heals the fault, and exit ends the cluster.\n")
}

// startProgress says now and then what a slow start waits for.
type startProgress struct {
	line atomic.Pointer[string]
	stop func()
}

func (p *startProgress) set(line string) { p.line.Store(&line) }

func showStartProgress(env Env) *startProgress {
	const interval = 5 * time.Second
	ctx, cancel := context.WithCancel(context.Background())
	var printing sync.WaitGroup
	p := &startProgress{stop: func() {
		cancel()
		printing.Wait()
	}}
	p.set("the nodes are not ready yet")
	printing.Go(func() {
		for wait.Sleep(ctx, interval) {
			fmt.Fprintln(env.Stderr, "Starting:", oneLine(*p.line.Load()))
		}
	})
	return p
}
