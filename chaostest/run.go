package chaostest

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	chaos "chaosctl"
	"chaosctl/cluster/lab/feature"
	"chaosctl/internal/cli/termtext"
	"chaosctl/metrics"
	"chaosctl/reports"
	"chaosctl/reports/evaluation"
	"chaosctl/reports/timeline"
)

// Run runs a campaign, and ends the test unless it passes. The message has the decisive event, and the command that repeats the test.
//
// The campaign gets a new folder in Campaign.Out, or in the temporary directory. The folder is removed after the test, unless
// the test has failed. Each regression test becomes a subtest.
func Run(tb testing.TB, c chaos.Campaign) chaos.Result {
	tb.Helper()
	result := run(tb, c)
	reportRegressions(tb, result.Summary)
	if result.Summary.Verdict != metrics.Pass {
		tb.Fatalf("the verdict is %s\n%s", result.Summary.Verdict, explain(result))
	}
	return result
}

// MustFail is Run for a system with a known bug. It ends the test unless the verdict is fail, and each of the named checkers has
// failed. An inconclusive campaign has not found the bug.
func MustFail(tb testing.TB, c chaos.Campaign, checkers ...string) chaos.Result {
	tb.Helper()
	result := run(tb, c)
	if result.Summary.Verdict != metrics.Fail {
		tb.Fatalf("the verdict is %s, want fail\n%s", result.Summary.Verdict, explain(result))
	}
	var failed []string
	for record, err := range reports.Records(result.Dir) {
		must(tb, err)
		for _, f := range record.Findings {
			if f.Gating && f.Verdict == metrics.Fail {
				failed = append(failed, f.Checker)
			}
		}
	}
	for _, name := range checkers {
		if !slices.Contains(failed, name) {
			tb.Fatalf("the campaign has failed, but not by the checker %q\n%s", name, explain(result))
		}
	}
	return result
}

func run(tb testing.TB, c chaos.Campaign) chaos.Result {
	tb.Helper()
	p := mustHaveMain(tb)
	stop, kill := limit(tb)
	var plan *chaos.Plan
	out := newOut(tb, c.Out, func() bool {
		tb.Helper()
		if plan == nil {
			return false
		}
		_, err := os.Stat(plan.Dir())
		if err == nil {
			tb.Logf("Campaign   %s\nRepeat     %s", plan.Dir(), p.repeatCommand(tb.Name(), plan.Seed()))
		}
		return err == nil
	})
	c.Out, c.Seed = out, cmp.Or(c.Seed, os.Getenv(seedVariable))
	plan, err := p.registry.Plan(feature.AllowProbes(kill), c)
	must(tb, err)
	if err := plan.LeftOut(); err != nil {
		tb.Logf("some schedules are left out: %v", err)
	}
	for _, warning := range plan.Warnings() {
		tb.Logf("warning: %v", warning)
	}
	result, err := plan.Run(kill, chaos.Options{Stop: stop.Done()})
	if stop.Err() != nil && (err != nil || result.StopReason != nil) {
		tb.Fatalf("chaostest: %v\n%s", context.Cause(stop), explain(result))
	}
	must(tb, err)
	return result
}

// newOut returns a new output folder, which has a lock of its own. It stays only after a failed test, if it has evidence.
func newOut(tb testing.TB, parent string, hasEvidence func() bool) string {
	tb.Helper()
	if parent != "" {
		must(tb, os.MkdirAll(parent, 0o755))
	}
	out, err := os.MkdirTemp(parent, "chaostest-")
	must(tb, err)
	tb.Cleanup(func() {
		tb.Helper()
		if !tb.Failed() || !hasEvidence() {
			must(tb, os.RemoveAll(out))
		}
	})
	must(tb, os.Chmod(out, 0o755)) // a node may run as another user
	return out
}

// timelineLines is the length of a timeline, as in chaosctl show.
const timelineLines = 30

// explain returns the reasons of a verdict, and the events of the first cycle that did not pass.
func explain(result chaos.Result) string {
	var text strings.Builder
	for _, reason := range result.Summary.Reasons {
		fmt.Fprintln(&text, reason)
	}
	if r := result.StopReason; r != nil && !strings.Contains(text.String(), r.Message) {
		fmt.Fprintln(&text, r.Message)
	}
	if !slices.ContainsFunc(result.Summary.Faults, func(f metrics.FaultSummary) bool { return f.WorstCycle > 0 }) {
		return termtext.EscapeCI(text.String())
	}
	info, h, err := reports.ReadCycle(result.Dir, reports.CycleSelector{})
	if err == nil {
		command := fmt.Sprintf("chaosctl show %s --fault %s --cycle %d", reports.ShellQuote(result.Dir), reports.ShellQuote(info.FaultSpec), info.Cycle)
		events := evaluation.Explain(result.Dir, info, &h, timeline.Options{Checkers: current.registry.Checkers})
		fmt.Fprintln(&text)
		err = reports.PrintTimeline(&text, events, reports.TimelineStyle{Lines: timelineLines, Command: command})
	}
	if err != nil {
		fmt.Fprintln(&text, "cannot show the cycle:", err)
	}
	return termtext.EscapeCI(text.String())
}
