package cli

import (
	"cmp"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"github.com/shirou/gopsutil/v3/host"
	"github.com/urfave/cli/v2"

	"chaosctl/internal/cli/termtext"
	"chaosctl/internal/input/secret"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/reports"
	"chaosctl/reports/evaluation"
	"chaosctl/reports/timeline"
	"chaosctl/runner/campaign"
	"chaosctl/runner/tools/archive"
)

const (
	formatArchive = "archive"
	flagWithData  = "with-data"
)

// reportLines is the length of the story in a report.
const reportLines = 50

func exportArchive(env Env, c *cli.Context) error {
	run := c.Args().First()
	if env.StdoutTTY {
		return usageError("--%s %s writes a compressed file: redirect it, as in >bug.tar.gz", flagFormat, formatArchive)
	}
	stored, err := campaign.OpenToPack(env.Registry, run, pluginDirs(c))
	if err != nil {
		return err
	}
	env.warn(stored.Warnings)
	f, err := campaign.FindFailure(stored, campaign.Selection{Fault: c.String(flagFault), Cycle: c.Int(flagCycle)})
	if errors.Is(err, campaign.ErrNoFailure) {
		return &failure{exitUsage, codeNoRun, fmt.Errorf("%s has %w to pack", run, err)}
	}
	if err != nil {
		return err
	}
	a, err := archive.New(f, c.Bool(flagWithData))
	if errors.Is(err, archive.ErrNoData) {
		return usageError("--%s: %v: only the example of a failure has it, and with secrets only after run --%s", flagWithData, err, flagKeepData)
	}
	if err != nil {
		return unreadableRun(run, err)
	}
	report, err := bugReport(f, a)
	if err != nil {
		return unreadableRun(run, err)
	}
	a.AddReport(report.Markdown())
	if changed := campaign.ChangedInputs(stored); len(changed) > 0 {
		env.warn([]error{fmt.Errorf("changed since the failure, so the archive may not replay it: %s", strings.Join(changed, ", "))})
	}
	for _, line := range slices.Concat(listArchive(a), listSuspects(a)) {
		fmt.Fprintln(env.Stderr, oneLine(line))
	}
	return outputError(a.Write(termtext.Unguarded(env.Stdout), env.Now()))
}

func listArchive(a *archive.Archive) (lines []string) {
	for _, e := range a.Entries {
		remark := ""
		if e.IsRedacted {
			remark = ", redacted"
		}
		if e.IsFile() {
			lines = append(lines, fmt.Sprintf("packed    %s (%d bytes%s)", e.Name, e.Size, remark))
		}
	}
	for _, left := range a.LeftOut {
		lines = append(lines, fmt.Sprintf("left out  %s: %s", left.Name, left.Reason))
	}
	return lines
}

// suspectsInFull is the number of suspect lines of one file that are listed with their reasons.
const suspectsInFull = 20

// listSuspects is for the sender alone. In the report, it would lead a stranger to the credentials.
func listSuspects(a *archive.Archive) (lines []string) {
	for _, e := range a.Entries {
		inFull := min(len(e.Suspects), suspectsInFull)
		for _, s := range e.Suspects[:inFull] {
			lines = append(lines, fmt.Sprintf("review    %s:%d: %s", e.Name, s.Line, s.Reason))
		}
		if others := e.Suspects[inFull:]; len(others) > 0 {
			numbers := each.Map(others, func(s archive.Suspect) string { return strconv.Itoa(s.Line) })
			lines = append(lines, fmt.Sprintf("review    %s: also the lines %s", e.Name, strings.Join(numbers, ", ")))
		}
	}
	return lines
}

func bugReport(f *campaign.Failure, a *archive.Archive) (reports.BugReport, error) {
	example, file := f.Example(), a.Reproducer
	info, h, err := reports.ReadCycle(f.Plan.Dir, reports.CycleSelector{Cycle: example.Cycle, Faults: []string{example.FaultSpec}})
	if err != nil {
		return reports.BugReport{}, err
	}
	var story strings.Builder
	t := evaluation.Explain(f.Plan.Dir, info, &h, timeline.Options{Checkers: f.Plan.Registry.Checkers})
	t.OtherKeys = nil // the archive has no history in which to look them up
	if err := reports.PrintTimeline(&story, a.RedactTimeline(t), reports.TimelineStyle{Lines: reportLines}); err != nil {
		return reports.BugReport{}, err
	}
	kernel, _ := host.KernelVersion() // the report then lacks it
	r := reports.BugReport{
		Title: file.ID().Heading(file.Title),
		Facts: [][2]string{
			{"Service", metrics.Service{Name: file.System.Name, Version: file.System.Version}.String()},
			{"Found by", cmp.Or(example.WrittenBy, "an unknown build of chaosctl")},
			{"Exported on", strings.TrimSpace("Linux "+kernel) + ", " + runtime.GOARCH},
			{"Signature", string(file.Signature)},
			{"Schedule", file.Schedule},
			{"Rate", fmt.Sprintf("it failed in %d of %d cycles", file.Failed, file.Cycles)},
		},
		Story: story.String(),
	}
	r = r.Map(func(text string) string { return strings.ReplaceAll(a.Redact(text), f.Plan.Dir+"/", "") })
	r.Files = listArchive(a) // these parts quote no service, but "token=VALUE" looks like a credential
	r.Commands, r.Notes = replayAdvice(f, a)
	return r, nil
}

// replayAdvice names what a maintainer must add to a replay.
func replayAdvice(f *campaign.Failure, a *archive.Archive) (commands, notes []string) {
	system := a.Reproducer.System
	arguments := archive.ReproducerFile
	if system.Program.Path != "" {
		arguments += " --bin PATH/" + reports.ShellQuote(system.Program.Path)
	}
	if system.NextProgram.Path != "" {
		arguments += " --bin-next PATH/" + reports.ShellQuote(system.NextProgram.Path)
	}
	secrets := each.Map(f.Plan.SecretSources, func(s secret.Source) string { return s.Name })
	credentials := f.Plan.Credentials()
	for name := range f.Plan.Set {
		if credentials.InVar(name) {
			secrets = append(secrets, name)
		}
	}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(slices.Concat(system.Withheld, secrets)))) {
		arguments += " --set " + reports.ShellQuote(name+"=VALUE")
	}
	notes = []string{"The replay ends with status 1 if the failure happens again, and with 0 once it is fixed."}
	if slices.Equal(a.Reproducer.CutOn, []string{history.DriveDisk}) {
		notes = append(notes, "It was found on the simulated drive, which needs root.")
	}
	if len(system.Withheld)+len(secrets) > 0 {
		notes = append(notes, "The commands lack the secrets. Replace each VALUE by one that suits your service.")
	}
	return []string{"chaosctl replay " + arguments, "chaosctl minimize " + arguments}, notes
}
