package cli

import (
	"fmt"
	"os"

	"github.com/urfave/cli/v2"

	"chaosctl/metrics"
	"chaosctl/reports"
	"chaosctl/reports/evaluation"
	"chaosctl/reports/verify"
)

const verifyHelp = `Usage: chaosctl verify [FLAGS] RUN...

A RUN is the folder of a campaign, of a release test, or of a release test of the earlier harness. The command
derives the verdict from the stored evidence alone, and says where the recorded verdict differs. Missing,
damaged and contradictory evidence is never a pass. The command changes no files.

EXAMPLES
   chaosctl verify runs/release-1.4
   chaosctl verify --quiet runs/*
   chaosctl verify --output json runs/* | jq -r '.[] | select(.differs) | .directory'

EXIT STATUS
   of the worst run: 0 pass   1 fail   3 inconclusive or unreadable
   2 usage error or no such run   130, 143 interrupted`

func verifyCommand(env Env) *cli.Command {
	return &cli.Command{
		Name:        "verify",
		Usage:       "derive the verdict of stored campaigns and release tests from their evidence",
		ArgsUsage:   "RUN...",
		Description: verifyHelp,
		Before:      argumentCount(1, 0, "at least one run"),
		Flags: []cli.Flag{
			outputFlag(formatText, formatJSON),
			&cli.BoolFlag{Name: flagQuiet, Aliases: []string{"q"}, DisableDefaultText: true, Usage: "print only runs that do not pass"},
			&cli.BoolFlag{Name: flagVerbose, DisableDefaultText: true, Usage: "print every check, not only those that do not pass"},
		},
		Action: env.readOnly(env.verify),
	}
}

func (env Env) verify(c *cli.Context) error {
	limitCheckMemory(env)
	found := []verifiedRun{}
	var verdicts []metrics.Verdict
	for _, path := range c.Args().Slice() {
		if _, err := os.Stat(path); err != nil {
			return unreadableRun(path, err)
		}
		r := env.verifyRun(path)
		verdicts = append(verdicts, r.Verdict)
		if r.Verdict != metrics.Pass || !c.Bool(flagQuiet) {
			found = append(found, r)
		}
	}
	if err := env.printVerified(found, c.String(flagOutput), c.Bool(flagVerbose)); err != nil {
		return outputError(err)
	}
	return verdictFailure(metrics.Merge(verdicts...))
}

// verifiedRun is a report and how to print it.
type verifiedRun struct {
	verify.Report
	style reports.Style
}

func (env Env) verifyRun(path string) verifiedRun {
	report, cycles := evaluation.Verify(path, evaluation.Options{Checkers: env.Registry.Checkers})
	cycles.Summary.Verdict = report.Verdict // also that of the other phases
	return verifiedRun{report, env.style(cycles.Summary, path)}
}

func (env Env) printVerified(found []verifiedRun, format string, allChecks bool) error {
	if format == formatJSON {
		return printJSON(env.Stdout, found)
	}
	for i, r := range found {
		if i > 0 {
			fmt.Fprintln(env.Stdout)
		}
		if err := verify.Print(env.Stdout, r.Report, r.style, allChecks); err != nil {
			return err
		}
		if r.style.Explain != "" {
			fmt.Fprintf(env.Stdout, "Explain    %s\n", r.style.Explain)
		}
	}
	return nil
}
