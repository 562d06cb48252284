package cli

import (
	"errors"
	"fmt"
	"path/filepath"

	"github.com/urfave/cli/v2"

	"chaosctl/metrics"
	"chaosctl/reports"
	"chaosctl/reports/verify"
	"chaosctl/runner/event"
	"chaosctl/runner/tools/releasetest"
)

// runGate runs a release gate, and shows its progress and its result.
func (env Env) runGate(c *cli.Context, g releasetest.Gate) error {
	p := env.newProgress(g.Plan.Campaign, c.Bool(flagQuiet), c.Bool(flagVerbose))
	ctx, interruption := env.handleSignals(c.Context, p)
	var published error
	result, err := g.Run(ctx, releasetest.Options{
		Begin: p.start, Report: p.println, Stop: interruption.stop,
		Handle: func(e event.Event) error {
			p.handle(e)
			return nil
		},
		Finish: func(r releasetest.Result) { published = env.publish(c, r.Summary.Summary, g.Plan.Dir) },
	})
	signal := interruption.close()
	p.close()
	if errors.Is(err, errSecondSignal) {
		return stoppedAtOnce(signal, "start the campaign again with another --"+flagID)
	}
	if err != nil {
		return err
	}
	if err := env.printGate(c, result, g.Plan.Dir); err != nil {
		return errors.Join(outputError(err), published)
	}
	return errors.Join(verdictFailure(result.Summary.Verdict), stopFailure(result.Chaos.StopReason, signal), published)
}

func (env Env) printGate(c *cli.Context, r releasetest.Result, dir string) error {
	s, report := r.Summary, r.Report
	if c.Bool(flagQuiet) && s.Verdict == metrics.Pass {
		return nil
	}
	switch c.String(flagOutput) {
	case formatJSON:
		return printJSON(env.Stdout, s)
	case formatJUnit:
		return reports.WriteJUnit(env.Stdout, s.Summary)
	}
	report.Reasons = append(report.Reasons, r.NotRun...)
	style := env.style(s.Summary, dir)
	if err := verify.Print(env.Stdout, report, style, c.Bool(flagVerbose)); err != nil {
		return err
	}
	if r.HasCycles() {
		fmt.Fprintln(env.Stdout)
		if err := reports.PrintFaults(env.Stdout, r.Chaos.Summary); err != nil {
			return err
		}
	}
	fmt.Fprintf(env.Stdout, "\nSummary    %s\nReport     %s\n", filepath.Join(dir, reports.SummaryFile), r.Index)
	if logs := filepath.Join(dir, "logs"); s.Verdict != metrics.Pass && exists(logs) {
		fmt.Fprintf(env.Stdout, "Logs       %s\n", logs)
	}
	if style.Reproduce != "" {
		fmt.Fprintf(env.Stdout, "Reproduce  %s\n", style.Reproduce)
	}
	if style.Explain != "" {
		fmt.Fprintf(env.Stdout, "Explain    %s\n", style.Explain)
	}
	return nil
}
