package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/metrics"
	"chaosctl/reports"
	"chaosctl/runner"
	"chaosctl/runner/campaign"
	"chaosctl/runner/catalog"
	"chaosctl/runner/event"
	"chaosctl/runner/schedule"
	"chaosctl/runner/tools/crashpoints"
	"chaosctl/runner/tools/crashpoints/crashnode"
	"chaosctl/runner/tools/journal"
)

const (
	flagPoint        = "point"
	flagIncludeStart = "include-start"
	flagWholeAppends = "whole-appends"
	flagCrashesOnly  = "crashes-only"
	crashPointsName  = "crash-points"
)

// defaultRecordFor is how long a recording waits for rare file operations.
const defaultRecordFor = 15 * time.Second

func crashPointsCommand(env Env) *cli.Command {
	return &cli.Command{
		Name:      crashPointsName,
		Usage:     "interrupt a command, a migration or one node at each step, and check what is left",
		ArgsUsage: "[FOLDER | -- COMMAND...]",
		Description: `Without a COMMAND, it tests one node of a service. It records a workload, a recovery and a clean stop, and then
gives the system calls on files a power cut, a kill, an error and a full disk. After each, the node must start
with all that it has acknowledged. With the FOLDER of an earlier run, it uses that recording again.

With a COMMAND, it runs that many times in the current folder, discards all its changes of files, and refuses its
connections to servers outside the run. It tries Ctrl-C, a kill and a power cut at the system calls that change a
file, a full disk at those that need space, and an error at each sync. Of many alike calls, it tries a sample. The
result goes to ~/.cache/chaosctl, unless --out is given.

With --system and a COMMAND, such as a migration or a batch job, the command can reach only a new cluster. Around
each commit, it is killed, loses its connection or gets an error. Its next run must succeed, and leave the schema
and the data of an undisturbed run. SYSTEM is postgres, mariadb, mysql, or a description with such a role.

EXAMPLES
   chaosctl crash-points -- ruff format app.py
   chaosctl crash-points --check 'git fsck' -- git commit -am x
   chaosctl crash-points --system db.yaml -- python manage.py migrate
   chaosctl crash-points --system etcd
   chaosctl crash-points --system my-service.yaml --writes 20 --include-start
   chaosctl crash-points runs/crash-points/ID --point 17

EXIT STATUS
   0 pass   1 fail   2 usage error   3 inconclusive   4 refused, nothing was started
   130, 143 interrupted`,
		Flags: append([]cli.Flag{
			&cli.StringFlag{Name: flagSystem, Value: env.Registry.Systems[0].Name, Usage: "test `SYSTEM`: a name from chaosctl systems, or a file that describes your own service"},
			binFlag(), setFlag(),
			&cli.IntFlag{Name: flagWrites, Value: runner.DefaultWrites, DefaultText: "until rare file operations", Usage: "record `N` writes before the restart, and check every flush"},
			&cli.DurationFlag{Name: flagFor, Value: defaultRecordFor, Usage: "record a service for at most `DURATION`, or check the points of a command for that long", DefaultText: "15s for a service; 20s to 5m for a command"},
			&cli.IntFlag{Name: flagConcurrency, Value: 1, Usage: "use `N` concurrent clients"},
			&cli.StringFlag{Name: flagWorkload, Value: catalog.DefaultWorkload, DefaultText: ofSystem(catalog.DefaultWorkload), Usage: "record `WORKLOAD`: one on rows, or the operations of an application"},
			&cli.StringFlag{Name: flagGuarantees, DefaultText: "those of the system", Usage: "check these `GUARANTEES`"},
			&cli.BoolFlag{Name: flagIncludeStart, DisableDefaultText: true, Usage: "also cut the power while the program starts on its empty directory"},
			&cli.BoolFlag{Name: flagWholeAppends, DisableDefaultText: true, Usage: "never tear appended data, like ext4 with its default options"},
			&cli.BoolFlag{Name: flagCrashesOnly, DisableDefaultText: true, Usage: "make no call of the node fail"},
			&cli.IntFlag{Name: flagPoint, DefaultText: "all", Usage: "check only the crash point `N`"},
			&cli.BoolFlag{Name: flagFailFast, DisableDefaultText: true, Usage: "stop at the first failed point"},
			&cli.StringFlag{Name: flagSeed, DefaultText: "random", Usage: "derive every random choice from `HEX`"},
			&cli.StringFlag{Name: flagOut, Value: campaign.DefaultOut, Usage: "store the run in `FOLDER`/crash-points"},
			&cli.StringFlag{Name: flagID, DefaultText: "time and seed", Usage: "use `NAME` for the folder of the run"},
			&cli.BoolFlag{Name: flagQuiet, Aliases: []string{"q"}, DisableDefaultText: true, Usage: "print no progress"},
			allowFlag(), outputFlag(formatText, formatJSON, formatJSONL, formatJUnit),
		}, commandSweepFlags()...),
		Before: argumentCount(0, 0, "a folder or a command"),
		Action: commandSweeper{env}.dispatchCrashPoints,
	}
}

// crashPointsTask returns the task of the flags, or that of a stored run.
func (env Env) crashPointsTask(c *cli.Context) (t crashpoints.Task, _ *campaign.Plan, err error) {
	if c.Args().Present() {
		for _, name := range c.LocalFlagNames() {
			if !slices.Contains([]string{flagPoint, flagFailFast, flagOutput, flagQuiet, "q", flagSet}, name) {
				return t, nil, usageError("--%s cannot be used with a folder: a recording is repeated with its own settings", name)
			}
		}
		if t, err = crashpoints.Open(c.Args().First()); err != nil {
			return t, nil, &failure{exitUsage, codeNoRun, err}
		}
		t.Campaign.FailFast = c.Bool(flagFailFast)
		plan, err := campaign.OpenRecorded(env.Registry, t.Campaign, systemSettings(c))
		if err == nil {
			t.Campaign = plan.Campaign
		}
		return t, plan, err
	}
	switch limit := c.Duration(flagFor); {
	case c.IsSet(flagWrites) && c.IsSet(flagFor):
		return t, nil, usageError("--%s cannot be used with --%s: each sets the length of the recording", flagFor, flagWrites)
	case limit < time.Second || limit > schedule.MaxRecord:
		return t, nil, usageError("--%s: %v must be from 1s to 1h", flagFor, limit)
	case !c.IsSet(flagWrites):
		t.For = limit
	}
	q := request(c)
	q.For, q.Explicit = 0, slices.DeleteFunc(q.Explicit, func(name string) bool { return name == flagFor })
	q.Faults, q.Nodes, q.Quorum, q.Reuse, q.Concurrency = []string{"none"}, 1, 1, 1, c.Int(flagConcurrency)
	q.Out = filepath.Join(q.Out, crashPointsName)
	if _, r, err := q.Resolve(env.Registry); err == nil && !r.Labs[0].IsDisposable() {
		return t, nil, usageError("--%s: %s is an existing service, and its disks belong to its owner", flagSystem, q.System)
	}
	p, err := env.newPlan(c, q)
	if err != nil {
		return t, nil, err
	}
	t.Campaign, t.Dir, t.IncludeStart, t.TearsAppends = p.Campaign, p.Dir, c.Bool(flagIncludeStart), !c.Bool(flagWholeAppends)
	t.Errors = !c.Bool(flagCrashesOnly)
	t.FullDisk = t.Errors
	t.Campaign.Regressions = nil
	return t, p, nil
}

func (env Env) crashPoints(c *cli.Context) error {
	task, plan, err := env.crashPointsTask(c)
	if err != nil {
		return err
	}
	if task.Point = c.Int(flagPoint); c.IsSet(flagPoint) && task.Point < 1 {
		return usageError("--%s: %d must be at least 1", flagPoint, task.Point)
	}
	if err := env.fetchImages(c, &plan.Campaign, plan.Service); err != nil {
		return err
	}
	task.Campaign.Images = plan.Images
	if err := checkCrashPoints(c.Context, plan.Plan); err != nil {
		return err
	}
	if plan, err = campaign.NewSweep(plan, task); err != nil {
		return err
	}
	if err := plan.Preflight(c.Context); err != nil {
		return err
	}
	report, err := runCrashPoints(c, env, plan, task)
	switch {
	case report.Total == 0:
		return err
	case task.Point > report.Total+report.LiveTotal:
		return usageError("--%s: %d must be from 1 to %d, the number of crash points", flagPoint, task.Point, report.Total+report.LiveTotal)
	}
	return errors.Join(err, outputError(env.showCrashPoints(c, report, task)), verdictFailure(report.Verdict))
}

func (env Env) showCrashPoints(c *cli.Context, report crashpoints.Report, task crashpoints.Task) error {
	if c.String(flagOutput) == formatJSON {
		return printJSON(env.Stdout, report)
	}
	return env.printCrashPoints(env.Stdout, report, task)
}

// runCrashPoints runs the campaign of a task, derives the report from its events, and stores that. Until then, a journal has the events.
func runCrashPoints(c *cli.Context, env Env, plan *campaign.Plan, task crashpoints.Task) (crashpoints.Report, error) {
	report := crashpoints.NewReport(task, plan.Service.Name)
	var progress func(crashpoints.Point, int)
	var taskErr error
	writer := journal.New(plan.Dir)
	options := campaign.Options{
		Begin: func() {
			writer.Append(event.Event{}) // the run may be killed while it records
			progress = env.crashPointsProgress(task, c.Bool(flagQuiet))
			if !task.IsRepeat {
				taskErr = outputError(task.Store(plan.Plan))
			}
		},
		Handle: func(e event.Event) error {
			if e.Type == event.ShardDied {
				return errors.New(e.Error)
			}
			if e.Step != nil {
				writer.Append(e)
			}
			point, err := report.Add(e)
			if point != nil && point.Skipped == "" {
				progress(*point, report.Total+report.LiveTotal)
			}
			return cmp.Or(taskErr, err)
		},
	}
	var result runner.Result
	signal, err := env.withSignals(c.Context, func(ctx context.Context) (err error) {
		options.Stop = ctx.Done()
		result, err = plan.Run(context.WithoutCancel(ctx), options)
		return err
	})
	report.Conclude(task)
	if failures := result.Summary.Failures; len(failures) > 0 {
		report.Reproducer = failures[0].Reproducer
	}
	var storeErr error
	if !task.IsRepeat && report.Total > 0 && task.Point <= report.Total+report.LiveTotal {
		storeErr = outputError(report.Store())
	}
	if err == nil && storeErr == nil {
		storeErr = outputError(journal.Remove(plan.Dir))
	}
	if signal != nil {
		return report, errors.Join(interrupted(signal), storeErr)
	}
	return report, errors.Join(cmp.Or(err, stopFailure(result.StopReason, nil)), storeErr)
}

// checkCrashPoints returns why the plan or the host does not suit.
func checkCrashPoints(ctx context.Context, plan *runner.Plan) error {
	if !plan.Place.Can(lab.LocalProcesses) {
		return usageError("%s needs a node of its own on this host, and %s runs elsewhere", crashPointsName, plan.Service.Name)
	}
	if r := plan.FirstRunner(); !crashnode.Suits(r.Server, r.Workload.Family) {
		return usageError("--%s: %s is a workload on %s; %s needs one on rows, or an application with an invariant that has each",
			flagWorkload, plan.Workload, r.Workload.Family, crashPointsName)
	}
	cut, err := fault.Parse(plan.Registry.Faults, "power_cut(torn=true)")
	if err == nil {
		err = cut.Preflight(ctx, plan.Place.Host)
	}
	return cmp.Or(err, crashpoints.CheckDisk(plan.Service, plan.Place.Host))
}

// crashPointsProgress prints each failed point, and a line per second otherwise.
func (env Env) crashPointsProgress(task crashpoints.Task, isQuiet bool) func(crashpoints.Point, int) {
	var last time.Time
	hasExplained := false
	if !isQuiet && !task.IsRepeat {
		fmt.Fprintln(env.Stderr, "Recording the workload")
	}
	return func(p crashpoints.Point, total int) {
		if !isQuiet && (p.Verdict != metrics.Pass || time.Since(last) >= time.Second) {
			last = time.Now()
			fmt.Fprintf(env.Stderr, "point=%d/%d flush=%d torn=%v acknowledged=%d result=%v fault=%s phase=%q\n",
				p.Number, total, p.Flush, p.IsTorn, p.Acknowledged, p.Verdict, p.Fault, p.Phase)
		}
		if !isQuiet && !hasExplained && len(p.Findings) > 0 && task.Point == 0 { // the run is slow if the node hangs at every point
			hasExplained = true
			fmt.Fprintf(env.Stderr, "  %s\n  Ctrl-C or --fail-fast ends the run with the result so far\n", oneLine(p.Findings[0].Reason))
		}
	}
}

// shownFiles is the number of unsynced files that the result names for a point.
const shownFiles = 4

func (env Env) printCrashPoints(out io.Writer, r crashpoints.Report, task crashpoints.Task) error {
	var text strings.Builder
	style := env.terminalStyle()
	fmt.Fprintf(&text, "%s  %s\n  %s: %d acknowledged writes, %d flushes; %.1f points per second\n",
		style.Paint(r.Verdict, strings.ToUpper(r.Verdict.String())), oneLine(r.Summary), oneLine(r.System), r.Writes, r.Flushes, r.PointsPerSecond)
	fmt.Fprintf(&text, "  rare file operations: %s\n", oneLine(r.RareOperations()))
	if live := r.LiveCoverage(); live != "" && task.Point == 0 {
		fmt.Fprintf(&text, "  %s\n", oneLine(live))
	}
	if r.Skipped > 0 {
		fmt.Fprintf(&text, "  %d further points were skipped; --%s checks every flush\n", r.Skipped, flagWrites)
	}
	if r.Limit != "" {
		fmt.Fprintf(&text, "  %s\n", oneLine(r.Limit))
	}
	if r.Note != "" {
		fmt.Fprintf(&text, "  %s\n", oneLine(r.Note))
	}
	next := fmt.Sprintf("Result     %s\n", r.File())
	var shown []string // the first point of each checker and fault, with and without a torn append
	for _, p := range slices.Concat(r.Points, r.LivePoints) {
		if len(p.Findings) == 0 {
			continue
		}
		kind := fmt.Sprint(p.Findings[0].Checker, p.Fault, p.NeedsTornAppend)
		if slices.Contains(shown, kind) && p.Number != r.FirstLostWrite {
			continue
		}
		if shown = append(shown, kind); len(shown) == 1 {
			if next += fmt.Sprintf("Log        %s\n", p.Log); task.HasRecording() {
				next += fmt.Sprintf("Repeat     chaosctl %s %s --%s %d\n", crashPointsName, reports.ShellQuote(task.Dir), flagPoint, p.Number)
			}
		}
		fmt.Fprintf(&text, "\n%s first at %s\n", style.Sign(p.Verdict), oneLine(p.String()))
		if p.NeedsTornAppend {
			fmt.Fprintf(&text, "    it needs a torn append to %s: the same point passes without the tear\n", oneLine(strings.Join(p.TornAppends, ", ")))
		}
		if !p.NeedsTornAppend { // otherwise the line above has named the files
			for _, file := range p.Unsynced[:min(len(p.Unsynced), shownFiles)] {
				fmt.Fprintf(&text, "    %s\n", oneLine(file.String()))
			}
		}
		for _, f := range p.Findings {
			fmt.Fprintf(&text, "    %s: %s\n", oneLine(f.Checker), oneLine(f.Reason))
		}
	}
	if r.Reproducer != "" {
		next += fmt.Sprintf("Explain    %s\n", env.showRunCommand(filepath.Dir(filepath.Dir(r.Reproducer))))
		next += fmt.Sprintf("Test a fix %s\n", replayCommandLine(env, r.Reproducer))
	}
	_, err := fmt.Fprintf(out, "%s\n%s", text.String(), next)
	return err
}
