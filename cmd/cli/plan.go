package cli

import (
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/urfave/cli/v2"

	"chaosctl/metrics"
	"chaosctl/reports"
	"chaosctl/runner"
	"chaosctl/runner/campaign"
	"chaosctl/runner/schedule"
)

const (
	flagClaim      = "claim"
	flagConfidence = "confidence"
	flagCycleTime  = "cycle-time"
	flagLike       = "like"
	flagLossy      = "lossy"
)

const planHelp = `A claim is the least fraction of cycles in which no acknowledged write is lost. It holds for each fault
separately. A campaign fails at the first lost write, whatever fraction the claim allows.

EXAMPLES
   chaosctl plan --claim 0.995 --confidence 0.95
   chaosctl plan --claim 0.999 --fault pause --fault partition --parallel 4 --cycle-time 900ms
   chaosctl plan --claim 0.995 --like runs/20261125T015025Z-7d3cded570efaad5 --output json`

// maxLossy bounds the length of a plan.
const maxLossy = 1000

func planCommand(env Env) *cli.Command {
	return &cli.Command{
		Name:        "plan",
		Usage:       "calculate how many cycles a claim about lost writes needs, and how long they take",
		Description: planHelp,
		Flags: []cli.Flag{
			&cli.Float64Flag{Name: flagClaim, Value: 0.995, Usage: "claim that at least `FRACTION` of cycles lose nothing"},
			&cli.Float64Flag{Name: flagConfidence, Value: metrics.ClaimConfidence, Usage: "make the claim with this `CONFIDENCE`"},
			&cli.IntFlag{Name: flagLossy, Value: 2, Usage: "plan for up to `N` cycles that lose a write"},
			&cli.StringSliceFlag{Name: flagFault, DefaultText: "one fault", Usage: "plan for `FAULT`; repeat the flag for more faults; all means every fault"},
			&cli.IntFlag{Name: flagParallel, Value: runner.DefaultParallel, Usage: "run `N` cycles at a time"},
			&cli.DurationFlag{Name: flagCycleTime, DefaultText: "unknown", Usage: "assume that a cycle takes `DURATION`"},
			&cli.StringFlag{Name: flagLike, Usage: "assume that a cycle takes as long as in `RUN`"},
			outputFlag(formatText, formatJSON),
		},
		Action: env.readOnly(env.plan),
	}
}

func (env Env) plan(c *cli.Context) error {
	options, err := env.planOptions(c)
	if err != nil {
		return err
	}
	plan, err := metrics.NewPlan(options)
	if err != nil {
		return usageError("%w", err)
	}
	if c.String(flagOutput) == formatJSON {
		return outputError(printJSON(env.Stdout, plan))
	}
	return outputError(printPlan(env.Stdout, plan))
}

// planOptions returns all errors of the flags together.
func (env Env) planOptions(c *cli.Context) (metrics.PlanOptions, error) {
	o := metrics.PlanOptions{
		Claim: c.Float64(flagClaim), Confidence: c.Float64(flagConfidence), Lossy: c.Int(flagLossy),
		Parallel: c.Int(flagParallel), Cycle: c.Duration(flagCycleTime),
	}
	planned, err := env.parseFaults(c.StringSlice(flagFault))
	errs := []error{err}
	check := func(ok bool, format string, args ...any) {
		if !ok {
			errs = append(errs, usageError(format, args...))
		}
	}
	check(o.Claim > 0 && o.Claim < 1, "--%s: %v must be between 0 and 1", flagClaim, o.Claim)
	check(o.Confidence > 0 && o.Confidence < 1, "--%s: %v must be between 0 and 1", flagConfidence, o.Confidence)
	check(o.Lossy >= 0 && o.Lossy <= maxLossy, "--%s: %d must be from 0 to %d", flagLossy, o.Lossy, maxLossy)
	check(o.Parallel >= 1, "--%s: %d must be at least 1", flagParallel, o.Parallel)
	check(!c.IsSet(flagCycleTime) || o.Cycle > 0, "--%s: %v must be above 0", flagCycleTime, o.Cycle)
	check(!c.IsSet(flagCycleTime) || !c.IsSet(flagLike), "--%s and --%s cannot be used together", flagCycleTime, flagLike)
	if err := errors.Join(errs...); err != nil {
		return o, err
	}
	for _, f := range planned {
		o.Faults = append(o.Faults, f.Name)
	}
	if c.IsSet(flagCycleTime) {
		o.Source = "--" + flagCycleTime
	}
	if c.IsSet(flagLike) {
		o.Cycle, o.Source, err = measuredCycleTime(c.String(flagLike), planned)
	}
	return o, err
}

// measuredCycleTime returns the mean time of a run's cycles with the planned faults, or of all its cycles
// if none is planned.
func measuredCycleTime(path string, planned []schedule.Schedule) (mean time.Duration, source string, err error) {
	run, err := reports.ReadRun(path)
	if err != nil {
		return 0, "", unreadableRun(path, err)
	}
	records := run.Records
	if len(planned) > 0 {
		records = nil
	}
	for _, fault := range planned {
		matching := slices.DeleteFunc(slices.Clone(run.Records), func(r metrics.Record) bool { return r.FaultSpec != fault.String() })
		if len(matching) == 0 {
			return 0, "", usageError("--%s: %s has no cycle of %v: use --%s", flagLike, path, fault, flagCycleTime)
		}
		records = append(records, matching...)
	}
	mean = metrics.MeanCycle(records)
	if mean <= 0 {
		return 0, "", usageError("--%s: the records of %s have no durations: use --%s", flagLike, path, flagCycleTime)
	}
	return mean, fmt.Sprintf("the mean of %d cycles of %s", len(records), path), nil
}

func printPlan(out io.Writer, p metrics.Plan) error {
	severalFaults, perFault := len(p.Faults) > 1, ""
	header := []string{"CYCLES WITH LOST WRITES", "CYCLES NEEDED", "TIME"}
	if severalFaults {
		perFault = fmt.Sprintf(", for each of %d faults", len(p.Faults))
		header = slices.Insert(header, 2, "FOR ALL FAULTS")
	}
	fmt.Fprintf(out, "To claim with %s %% confidence that at least %s %% of cycles lose no acknowledged write%s:\n\n",
		formatPercent(p.Confidence), formatPercent(p.Claim), perFault)
	var rows [][]string
	for _, need := range p.Needs {
		row := []string{strconv.Itoa(need.Lossy), strconv.Itoa(need.Cycles), formatSeconds(need.DurationS)}
		if severalFaults {
			row = slices.Insert(row, 2, strconv.Itoa(need.Total))
		}
		rows = append(rows, row)
	}
	if err := reports.PrintTable(out, header, rows); err != nil {
		return err
	}
	note := fmt.Sprintf("Use --%s or --%s to estimate the time.", flagCycleTime, flagLike)
	if p.CycleMS != nil {
		note = fmt.Sprintf("A cycle takes %.0f ms (%s); %d run at a time.", *p.CycleMS, p.Source, p.Parallel)
	}
	_, err := fmt.Fprintf(out, "\n%s\n", note)
	return err
}

// formatPercent prints a fraction from a flag with all its digits.
func formatPercent(fraction float64) string {
	return strconv.FormatFloat(math.Round(fraction*1e10)/1e8, 'f', -1, 64)
}

func formatSeconds(seconds *float64) string {
	if seconds == nil {
		return unknown
	}
	d := time.Duration(*seconds * float64(time.Second))
	if d >= time.Second {
		d = d.Round(time.Second)
	}
	return d.String()
}

// parseFaults parses schedules, and replaces "all" by every fault.
func (env Env) parseFaults(texts []string) ([]schedule.Schedule, error) {
	var parsed []schedule.Schedule
	var errs []error
	for _, text := range texts {
		names := []string{text}
		if text == campaign.AllFaults {
			names = nil
			for _, kind := range env.Registry.Faults {
				if !kind.Spec.Action {
					names = append(names, kind.Spec.Name)
				}
			}
		}
		for _, name := range names {
			s, err := schedule.Parse(env.Registry.Faults, name)
			parsed, errs = append(parsed, s), append(errs, err)
		}
	}
	return parsed, errors.Join(errs...)
}
