package chaosctl

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"chaosctl/internal/runner"
	"chaosctl/metrics"
	"chaosctl/reports"
	"chaosctl/runner/event"
	"chaosctl/runner/phases"
)

// printResult prints the summary of a campaign. With jsonl, the records have already been printed.
func (env Env) printResult(result runner.Result, dir, format string, quiet bool) error {
	s := result.Summary
	if format == formatJSONL || quiet && s.Verdict == metrics.Pass {
		return nil
	}
	switch format {
	case formatJSON:
		return printJSON(env.Stdout, s)
	case formatJUnit:
		return reports.WriteJUnit(env.Stdout, s)
	}
	style := env.style(s, dir)
	style.Dir = dir
	if result.StopReason != nil && result.StopReason.Code == event.Interrupted {
		style.Resume = env.resumeCommand(dir)
		if s.Verdict != metrics.Fail {
			style.Reproduce, style.Explain = "", "" // only the interrupted cycles did not pass
		}
	}
	if quiet {
		return reports.PrintFailure(env.Stdout, s, style)
	}
	return reports.PrintSummary(env.Stdout, s, style)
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
	if exists(filepath.Join(dir, reports.CampaignFile)) {
		style.Reproduce = fmt.Sprintf("%s replay %s --fault %s --cycle %d", env.program(), reports.ShellQuote(dir), reports.ShellQuote(worst.FaultSpec), worst.WorstCycle)
	}
	if files, err := reports.HistoryFiles(dir); style.Explain == "" && err == nil && len(files) > 0 {
		style.Explain = env.showCommandLine(dir, worst.FaultSpec, worst.WorstCycle)
	}
	return style
}

// isExplainedByCycle reports whether a failure has no other reason than a failed cycle, such as a missed gate or another phase.
func isExplainedByCycle(s metrics.Summary, worst *metrics.FaultSummary, dir string) bool {
	isReleaseGate := exists(filepath.Join(dir, reports.PhaseFile(phases.ChaosPhase, "")))
	isMissed := func(g metrics.GateResult) bool { return g.Verdict == metrics.Fail }
	return !isReleaseGate && worst != nil && worst.Cycles.Fail > 0 && !slices.ContainsFunc(s.Gates, isMissed)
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
		Color: env.StdoutTTY && env.Getenv("NO_COLOR") == "" && env.Getenv("TERM") != "dumb",
		ASCII: !env.hasUnicode(),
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
		if f.WorstCycle > 0 && (worst == nil || metrics.Merge(worst.Cycles.Worst(), f.Cycles.Worst()) != worst.Cycles.Worst()) {
			worst = &s.Faults[i]
		}
	}
	return worst
}
