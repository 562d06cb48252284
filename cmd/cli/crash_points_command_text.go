package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"chaosctl/cluster/hook/confine"
	"chaosctl/internal/cli/termtext"
	"chaosctl/metrics"
	"chaosctl/reports"
	"chaosctl/runner/tools/crashcommand"
)

// sweepText is the result of a command's sweep for people. Names and output of the command stay text in it.
type sweepText struct {
	strings.Builder
	env    Env
	report *crashcommand.Report
}

const (
	sweepLabelWidth = 13
	sweepTextWidth  = 80 - sweepLabelWidth
)

// line prints a text that a user may copy, without a break.
func (t *sweepText) line(label, text string) {
	fmt.Fprintf(t, "%-*s%s\n", sweepLabelWidth, label, oneLine(text))
}

// row prints texts beside one label. In a log, each keeps its line.
func (t *sweepText) row(label string, texts ...string) {
	for _, text := range texts {
		lines := []string{text}
		if t.env.StdoutTTY {
			lines = termtext.Wrap(oneLine(text), sweepTextWidth)
		}
		for _, line := range lines {
			t.line(label, line)
			label = ""
		}
	}
}

func (t *sweepText) heading(v metrics.Verdict, text string) {
	fmt.Fprintf(t, "%s  %s\n\n", t.env.terminalStyle().Paint(v, strings.ToUpper(v.String())), oneLine(text))
}

func (t *sweepText) print() error {
	_, err := fmt.Fprint(t.env.Stdout, t.String())
	return err
}

func (env commandSweeper) printCommandSweep(c *cli.Context, r *crashcommand.Report) error {
	switch c.String(flagOutput) {
	case formatJSON:
		return printJSON(env.Stdout, r)
	case formatJUnit:
		return reports.WriteJUnit(env.Stdout, r.Summarize())
	case formatJSONL:
		for _, record := range r.Records() {
			if err := newJSONEncoder(env.Stdout).Encode(record); err != nil {
				return err
			}
		}
		return nil
	}
	t := sweepText{env: env.Env, report: r}
	t.result()
	return t.print()
}

func (t *sweepText) result() {
	r := t.report
	t.heading(r.Verdict, r.Summary)
	if r.Checked > 0 {
		t.faults()
		t.problems()
		t.rule()
	}
	t.row("Output", r.Output...)
	t.stopped()
	t.row("Not judged", slices.DeleteFunc(slices.Clone(r.Doubts), func(doubt string) bool { return doubt == r.Summary })...)
	t.row("Note", r.Notes...)
	if r.Verdict == metrics.Fail {
		t.line("Explain", t.env.showRunCommand(r.Dir))
		t.line("Test a fix", t.env.program()+" replay "+reports.ShellQuote(r.Dir))
	} else {
		t.line("Result", r.Dir)
	}
}

func (t *sweepText) faults() {
	for _, fault := range t.report.AllFaults() {
		p := t.report.Example(fault)
		title := crashcommand.FaultTitle(fault)
		if p == nil {
			t.row(title, t.report.WhyUntried(fault))
			continue
		}
		alike, all := t.report.CountAlike(p)
		if p.IsKnown {
			t.row(title, fmt.Sprintf("%d of %d have known problems, and no other fails", alike, all))
			continue
		}
		if p.Verdict == metrics.Pass {
			t.row(title, fmt.Sprintf("%d of %d pass", alike, all))
			continue
		}
		t.row(title, fmt.Sprintf("%d of %d %v, such as point %d, %s:", alike, all, p.Verdict, p.Number, p.Moment()), p.Reason)
		if t.report.Check != "" && len(p.Damage) > 0 {
			t.row("", p.Damage[0].String())
		}
		if t.report.Check != "" && len(p.Differences) > 0 {
			t.row("", p.Differences[0])
		}
		t.tornAppends(p)
	}
	t.WriteString("\n")
}

// problems lists each with the entry that would accept it.
func (t *sweepText) problems() {
	const shown = 50
	all := t.report.Problems
	var entries []string
	for _, p := range all[:min(len(all), shown)] {
		label := "Known"
		if !p.IsKnown {
			label = "Problem"
			entries = append(entries, fmt.Sprintf("- signature: %q", p.Signature))
		}
		t.row(label, fmt.Sprintf("%s, at %d of the points, such as point %d", p.Signature, p.Points, p.First))
	}
	if len(all) > shown {
		t.row("", fmt.Sprintf("and %d more, which --output json lists", len(all)-shown))
	}
	advice := "put its line into a file for --" + flagKnown + ":"
	namesTable := func(p crashcommand.Tally) bool { return !p.IsKnown && p.Table != "" }
	switch {
	case t.report.System == "":
		advice = "use --" + flagIgnore + " PATH, or " + advice
	case slices.ContainsFunc(all, namesTable):
		advice = "use --" + flagIgnore + " TABLE, or " + advice
	}
	if len(entries) > 0 {
		t.row("To accept", advice)
	}
	for _, entry := range entries {
		t.line("", entry)
	}
	if len(all) > 0 {
		t.WriteString("\n")
	}
}

func (t *sweepText) tornAppends(p *crashcommand.Point) {
	if len(p.TornAppends) > 0 {
		t.row("", "the cut tore an append to "+p.TornAppends[0]+", which ext4 prevents by default; --"+flagWholeAppends+" leaves that out")
	}
}

func (t *sweepText) rule() {
	t.row("Rule", t.report.Rule)
	switch r := t.report; {
	case r.Check != "":
	case r.System == "":
		t.row("", "if the program recovers from a journal, judge it with --check")
	case len(r.LeftOut) > 0:
		const shown = 12
		names := strings.Join(r.LeftOut[:min(len(r.LeftOut), shown)], ", ")
		if len(r.LeftOut) > shown {
			names += fmt.Sprintf(" and %d more, which --output json lists", len(r.LeftOut)-shown)
		}
		t.row("Left out", "what differs between undisturbed runs: "+names)
	}
}

// stopped does not advise --allow, with which the faults would hit the real files.
func (t *sweepText) stopped() {
	var calls []string
	isOriginal := false
	for _, v := range t.report.Stopped {
		if v.Path != "" {
			calls = append(calls, v.Call+" of "+v.Path)
			isOriginal = isOriginal || confine.Contains(t.report.Source, v.Path)
		}
	}
	t.row("Stopped", calls...)
	switch {
	case isOriginal:
		t.row("", "your folder never changes: name its files by relative paths, or by $PWD")
	case len(calls) > 0 && t.report.Place == crashcommand.InOverlay:
		t.row("", "no overlay can cover a folder with a mount below it: let the command keep those files in $TMPDIR or in the current folder")
	case len(calls) > 0:
		t.row("", "to test those files, let the command keep them in the current folder, as with sh -c 'HOME=$PWD/home ...'")
	}
}

func storedPoint(r *crashcommand.Report, number int) (*crashcommand.Point, error) {
	i := slices.IndexFunc(r.Points, func(p crashcommand.Point) bool { return p.Number == number })
	if i < 0 {
		return nil, usageError("--%s: the run has not checked a crash point %d", flagCycle, number)
	}
	return &r.Points[i], nil
}

// showCommandSweep prints one point: the selected one, or the first that has not passed. Without either, it prints the result.
func (env commandSweeper) showCommandSweep(c *cli.Context, r *crashcommand.Report) (err error) {
	p := r.Example(c.String(flagFault))
	switch {
	case c.IsSet(flagKey), c.IsSet(flagNode):
		return usageError("--%s and --%s apply to a service, and not to a command", flagKey, flagNode)
	case c.IsSet(flagCycle):
		if p, err = storedPoint(r, c.Int(flagCycle)); err != nil {
			return err
		}
	case c.IsSet(flagFault) && p == nil:
		return usageError("--%s: the run has no crash point with %q; the faults are %s", flagFault, c.String(flagFault), strings.Join(r.Faults, ", "))
	case !c.IsSet(flagFault) && (p == nil || p.Verdict == metrics.Pass):
		return outputError(env.printCommandSweep(c, r))
	}
	if c.String(flagOutput) == formatJSON {
		return outputError(printJSON(env.Stdout, p))
	}
	t := sweepText{env: env.Env, report: r}
	t.point(p)
	return outputError(t.print())
}

func (t *sweepText) point(p *crashcommand.Point) {
	title := crashcommand.FaultTitle(p.Fault)
	t.heading(p.Verdict, fmt.Sprintf("point %d: %s %s", p.Number, title, p.Moment()))
	t.line("Command", t.report.CommandLine())
	t.line("Folder", t.report.Source)
	if p.Fault == crashcommand.DiskFull {
		t.row("Disk", fmt.Sprintf("%d bytes were free at the start", p.FreeBytes))
	}
	var calls, damage []string
	for _, c := range p.Calls {
		text := strings.TrimSuffix(c.String()+": "+c.Error, ": ")
		if c.IsHit {
			text += "  <- " + title
		}
		calls = append(calls, text)
	}
	if p.Request != "" {
		t.row("Requests", calls...)
	} else {
		t.row("Calls", calls...)
	}
	t.row("Ended with", append([]string{p.Ending}, p.Output...)...)
	if len(p.Unsynced) > 0 {
		t.row("Not synced", strings.Join(p.Unsynced, ", "))
	}
	for _, d := range p.Damage {
		damage = append(damage, d.String())
	}
	t.row("Left", damage...)
	t.tornAppends(p)
	if p.CheckEnding != "" {
		t.row("Check", append([]string{p.CheckEnding}, p.CheckOutput...)...)
	}
	if p.RerunEnding != "" {
		t.row("Next run", append([]string{p.RerunEnding}, p.RerunOutput...)...)
	}
	t.row("Differences", p.Differences...)
	for _, problem := range p.Problems {
		if !slices.Contains(damage, problem.Reason) && p.CheckEnding == "" && problem.Table == "" {
			t.row("Problem", problem.Reason)
		}
	}
	t.row("Note", p.Notes...)
	if p.Verdict == metrics.Inconclusive {
		t.row("Not judged", p.Reason)
	}
	t.rule()
	t.line("Other points", t.env.showRunCommand(t.report.Dir)+" --cycle N")
}
