package cli

import (
	"errors"
	"io"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"chaosctl/metrics"
	"chaosctl/reports"
	"chaosctl/reports/evaluation"
)

const flagFormat = "format"

// Values of --format. --output has formatJUnit, too.
const (
	formatJUnit      = "junit"
	formatMarkdown   = "markdown"
	formatPrometheus = "prometheus"
	formatCSV        = "csv"
)

func exportFormats() []string {
	return []string{formatJUnit, formatMarkdown, formatPrometheus, formatCSV, formatJepsen, formatArchive}
}

const exportHelp = `Usage: chaosctl export --format FORMAT RUN

The stored run is evaluated again, as by chaosctl verify.

   junit        a test suite per fault, for CI systems
   markdown     a summary for GitHub
   prometheus   metrics for node-exporter
   csv          a row per cycle, for spreadsheets
   jepsen       the stored histories as one history in EDN, for Elle or Knossos
   archive      one failure as a tar.gz to send: a report, the reproducer, the scripts and the logs

EXAMPLES
   chaosctl export --format junit runs/nightly >junit.xml
   chaosctl export --format csv runs/nightly >cycles.csv
   chaosctl export --format jepsen --cycle 7 runs/nightly >history.edn
   chaosctl export --format archive runs/nightly >bug.tar.gz

EXIT STATUS
   0 written, whatever the verdict   2 usage error or no such run   3 unreadable
   130, 143 interrupted`

func exportCommand(env Env) *cli.Command {
	return &cli.Command{
		Name:        "export",
		Usage:       "print a campaign as JUnit, Markdown, metrics, CSV or EDN, or pack a failure to send",
		ArgsUsage:   "RUN",
		Description: exportHelp,
		Before:      argumentCount(1, 1, "one run"),
		Flags: []cli.Flag{
			&cli.StringFlag{Name: flagFormat, DefaultText: "required", Usage: "print `FORMAT`: " + strings.Join(exportFormats(), ", ")},
			&cli.IntFlag{Name: flagCycle, DefaultText: "all, or the first failure", Usage: "with jepsen or archive, take only cycle `N`"},
			&cli.StringFlag{Name: flagFault, DefaultText: "all", Usage: "with jepsen or archive, take only the cycles of `FAULT`"},
			&cli.BoolFlag{Name: flagWithData, DisableDefaultText: true, Usage: "add the nodes' data to an archive; it is not redacted"},
		},
		Action: env.readOnly(env.export),
	}
}

func (env Env) export(c *cli.Context) error {
	format := c.String(flagFormat)
	if !slices.Contains(exportFormats(), format) {
		return usageError("--%s: %q must be one of %s", flagFormat, format, strings.Join(exportFormats(), ", "))
	}
	limitCheckMemory(env)
	if format == formatArchive {
		return exportArchive(env, c)
	}
	if c.IsSet(flagWithData) {
		return usageError("--%s needs --%s %s", flagWithData, flagFormat, formatArchive)
	}
	if format == formatJepsen {
		return env.exportJepsen(c)
	}
	if c.IsSet(flagCycle) || c.IsSet(flagFault) {
		return usageError("--%s and --%s need --%s %s or %s", flagCycle, flagFault, flagFormat, formatJepsen, formatArchive)
	}
	if _, err := reports.ReadRunFacts(c.Args().First()); errors.Is(err, metrics.ErrSchema) { // an empty export would hide that
		return unreadableRun(c.Args().First(), err)
	}
	run, err := env.evaluateRun(c.Args().First(), evaluation.Options{})
	if err != nil {
		return unreadableRun(c.Args().First(), err)
	}
	return outputError(env.writeExport(env.Stdout, format, run))
}

func (env Env) writeExport(out io.Writer, format string, run evaluatedRun) error {
	switch format {
	case formatJUnit:
		return reports.WriteJUnit(out, run.Summary)
	case formatMarkdown:
		return reports.WriteMarkdown(out, run.Summary, env.style(run.Summary, run.Run), reports.MaxMarkdown)
	case formatPrometheus:
		return reports.WriteMetrics(out, run.Summary)
	}
	return reports.WriteCSV(out, run.records)
}
