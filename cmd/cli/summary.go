package cli

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"chaosctl/metrics"
	"chaosctl/reports"
	"chaosctl/runner"
	"chaosctl/runner/event"
	"chaosctl/runner/tools/releasetest/phases"
)

// printResult prints the summary of a campaign. With jsonl, the records have already been printed.
func (env Env) printResult(c *cli.Context, result runner.Result, dir string) error {
	s, format := result.Summary, c.String(flagOutput)
	if format == formatJSONL || c.Bool(flagQuiet) && s.Verdict == metrics.Pass {
		return nil
	}
	switch format {
	case formatJSON:
		return printJSON(env.Stdout, s)
	case formatJUnit:
		return reports.WriteJUnit(env.Stdout, s)
	}
	style := env.style(s, dir)
	style.Dir = shortPath(dir)
	if result.StopReason != nil && result.StopReason.Code == event.Interrupted {
		style.Resume = env.resumeCommand(absolute(dir))
		if s.Verdict != metrics.Fail {
			style.Reproduce, style.Explain = "", "" // only the interrupted cycles did not pass
		}
	}
	return env.printText(env.Stdout, s, dir, style, c.Bool(flagVerbose))
}

// printText prints one screen, or all checks and tables.
func (env Env) printText(out io.Writer, s metrics.Summary, run string, style reports.Style, verbose bool) error {
	if verbose {
		return reports.PrintSummary(out, s, style)
	}
	screen := env.resultStyle(s, run, style)
	screen.IsTerminal = env.StdoutTTY
	if style.Reproduce+style.Explain == "" {
		screen.Command = nil
	}
	return reports.PrintResult(out, s, screen)
}

// style adapts a summary to the terminal and adds the commands that reproduce and explain a failure.
func (env Env) style(s metrics.Summary, dir string) reports.Style {
	style, dir := env.terminalStyle(), absolute(dir)
	worst := worstFault(s)
	if s.Verdict == metrics.Fail && !isExplainedByCycle(s, worst, dir) {
		style.Explain = env.showRunCommand(dir)
	}
	if worst == nil {
		return style
	}
	fault, cycle := worst.FaultSpec, worst.WorstCycle
	if len(s.Failures) > 0 && s.Failures[0].Verdict == metrics.Fail && !s.Failures[0].Known {
		fault, cycle = s.Failures[0].Fault, s.Failures[0].Cycle
	}
	if exists(filepath.Join(dir, reports.CampaignFile)) {
		style.Reproduce = fmt.Sprintf("%s replay %s --fault %s --cycle %d", env.program(), reports.ShellQuote(dir), reports.ShellQuote(fault), cycle)
	}
	if files, err := reports.HistoryFiles(dir); style.Explain == "" && err == nil && len(files) > 0 {
		style.Explain = env.showCommandLine(dir, fault, cycle)
	}
	return style
}

// isExplainedByCycle reports whether a failure has no other reason than a failed cycle, such as a missed gate or another phase.
func isExplainedByCycle(s metrics.Summary, worst *metrics.FaultSummary, dir string) bool {
	isReleaseGate := exists(filepath.Join(dir, reports.PhaseFile(phases.ChaosPhase, "")))
	isMissed := func(g metrics.GateResult) bool { return g.Verdict == metrics.Fail }
	return !isReleaseGate && worst != nil && worst.Deciding().Fail > 0 && !slices.ContainsFunc(s.Gates, isMissed)
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// absolute returns a path for commands that are copied to another folder.
func absolute(path string) string {
	if full, err := filepath.Abs(path); err == nil {
		return full
	}
	return path
}

func (env Env) terminalStyle() reports.Style {
	return reports.Style{
		Color:   env.StdoutTTY && env.Getenv("NO_COLOR") == "" && env.Getenv("TERM") != "dumb",
		ASCII:   !env.hasUnicode(),
		Program: env.program(),
	}
}

// hasUnicode reads the locale. The first variable that is set decides (POSIX.1-2024, 8.2).
func (env Env) hasUnicode() bool {
	for _, name := range []string{"LC_ALL", "LC_CTYPE", "LANG"} {
		if locale := strings.ToLower(env.Getenv(name)); locale != "" {
			return strings.Contains(locale, "utf-8") || strings.Contains(locale, "utf8")
		}
	}
	return false
}

func (env Env) resumeCommand(dir string) string {
	return env.program() + " run --resume " + reports.ShellQuote(dir)
}

// program names this program in commands for the user. A program with extensions needs itself to repeat a campaign.
func (env Env) program() string {
	if len(env.Args) == 0 || filepath.Base(env.Args[0]) == "chaosctl" {
		return "chaosctl"
	}
	return reports.ShellQuote(env.Args[0])
}

// worstFault returns the fault with the worst cycle, or nil if every cycle passed.
func worstFault(s metrics.Summary) *metrics.FaultSummary {
	var worst *metrics.FaultSummary
	for i, f := range s.Faults {
		if f.WorstCycle > 0 && (worst == nil || metrics.Merge(worst.Deciding().Worst(), f.Deciding().Worst()) != worst.Deciding().Worst()) {
			worst = &s.Faults[i]
		}
	}
	return worst
}
