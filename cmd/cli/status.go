package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/urfave/cli/v2"

	"chaosctl/internal/stdlib/each"
	"chaosctl/reports"
	"chaosctl/runner/campaign"
	"chaosctl/runner/fleet"
)

const statusHelp = `Usage: chaosctl status [FLAGS] [DIR]

With --engine, the command shows all campaigns and workers of that engine. Otherwise it shows the campaign that runs with
--workers in DIR, which is a campaign's folder or an output folder; by default runs.

EXAMPLES
   chaosctl status
   chaosctl status --engine tls://ci@nats.example.com:4222 --engine-ca ca.pem --output json

EXIT STATUS
   2 usage error   4 there is no engine, or it cannot be used

ENVIRONMENT
` + engineEnvironment

func statusCommand(env Env) *cli.Command {
	return &cli.Command{
		Name:        "status",
		Usage:       "show the queue and the workers of running campaigns",
		ArgsUsage:   "[DIR]",
		Description: statusHelp,
		Before:      argumentCount(0, 1, "at most one folder"),
		Flags:       append(engineFlags("ask the NATS servers at `URL`"), outputFlag(formatText, formatJSON)),
		Action:      env.status,
	}
}

func (env Env) status(c *cli.Context) error {
	conn, err := env.findEngine(c)
	if err != nil {
		return err
	}
	defer conn.Close()
	var status fleet.Status
	signal, err := env.withSignals(c.Context, func(ctx context.Context) (err error) {
		status, err = fleet.ReadStatus(ctx, conn)
		return err
	})
	switch {
	case signal != nil:
		return interrupted(signal)
	case err != nil:
		return err
	case c.String(flagOutput) == formatJSON:
		return outputError(printJSON(env.Stdout, status))
	}
	return outputError(printStatus(env.Stdout, status))
}

func (env Env) findEngine(c *cli.Context) (*fleet.Conn, error) {
	if c.IsSet(flagEngine) {
		if c.Args().Present() {
			return nil, usageError("give a folder or --%s, not both", flagEngine)
		}
		return env.connect(c)
	}
	if engineAccess(c) != (fleet.Access{}) {
		return nil, usageError("--%s, --%s, --%s and --%s need --%s", flagEngineCA, flagEngineCert, flagEngineKey, flagEngineCreds, flagEngine)
	}
	dir := cmp.Or(c.Args().First(), campaign.DefaultOut)
	for _, endpoint := range fleet.FindEmbedded(dir) {
		if conn, err := fleet.Connect(c.Context, endpoint); err == nil { // else its campaign was killed
			return conn, nil
		}
	}
	return nil, &failure{exitRefused, codeEngine, fmt.Errorf("no campaign of yours runs with an embedded engine in %s: give another folder, or --%s", dir, flagEngine)}
}

func printStatus(out io.Writer, s fleet.Status) error {
	var campaigns, workers [][]string
	for _, c := range s.Campaigns {
		cycles := strconv.Itoa(c.Finished)
		if c.Planned > 0 {
			cycles += "/" + strconv.Itoa(c.Planned)
		}
		campaigns = append(campaigns, []string{
			oneLine(c.ID), oneLine(c.Host), oneLine(c.State), cycles, strconv.Itoa(c.Failed), strconv.Itoa(c.Running), strconv.Itoa(c.Queued),
		})
	}
	for _, w := range s.Workers {
		doing := each.Map(w.Running, func(c fleet.Cycle) string { return fmt.Sprintf("%s cycle %d: %s", c.Fault, c.Cycle, c.Stage) })
		for _, problem := range w.Problems {
			doing = append(doing, "refuses "+problem)
		}
		workers = append(workers, []string{
			oneLine(w.Name), strconv.Itoa(w.PID), oneLine(w.Platform), fmt.Sprintf("%d/%d", len(w.Running), w.Parallel), strconv.Itoa(w.Finished),
			cmp.Or(oneLine(strings.Join(doing, "; ")), "idle"),
		})
	}
	section := func(none string, header []string, rows [][]string) error {
		if len(rows) == 0 {
			_, err := fmt.Fprintln(out, none)
			return err
		}
		return reports.PrintTable(out, header, rows)
	}
	err := section("No campaign is running.", []string{"CAMPAIGN", "HOST", "STATE", "CYCLES", "FAILED", "SHARDS RUNNING", "QUEUED"}, campaigns)
	fmt.Fprintln(out)
	return errors.Join(err, section("No worker is connected.", []string{"WORKER", "PID", "PLATFORM", "BUSY", "CYCLES", "NOW"}, workers))
}
