package cli

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"runtime/debug"
	"slices"

	"github.com/urfave/cli/v2"

	"chaosctl/metrics"
	"chaosctl/reports"
	"chaosctl/reports/evaluation"
	"chaosctl/runner/tools/crashcommand"
	"chaosctl/runner/tools/crashpoints"
)

// checkMemory is the soft memory limit in bytes for evaluating one history.
const checkMemory = 900 << 20

const checkHelp = `Usage: chaosctl check [FLAGS] RUN...
       chaosctl check --jepsen FILE --model MODEL [FLAGS]

A RUN is a campaign's folder or a records file. Cycles are evaluated from their stored histories. A cycle
without one is evaluated from its record, and passes only if the record holds all the evidence. The command
starts no servers and changes no files. With --jepsen it judges a Jepsen history instead.

EXAMPLES
   chaosctl check runs/20261125T015025Z-7d3cded570efaad5
   chaosctl check --output json runs/* | jq -r '.[] | [.run, .summary.verdict] | @tsv'
   chaosctl check phase4-partition.jsonl
   chaosctl check --jepsen history.edn --model list-append --isolation snapshot-isolation

EXIT STATUS
   of the worst run: 0 pass   1 fail   3 inconclusive or unreadable
   2 usage error or no such run   130, 143 interrupted`

func checkCommand(env Env) *cli.Command {
	return &cli.Command{
		Name:        "check",
		Usage:       "evaluate stored campaigns again with the current checkers, or a Jepsen history",
		ArgsUsage:   "RUN...",
		Description: checkHelp,
		Before:      checkArguments,
		Flags:       append(presentationFlags("print the tables of the result", formatText, formatJSON, formatJUnit), jepsenFlags()...),
		Action:      env.readOnly(env.check),
	}
}

func (env Env) check(c *cli.Context) error {
	if c.IsSet(flagJepsen) {
		return env.checkJepsen(c)
	}
	limitCheckMemory(env)
	var runs []evaluatedRun
	var verdicts []metrics.Verdict
	for _, path := range c.Args().Slice() {
		run, err := env.evaluateRun(path, evaluation.Options{JudgesAgain: true})
		if err != nil {
			return unreadableRun(path, err)
		}
		runs, verdicts = append(runs, run), append(verdicts, run.Summary.Verdict)
	}
	if c.Bool(flagQuiet) {
		runs = slices.DeleteFunc(runs, func(r evaluatedRun) bool { return r.Summary.Verdict == metrics.Pass })
	}
	if err := env.printRuns(runs, c.String(flagOutput), c.Bool(flagVerbose)); err != nil {
		return outputError(err)
	}
	return verdictFailure(metrics.Merge(verdicts...))
}

func limitCheckMemory(env Env) {
	if env.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(checkMemory)
	}
}

func (env Env) printRuns(runs []evaluatedRun, format string, verbose bool) error {
	if len(runs) == 0 {
		return nil
	}
	switch format {
	case formatJSON:
		return printJSON(env.Stdout, runs)
	case formatJUnit:
		summaries := make([]metrics.Summary, len(runs))
		for i, run := range runs {
			summaries[i] = run.Summary
		}
		return reports.WriteJUnit(env.Stdout, summaries...)
	}
	var text bytes.Buffer
	for i, run := range runs {
		if i > 0 {
			text.WriteString("\n")
		}
		if err := env.printRun(&text, run, verbose); err != nil {
			return err
		}
	}
	_, err := env.Stdout.Write(text.Bytes())
	return err
}

func (env Env) printRun(out io.Writer, run evaluatedRun, verbose bool) error {
	// The records decide the verdict. If the report of a command disagrees with them, it must not be shown in their place.
	if stored, isCommand := crashcommand.Open(run.Run); isCommand && !verbose && stored.Verdict == run.Summary.Verdict {
		text := sweepText{env: env, report: stored}
		text.result()
		_, err := io.WriteString(out, text.String())
		return err
	}
	if stored, isUnfinished := crashpoints.OpenUnfinished(run.Run); isUnfinished && !verbose {
		return env.printCrashPoints(out, stored.Report, stored.Task)
	}
	cycles := 0
	for _, f := range run.Summary.Faults {
		cycles += f.TotalCycles
	}
	style := env.style(run.Summary, run.Run)
	style.StoredRuns = append(style.StoredRuns, fmt.Sprintf("%s: %d of %d cycles evaluated from their history, %d from their record",
		run.Run, run.Histories, cycles, cycles-run.Histories))
	for _, d := range run.Differences {
		style.StoredRuns = append(style.StoredRuns, evaluation.DescribeDifference(d))
	}
	for _, c := range run.Changes {
		if c.Fault == "" || c.Checker != "" { // the differences have those of cycles
			style.StoredRuns = append(style.StoredRuns, c.String())
		}
	}
	style.StoredRuns = append(style.StoredRuns, run.OtherReasons...)
	return env.printText(out, run.Summary, run.Run, style, verbose)
}

func unreadableRun(path string, err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return &failure{exitUsage, codeNoRun, fmt.Errorf("run %s does not exist: give a campaign's folder or a records file", path)}
	}
	return &failure{exitInconclusive, codeNoRun, fmt.Errorf("run %s: %w", path, err)}
}
