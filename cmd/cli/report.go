package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"runtime/debug"

	"github.com/urfave/cli/v2"

	"chaosctl/reports/site"
)

const reportHelp = `Usage: chaosctl report [FLAGS] DIR...

A DIR is the folder of a campaign, or a folder of campaigns. The command writes a website with a page for each campaign, and
pages for cycles that failed or are typical. The pages open without a web server, and equal campaigns give equal pages.

EXAMPLES
   chaosctl report runs
   chaosctl report --out public runs/20261125T015025Z-7d3cded570efaad5

EXIT STATUS
   0 the site is complete   2 usage error or no such campaign   3 a campaign is unreadable
   130, 143 interrupted`

func reportCommand(env Env) *cli.Command {
	return &cli.Command{
		Name:        "report",
		Usage:       "write a website about stored campaigns",
		ArgsUsage:   "DIR...",
		Description: reportHelp,
		Before:      argumentCount(1, 0, "at least one campaign"),
		Flags: []cli.Flag{
			&cli.StringFlag{Name: flagOut, Value: "site", Usage: "`FOLDER` of the website"},
			outputFlag(formatText, formatJSON),
		},
		Action: env.readOnly(env.report),
	}
}

// Limits for the garbage collector. A campaign of 10,000 cycles needs little memory at a time but allocates much, so that rare
// collections save a third of the time.
const (
	reportGCPercent = 400
	reportMemory    = 250 << 20 // bytes
)

func (env Env) report(c *cli.Context) error {
	if env.Getenv("GOGC") == "" && env.Getenv("GOMEMLIMIT") == "" {
		debug.SetGCPercent(reportGCPercent)
		debug.SetMemoryLimit(reportMemory)
	}
	result, err := site.Build(env.Registry.Checkers, c.String(flagOut), c.Args().Slice())
	if errors.Is(err, site.ErrOtherFiles) || errors.Is(err, site.ErrNoCampaign) || errors.Is(err, fs.ErrNotExist) {
		return usageError("%v", err)
	}
	if err != nil {
		return &failure{exitInconclusive, codeNoRun, err}
	}
	if c.String(flagOutput) == formatJSON {
		err = printJSON(env.Stdout, result)
	} else {
		err = printSite(env, result)
	}
	if err != nil {
		return outputError(err)
	}
	return nil
}

func printSite(env Env, result site.Result) error {
	for _, problem := range result.Problems {
		fmt.Fprintf(env.Stderr, "warning: %s\n", oneLine(problem))
	}
	_, err := fmt.Fprintf(env.Stdout, "%d campaigns, %d pages: %s\n", result.Campaigns, result.Pages, result.Index)
	return err
}
