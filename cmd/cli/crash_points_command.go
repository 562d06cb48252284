package cli

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"chaosctl/internal/input/secret"
	"chaosctl/metrics"
	"chaosctl/runner"
	"chaosctl/runner/catalog"
	"chaosctl/runner/cycle"
	"chaosctl/runner/tools/crashcommand"
	"chaosctl/runner/tools/up"
)

const (
	flagCheckCommand = "check"
	flagIgnore       = "ignore"
	flagNoOverlay    = "no-overlay"
)

// commandSweeper runs, shows and replays the crash points of commands.
type commandSweeper struct{ Env }

func commandSweepFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: flagCheckCommand, DefaultText: "the result of undisturbed runs", Usage: "after each fault of a command, the shell `SCRIPT` must pass; $" + crashcommand.SucceededVariable + " is 1 if the command had reported success, else 0"},
		&cli.StringSliceFlag{Name: flagIgnore, Usage: "do not judge the files of a command at or below `PATH`, which may have * and ?; with --system, a TABLE or a TABLE.COLUMN"},
		&cli.StringSliceFlag{Name: flagKnown, Usage: "let the problems of a command in `FILE` not fail it"},
		&cli.BoolFlag{Name: flagNoOverlay, DisableDefaultText: true, Usage: "run a command in a copy of the current folder, without namespaces"},
		&cli.StringSliceFlag{Name: flagFault, DefaultText: "all", Usage: "try only `FAULT` on a command: " + strings.Join(crashcommand.Settings{}.AllFaults(), ", ") +
			"; with --system: " + strings.Join(crashcommand.Settings{System: "any"}.AllFaults(), ", ")},
		&cli.DurationFlag{Name: flagTimeout, Value: crashcommand.DefaultTimeout, Usage: "give each run of a command or its check `DURATION`"},
	}
}

// dispatchCrashPoints sweeps a command or a service. A single folder after -- is a stored run, as it is without.
func (env commandSweeper) dispatchCrashPoints(c *cli.Context) error {
	if stored, isStored := crashcommand.Open(c.Args().First()); isStored && c.NArg() == 1 {
		return env.replayCommandSweep(c, stored)
	}
	own := ownArguments(env.Args)
	isRecording := c.NArg() == 1 && exists(filepath.Join(c.Args().First(), "settings.json"))
	if len(own) < len(env.Args) && !isRecording {
		return env.newCommandSweep(c, env.Args[len(own)+1:])
	}
	if c.NArg() > 1 {
		return usageError("%s needs at most one folder but got %d arguments; write -- before a command", crashPointsName, c.NArg())
	}
	for _, flag := range commandSweepFlags() {
		if name := flag.Names()[0]; c.IsSet(name) {
			return usageError("--%s needs a command after --", name)
		}
	}
	if format := c.String(flagOutput); format != formatText && format != formatJSON {
		return usageError("--%s: %s needs a command after --; for a service, use chaosctl export", flagOutput, format)
	}
	return env.crashPoints(c)
}

func (env commandSweeper) newCommandSweep(c *cli.Context, command []string) error {
	if len(command) == 0 || len(command) != c.NArg() {
		return usageError("%s needs a command after --, and only flags before it", crashPointsName)
	}
	dir, err := os.Getwd()
	if err != nil {
		return fmt.Errorf("find the current folder: %w", err)
	}
	task := crashcommand.Task{Settings: crashcommand.Settings{
		Command: command, Source: crashcommand.Resolve(dir), Alias: dir, TearsAppends: true, Seed: cycle.Seed(rand.Uint64()),
	}}
	if c.IsSet(flagSystem) {
		task.System = storedSystem(c.String(flagSystem))
	}
	task.Faults = task.AllFaults()
	return env.sweepCommand(c, task, nil)
}

func (env commandSweeper) replayCommandSweep(c *cli.Context, stored *crashcommand.Report) error {
	task, err := stored.Repeat()
	if err != nil {
		return unreadableRun(stored.Dir, err)
	}
	if c.IsSet(flagCycle) { // after a fix, the number belongs to another call
		p, err := storedPoint(stored, c.Int(flagCycle))
		if err != nil {
			return err
		}
		task.Faults = []string{p.Fault}
	}
	return env.sweepCommand(c, task, stored)
}

// applySweepFlag changes a task by one flag of crash-points or replay.
func applySweepFlag(c *cli.Context, name string, t *crashcommand.Task) (err error) {
	switch name {
	case flagCheckCommand:
		if t.Check = c.String(name); strings.TrimSpace(t.Check) == "" {
			return errors.New("the script is empty")
		}
	case flagAllow:
		for _, target := range c.StringSlice(name) {
			err = errors.Join(err, t.Allow(target))
		}
	case flagIgnore:
		for _, pattern := range c.StringSlice(name) {
			if _, err := filepath.Match(pattern, ""); err != nil || pattern == "" {
				return fmt.Errorf("%q must be a path, or a pattern such as 'logs/*.txt'", pattern)
			}
			t.Ignored = append(t.Ignored, pattern)
		}
	case flagKnown:
		t.Known, err = readKnownProblems(c.StringSlice(name))
	case flagNoOverlay:
		t.NoOverlay = c.Bool(name)
	case flagFault:
		list := cmp.Or(strings.Join(c.StringSlice(name), ","), c.String(name)) // replay takes one value
		t.Faults = strings.Split(list, ",")
		for _, fault := range t.Faults {
			if !slices.Contains(t.AllFaults(), fault) {
				return fmt.Errorf("%q must be one of %s", fault, strings.Join(t.AllFaults(), ", "))
			}
		}
	case flagSystem:
		if c.String(name) == "" {
			return errors.New("it must be postgres, mariadb, mysql or the file of a description")
		}
		if t.System == "" {
			return errors.New("the stored run has judged files: start a new one for a database")
		}
		t.System = storedSystem(c.String(name))
	case flagTimeout:
		t.Timeout, err = aboveZero(c.Duration(name))
	case flagFor:
		t.For, err = aboveZero(c.Duration(name))
	case flagPoint:
		t.Point, err = aboveZero(c.Int(name))
	case flagSeed:
		t.Seed, err = cycle.ParseSeed(c.String(name))
	case flagWholeAppends:
		t.TearsAppends = !c.Bool(name)
	case flagFailFast:
		t.FailFast = c.Bool(name)
	case flagBin:
		program := c.String(name)
		if strings.Contains(program, "/") {
			program = absolute(program)
		}
		t.Command = append([]string{program}, t.Command[1:]...)
	case flagID:
		if id := c.String(name); !filepath.IsLocal(id) || strings.Contains(id, "/") {
			return fmt.Errorf("%q must be the name of a folder", id)
		}
	case flagOut, flagOutput, flagQuiet, "q", flagVerbose, flagCycle, flagSet:
	default:
		return errors.New("it applies to a service, and not to a command")
	}
	return err
}

func readKnownProblems(paths []string) (all []metrics.KnownFailure, err error) {
	entries, err := catalog.ReadKnownFiles(paths)
	if mistake, ok := errors.AsType[*runner.FieldError](err); ok {
		return nil, errors.New(mistake.Problem)
	}
	for _, entry := range entries {
		all = append(all, metrics.KnownFailure{Signature: metrics.Signature(entry.Signature), Note: entry.Note, Faults: entry.Faults})
	}
	return all, err
}

func aboveZero[T int | time.Duration](value T) (T, error) {
	if value <= 0 {
		return 0, fmt.Errorf("%v must be more than 0", value)
	}
	return value, nil
}

// sweepCommand runs a task with the flags. Earlier is nil unless it is a replay.
func (env commandSweeper) sweepCommand(c *cli.Context, task crashcommand.Task, earlier *crashcommand.Report) error {
	set, err := task.Reveal(systemSettings(c))
	if err != nil {
		return usageError("%v", err)
	}
	if len(set) > 0 && task.System == "" {
		return usageError("--%s: it needs --%s", flagSet, flagSystem)
	}
	task.Set = secret.Values(set).With(task.Set)
	for _, name := range c.LocalFlagNames() {
		if err := applySweepFlag(c, name, &task); err != nil {
			return usageError("--%s: %v", name, err)
		}
	}
	task.Env = os.Environ()
	if err := task.Prepare(given(c, flagOut, c.String), c.String(flagID)); err != nil {
		return &failure{exitRefused, codeOutput, err}
	}
	var plan *up.Plan
	var system runner.Campaign
	if task.System != "" {
		if plan, err = env.planDatabase(c, task); err != nil {
			os.RemoveAll(task.Dir)
			return err
		}
		system = plan.Campaign
	}
	task.Withhold(system)
	env.announceSweep(task)
	var report *crashcommand.Report
	signal, err := env.withSignals(c.Context, func(ctx context.Context) (err error) {
		if earlier == nil {
			task.Input, err = env.readCommandInput(ctx, cmp.Or(task.Timeout, crashcommand.DefaultTimeout))
		}
		if err != nil {
			return err
		}
		sweep := func(cluster *up.Saved) (err error) {
			task.Cluster = cluster
			report, err = crashcommand.Run(ctx, env.Executable, task, env.commandSweepProgress(c.Bool(flagQuiet)))
			return err
		}
		if plan != nil {
			return env.withDatabase(ctx, plan, sweep)
		}
		return sweep(nil)
	})
	if signal != nil {
		err = interrupted(signal)
	}
	if report == nil {
		os.RemoveAll(task.Dir)
		if errors.Is(err, crashcommand.ErrCannotCopy) {
			return &failure{exitRefused, codeOutput, err}
		}
		return err
	}
	if earlier != nil && task.Point == 0 {
		report.CompareWith(earlier)
	}
	return errors.Join(err, outputError(report.Store()), outputError(env.printCommandSweep(c, report)), verdictFailure(report.Verdict))
}

func (env commandSweeper) announceSweep(task crashcommand.Task) {
	fmt.Fprintf(env.Stderr, "Testing %s in %s\n", oneLine(task.Public.CommandLine()), oneLine(task.Source))
	if task.System == "" {
		fmt.Fprintln(env.Stderr, "The command runs many times, and its connections to servers are refused.")
	} else {
		fmt.Fprintf(env.Stderr, "The command runs many times, and can reach only a new cluster of %s.\n", oneLine(filepath.Base(task.System)))
	}
	if len(task.AllowedServers) > 0 {
		fmt.Fprintf(env.Stderr, "As an exception, each run may really reach %s\n", oneLine(strings.Join(task.AllowedServers, ", ")))
	}
	if len(task.Allowed) > 0 {
		fmt.Fprintf(env.Stderr, "Each run may really change %s\n", oneLine(strings.Join(task.Allowed, ", ")))
	}
}

// inputPatience is how long a pipe may take for its first byte. CI runners and ssh leave one open that never gets any.
const inputPatience = time.Second

// readCommandInput reads a file or a pipe once, so that each run gets the same bytes.
func (env commandSweeper) readCommandInput(ctx context.Context, timeout time.Duration) ([]byte, error) {
	if env.StdinTTY || env.Stdin == nil {
		return nil, nil
	}
	var input []byte
	begun := make(chan struct{})
	ended := make(chan error, 1)
	go func() { // may end with the process
		reader := bufio.NewReader(io.LimitReader(env.Stdin, crashcommand.MaxInput+1))
		first, _ := reader.Peek(1) // nohup leaves an input that cannot be read
		close(begun)
		var err error
		if len(first) > 0 {
			input, err = io.ReadAll(reader)
		}
		ended <- err
	}()
	select {
	case <-begun:
	case <-time.After(inputPatience):
		fmt.Fprintf(env.Stderr, "The standard input had no data within %v, so the command gets none.\n", inputPatience)
		return nil, nil
	}
	select {
	case err := <-ended:
		if len(input) <= crashcommand.MaxInput {
			return input, err
		}
	case <-time.After(timeout):
	case <-ctx.Done():
	}
	return nil, usageError("the standard input must end within %v and %d MiB, because each run gets all of it; use </dev/null for none", timeout, crashcommand.MaxInput>>20)
}

func (env commandSweeper) commandSweepProgress(isQuiet bool) func(crashcommand.Progress) {
	const interval = 3 * time.Second
	last := time.Now()
	return func(p crashcommand.Progress) {
		switch {
		case p.Place == crashcommand.InOverlay:
			fmt.Fprintln(env.Stderr, "An overlay discards its changes of files.")
		case p.Place == crashcommand.InCopy:
			fmt.Fprintln(env.Stderr, "It runs in a copy of that folder.")
		case !isQuiet && time.Since(last) >= interval:
			last = time.Now()
			fmt.Fprintf(env.Stderr, "%d of %d crash points\n", p.Checked, p.Total)
		}
	}
}
