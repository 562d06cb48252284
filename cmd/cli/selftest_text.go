package cli

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"chaosctl/metrics"
	"chaosctl/metrics/stats"
	"chaosctl/reports"
	"chaosctl/runner/event"
	"chaosctl/runner/tools/selftest"
)

func (t selftestRun) print(result selftest.Result, stopReason *event.StopReason) error {
	var rows [][]string
	for _, d := range result.Mutants {
		rows = append(rows, []string{
			d.Mutant, string(d.Kind), fmt.Sprintf("%d/%d", d.Caught, len(d.Campaigns)),
			formatDecimal(d.MedianCycles, -1), formatDecimal(d.MedianSeconds, 1), failedCheckers(d),
		})
	}
	header := []string{"MUTANT", "KIND", "CAUGHT", "MEDIAN CYCLES", "MEDIAN SECONDS", "FAILED CHECKERS"}
	if err := reports.PrintTable(t.Stdout, header, rows); err != nil {
		return err
	}
	fmt.Fprintln(t.Stdout)
	t.printSignatures(result)
	t.printProblems(result)
	_, err := fmt.Fprintf(t.Stdout, "%s\nResult  %s\n", t.conclusion(result, stopReason), filepath.Join(t.Base.Dir, selftest.File))
	return err
}

// printSignatures prints whether one bug is one failure.
func (t selftestRun) printSignatures(result selftest.Result) {
	if result.Identity.MedianSignatures == nil {
		return
	}
	fmt.Fprintf(t.Stdout, "signatures per mutant: median %s; %d of %d mutants share one with another\n",
		formatDecimal(result.Identity.MedianSignatures, -1), result.Identity.Sharing, len(result.Mutants))
	for _, d := range result.Mutants {
		fmt.Fprintf(t.Stdout, "  %s: %d %q\n", d.Mutant, len(d.Signatures), d.Signatures)
	}
}

// printProblems prints why the self-test did not pass.
func (t selftestRun) printProblems(result selftest.Result) {
	for _, d := range result.Mutants {
		if d.MedianCycles == nil {
			fmt.Fprintf(t.Stdout, "mutant %s: NOT CAUGHT in half of its campaigns\n", d.Mutant)
		}
		for _, c := range d.Campaigns {
			if c.Stopped != "" {
				fmt.Fprintf(t.Stdout, "mutant %s, seed %s: the campaign ended early: %s\n", d.Mutant, c.Seed, oneLine(c.Stopped))
			}
		}
	}
	switch h := result.Healthy; {
	case h.Stopped != "":
		fmt.Fprintf(t.Stdout, "healthy server: the campaign ended early: %s\n", oneLine(h.Stopped))
	case h.Verdict == metrics.Inconclusive && len(h.Issues) == 0:
		fmt.Fprintf(t.Stdout, "healthy server: inconclusive after %d cycles: raise --healthy-cycles, so that every guarantee is exercised\n", h.Cycles)
	}
	for _, issue := range result.Healthy.Issues {
		fmt.Fprintf(t.Stdout, "healthy server: %s is %s in %d cycles: %s\n   Reproduce  chaosctl replay %s --fault %s --cycle %d\n   Explain    %s\n",
			issue.Checker, issue.Verdict, issue.Cycles, oneLine(issue.Reason),
			reports.ShellQuote(t.Healthy.Dir), reports.ShellQuote(issue.Schedule), issue.Example, t.showCommandLine(t.Healthy.Dir, issue.Schedule, issue.Example))
	}
}

func (t selftestRun) conclusion(result selftest.Result, stopReason *event.StopReason) string {
	verdict := "PASS"
	switch {
	case stopReason != nil:
		verdict = "STOPPED"
	case !result.Passed:
		verdict = "FAIL"
	}
	return fmt.Sprintf("%s: %d of %d mutants caught; the healthy server passed %d of %d cycles with %d false positives (at most %s with 95 %% confidence)",
		verdict, result.Caught, len(t.Mutants), result.Healthy.Passed, result.Healthy.Cycles, result.Healthy.FalsePositives,
		stats.FormatPercent(result.Healthy.FalsePositiveRateUpper, stats.Up))
}

// failedCheckers counts the campaigns that each checker failed, the most frequent first.
func failedCheckers(d selftest.Detection) string {
	failed := map[string]int{}
	for _, c := range d.Campaigns {
		for _, checker := range c.Failed {
			failed[checker]++
		}
	}
	names := slices.SortedFunc(maps.Keys(failed), func(a, b string) int {
		return cmp.Or(cmp.Compare(failed[b], failed[a]), cmp.Compare(a, b))
	})
	for i, name := range names {
		names[i] = fmt.Sprintf("%s:%d", name, failed[name])
	}
	return orDash(strings.Join(names, " "))
}
