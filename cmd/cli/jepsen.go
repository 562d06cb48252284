package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"time"

	"github.com/urfave/cli/v2"

	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/metrics/jepsen"
	"chaosctl/reports"
)

const (
	flagJepsen    = "jepsen"
	flagModel     = "model"
	flagIsolation = "isolation"
	flagTimeout   = "timeout"
	formatJepsen  = "jepsen"
)

func isolationFlag() cli.Flag {
	return &cli.StringFlag{
		Name: flagIsolation, DefaultText: string(history.Serializable),
		Usage: "check transactions for `LEVEL`: read-committed, snapshot-isolation, serializable, strict-serializable",
	}
}

func jepsenFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: flagJepsen, Usage: "judge the Jepsen history in `FILE`, in EDN or JSON, instead of runs"},
		&cli.StringFlag{Name: flagModel, Usage: "read that history as `MODEL`: list-append, cas-register"},
		isolationFlag(),
		&cli.DurationFlag{Name: flagTimeout, Value: time.Minute, Usage: "call that history inconclusive after `DURATION`"},
	}
}

// checkArguments accepts either runs or a history of Jepsen.
func checkArguments(c *cli.Context) error {
	if c.IsSet(flagJepsen) {
		if c.NArg() > 0 {
			return usageError("--%s judges one file and no runs, but got the argument %q", flagJepsen, c.Args().First())
		}
		return nil
	}
	for _, flag := range []string{flagModel, flagIsolation, flagTimeout} {
		if c.IsSet(flag) {
			return usageError("--%s needs --%s: a run is evaluated with its own settings", flag, flagJepsen)
		}
	}
	return argumentCount(1, 0, "at least one run")(c)
}

func (env Env) checkJepsen(c *cli.Context) error {
	path, model := c.String(flagJepsen), jepsen.Model(c.String(flagModel))
	level, err := history.ParseIsolation(cmp.Or(c.String(flagIsolation), string(history.Serializable)))
	switch {
	case model != jepsen.ListAppend && model != jepsen.CASRegister:
		return usageError("--%s: %q must be one of %s, %s", flagModel, model, jepsen.ListAppend, jepsen.CASRegister)
	case err != nil:
		return usageError("--%s: %w", flagIsolation, err)
	case c.IsSet(flagIsolation) && model != jepsen.ListAppend:
		return usageError("--%s: the model %s has no transactions", flagIsolation, model)
	case c.Duration(flagTimeout) <= 0:
		return usageError("--%s: %v must be above 0", flagTimeout, c.Duration(flagTimeout))
	case c.String(flagOutput) == formatJUnit:
		return usageError("--%s: a Jepsen history has no cycles for %s: use %s or %s", flagOutput, formatJUnit, formatText, formatJSON)
	}
	file, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return &failure{exitUsage, codeNoRun, fmt.Errorf("--%s: the file %s does not exist", flagJepsen, path)}
	} else if err != nil {
		return &failure{exitInconclusive, codeNoRun, err}
	}
	defer file.Close()
	ctx, cancel := context.WithTimeout(c.Context, c.Duration(flagTimeout))
	defer cancel()
	result, err := jepsen.Check(ctx, file, model, level)
	switch {
	case err != nil:
		return &failure{exitInconclusive, codeNoRun, fmt.Errorf("%s: %w", path, err)}
	case c.Bool(flagQuiet) && result.Verdict == metrics.Pass:
	case c.String(flagOutput) == formatJSON:
		err = printJSON(env.Stdout, result)
	case c.Bool(flagQuiet):
		err = reports.PrintVerdict(env.Stdout, result.Verdict, result.Reason, nil, env.terminalStyle())
	default:
		err = reports.PrintVerdict(env.Stdout, result.Verdict, result.Reason, result.Witnesses, env.terminalStyle())
	}
	return cmp.Or(outputError(err), verdictFailure(result.Verdict))
}

// exportJepsen writes the selected histories of a run, and says how to check them.
func (env Env) exportJepsen(c *cli.Context) error {
	run, selector := c.Args().First(), env.selectedCycle(c)
	if _, err := os.Stat(run); err != nil {
		return unreadableRun(run, err)
	}
	files, err := reports.HistoryFiles(run)
	if err != nil {
		return unreadableRun(run, err)
	}
	w, cycles, level := jepsen.NewWriter(env.Stdout), 0, history.Isolation("")
	for _, file := range files {
		info, h, err := reports.ReadHistory(file)
		if err != nil {
			return unreadableRun(run, err)
		}
		isFault := len(selector.Faults) == 0 || slices.Contains(selector.Faults, info.Fault) || slices.Contains(selector.Faults, info.FaultSpec)
		if !isFault || c.IsSet(flagCycle) && selector.Cycle != info.Cycle {
			continue
		}
		if err := w.Write(&h); err != nil {
			return outputError(fmt.Errorf("%s, cycle %d: %w", info.Fault, info.Cycle, err))
		}
		cycles, level = cycles+1, h.Expectations.Isolation
	}
	if cycles == 0 {
		return &failure{exitUsage, codeNoRun, fmt.Errorf("%s %w", run, reports.ErrNoCycle)}
	}
	command := fmt.Sprintf("chaosctl check --%s FILE --%s %s", flagJepsen, flagModel, w.Model())
	if level, err := history.ParseIsolation(string(level)); err == nil && w.Model() == jepsen.ListAppend {
		command += fmt.Sprintf(" --%s %s", flagIsolation, level)
	}
	fmt.Fprintf(env.Stderr, "Cycles exported: %d. Check them with: %s\n", cycles, command)
	return nil
}
