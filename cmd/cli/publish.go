package cli

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/urfave/cli/v2"

	"chaosctl/metrics"
	"chaosctl/reports"
)

const (
	flagKeep            = "keep"
	flagMetricsTextfile = "metrics-textfile"
)

// stepSummaryVariable names the file whose Markdown GitHub Actions shows with the results of a job.
const stepSummaryVariable = "GITHUB_STEP_SUMMARY"

// automationFlags are for campaigns that run unattended.
func automationFlags() []cli.Flag {
	return []cli.Flag{
		&cli.IntFlag{Name: flagKeep, DefaultText: "all", Usage: "keep the newest `N` campaigns in the output folder, and the newest that shows each failure; remove the others", Action: func(_ *cli.Context, n int) error {
			if n < 1 {
				return usageError("--%s: %d must be at least 1", flagKeep, n)
			}
			return nil
		}},
		&cli.StringFlag{Name: flagMetricsTextfile, Usage: "write the result as metrics to `FILE`, for the textfile collector of node-exporter", Action: func(_ *cli.Context, path string) error {
			if info, err := os.Stat(filepath.Dir(path)); err != nil || !info.IsDir() {
				return &failure{exitRefused, codeOutput, fmt.Errorf("--%s: the folder %s does not exist", flagMetricsTextfile, filepath.Dir(path))}
			}
			return nil
		}},
	}
}

// publish passes the result of a campaign to other programs and removes old campaigns.
func (env Env) publish(c *cli.Context, s metrics.Summary, dir string) error {
	var errs []error
	if path := env.Getenv(stepSummaryVariable); path != "" {
		errs = append(errs, env.appendStepSummary(path, s, dir))
	}
	if path := c.String(flagMetricsTextfile); path != "" {
		errs = append(errs, reports.WriteMetricsFile(path, s))
	}
	if n := c.Int(flagKeep); n > 0 {
		errs = append(errs, reports.RemoveOldCampaigns(filepath.Dir(dir), n, filepath.Base(dir)))
	}
	return outputError(errors.Join(errs...))
}

func (env Env) appendStepSummary(path string, s metrics.Summary, dir string) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
	if err != nil {
		return fmt.Errorf("open the file in %s: %w", stepSummaryVariable, err)
	}
	info, err := file.Stat()
	if err == nil {
		err = reports.WriteMarkdown(file, s, env.style(s, dir), reports.MaxMarkdown-int(info.Size()))
	}
	return errors.Join(err, file.Close())
}
