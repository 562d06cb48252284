package cli

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"

	"github.com/urfave/cli/v2"

	"chaosctl/metrics"
	"chaosctl/metrics/stats"
	"chaosctl/reports"
)

const flagFailOnWorse = "fail-on-worse"

const compareHelp = `Usage: chaosctl compare [FLAGS] A B

A and B are folders of campaigns, or records files. Rates count every attempt, so a retried cycle counts more than
once. A row says that B is "worse" or "better" only if the difference is significant: p is below 0.05, and the
interval of B - A excludes 0. Otherwise it says "~ no difference shown", which does not prove that there is none.
Above the rows, it lists the signatures of failures that only one campaign has.

EXAMPLES
   chaosctl compare runs/v1 runs/v2
   chaosctl compare --fail-on-worse runs/v1 runs/v2
   chaosctl compare --output json runs/v1 runs/v2 | jq '.faults[].lossy'

EXIT STATUS
   0 compared   1 B fails or loses writes more often (with --fail-on-worse)
   2 usage error or no such run   3 a run is unreadable or has no cycles   130, 143 interrupted`

func compareCommand(env Env) *cli.Command {
	return &cli.Command{
		Name:        "compare",
		Usage:       "compare the failures, losses and times of two campaigns",
		ArgsUsage:   "RUN RUN",
		Description: compareHelp,
		Before:      argumentCount(2, 2, "two runs"),
		Flags: []cli.Flag{
			outputFlag(formatText, formatJSON),
			&cli.BoolFlag{Name: flagFailOnWorse, DisableDefaultText: true, Usage: "exit with 1 if B fails or loses writes more often"},
		},
		Action: env.readOnly(env.compare),
	}
}

// runComparison adds the signatures that only one run has. A second damaged file may leave all rates as they were.
type runComparison struct {
	metrics.Comparison
	OnlyInA []metrics.Signature `json:"failures_only_in_a,omitempty"`
	OnlyInB []metrics.Signature `json:"failures_only_in_b,omitempty"`
}

func failuresOnlyIn(own, other []metrics.Record) []metrics.Signature {
	signatures := func(records []metrics.Record) map[metrics.Signature]bool {
		all := map[metrics.Signature]bool{}
		for _, r := range records {
			for _, s := range r.Failures() {
				all[s.Signature] = true
			}
		}
		return all
	}
	ofOther := signatures(other)
	return slices.DeleteFunc(slices.Sorted(maps.Keys(signatures(own))), func(s metrics.Signature) bool { return ofOther[s] })
}

func (env Env) compare(c *cli.Context) error {
	a, err := readComparableRun(c.Args().Get(0))
	if err != nil {
		return err
	}
	b, err := readComparableRun(c.Args().Get(1))
	if err != nil {
		return err
	}
	comparison := runComparison{
		Comparison: metrics.Compare(a.Records, b.Records), OnlyInA: failuresOnlyIn(a.Records, b.Records), OnlyInB: failuresOnlyIn(b.Records, a.Records),
	}
	comparison.A, comparison.B = a.Path, b.Path
	comparison.Differs = append(comparison.Differs, differentSettings(a.Facts.Config, b.Facts.Config)...)
	if c.String(flagOutput) == formatJSON {
		err = printJSON(env.Stdout, comparison)
	} else {
		err = printComparison(env.Stdout, comparison)
	}
	if err != nil {
		return outputError(err)
	}
	if c.Bool(flagFailOnWorse) && comparison.Worse() {
		return &failure{status: exitFail}
	}
	return nil
}

func readComparableRun(path string) (reports.StoredRun, error) {
	run, err := reports.ReadRun(path)
	if err == nil {
		err = run.ReadError
	}
	if err == nil && len(run.Records) == 0 {
		err = fmt.Errorf("it has no cycles to compare")
	}
	if err != nil {
		return run, unreadableRun(path, err)
	}
	return run, nil
}

// unimportantSettings do not affect the results of a cycle.
var unimportantSettings = []string{
	"id", "seed", "cycles", "first", "parallel", "binary", "faults", "fail_fast", "attempt", "stop_when", "seed_loss", "started_at",
	"checkers", "system_version", "regressions",
}

func differentSettings(a, b any) []string {
	settingsA, settingsB := settings(a), settings(b)
	names := maps.Clone(settingsA)
	maps.Copy(names, settingsB)
	var different []string
	for _, name := range slices.Sorted(maps.Keys(names)) {
		if !slices.Contains(unimportantSettings, name) && settingsA[name] != settingsB[name] {
			different = append(different, fmt.Sprintf("%s %s | %s", name, orDash(settingsA[name]), orDash(settingsB[name])))
		}
	}
	return different
}

// settings returns the JSON text of each setting of a campaign.
func settings(config any) map[string]string {
	texts := map[string]string{}
	raw, _ := config.(json.RawMessage)
	var values map[string]any
	if json.Unmarshal(raw, &values) == nil {
		for name, value := range values {
			text, _ := json.Marshal(value) // the same for any indentation and order of keys
			texts[name] = string(text)
		}
	}
	return texts
}

func printComparison(out io.Writer, c runComparison) error {
	fmt.Fprintf(out, "A  %s\nB  %s\n", oneLine(c.A), oneLine(c.B))
	for _, difference := range c.Differs {
		fmt.Fprintf(out, "different setting: %s\n", oneLine(difference))
	}
	for _, signature := range c.OnlyInA {
		fmt.Fprintf(out, "only in A: %s\n", oneLine(string(signature)))
	}
	for _, signature := range c.OnlyInB {
		fmt.Fprintf(out, "only in B: %s\n", oneLine(string(signature)))
	}
	fmt.Fprintln(out)
	var rows [][]string
	for _, f := range c.Faults {
		fault := oneLine(f.Fault)
		if f.OnlyIn != "" {
			fault += " (only in " + f.OnlyIn + ")"
		}
		rows = append(rows,
			rateRow(fault, "failed attempts", f.Failed),
			rateRow(fault, "attempts with lost writes", f.Lossy),
			sampleRow(fault, "convergence p50/p95", f.Converge),
			sampleRow(fault, "write latency p50/p95", f.Latency))
	}
	if err := reports.PrintTable(out, []string{"FAULT", "MEASURE", "A", "B", "B - A", "P", ""}, rows); err != nil {
		return err
	}
	_, err := fmt.Fprintln(out, "\nRates have exact 95 % intervals. ~ no difference shown   ? nothing to compare")
	return err
}

func rateRow(fault, measure string, r metrics.RateComparison) []string {
	difference := unknown
	if r.Difference != nil {
		difference = fmt.Sprintf("%.2f %% to %.2f %%", r.Difference.Low*100, r.Difference.High*100)
	}
	return []string{fault, measure, formatRate(r.A), formatRate(r.B), difference, formatP(r.P), formatChange(r.Change)}
}

func formatRate(r metrics.Proportion) string {
	if r.N == 0 {
		return "0/0"
	}
	return fmt.Sprintf("%d/%d  %s to %s", r.K, r.N,
		stats.FormatPercent(r.Interval.Low, stats.Down), stats.FormatPercent(r.Interval.High, stats.Up))
}

func sampleRow(fault, measure string, s metrics.SampleComparison) []string {
	difference := unknown
	if s.A.P50 != nil && s.B.P50 != nil {
		difference = fmt.Sprintf("%+.1f ms", *s.B.P50-*s.A.P50)
	}
	return []string{fault, measure, formatSample(s.A), formatSample(s.B), difference, formatP(s.P), formatChange(s.Change)}
}

func formatSample(s metrics.Sample) string {
	return fmt.Sprintf("%s / %s ms  n=%d", formatDecimal(s.P50, 1), formatDecimal(s.P95, 1), s.N)
}

func formatP(p *float64) string {
	switch {
	case p == nil:
		return unknown
	case *p < 0.001:
		return "<0.001"
	}
	return strconv.FormatFloat(*p, 'f', 3, 64)
}

func formatChange(c metrics.Change) string {
	if c == metrics.NoDifference {
		return "~ no difference shown"
	}
	return string(c)
}
