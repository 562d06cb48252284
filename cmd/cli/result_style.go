package cli

import (
	"fmt"
	"path/filepath"
	"sync"

	"chaosctl/faults/fault"
	"chaosctl/metrics"
	"chaosctl/reports"
	"chaosctl/runner/schedule"
)

// resultStyle adds the shortest commands that select a cycle of a run.
func (env Env) resultStyle(s metrics.Summary, run string, style reports.Style) reports.ResultStyle {
	kinds := sync.OnceValue(func() []fault.Kind { return env.faultsOf(run) })
	brief := func(text string) string {
		if parsed, err := schedule.Parse(kinds(), text); err == nil && parsed.String() == text { // defaults may have changed since a stored run
			return parsed.Brief()
		}
		return text
	}
	histories := sync.OnceValues(func() ([]string, error) { return reports.HistoryFiles(run) })
	command := func(verb, faultSpec string, cycle int) []string {
		words := []string{env.program(), verb, reports.ShellPath(shortPath(run))}
		switch files, _ := histories(); {
		case cycle == 0:
			return words
		case verb == "show" && len(files) == 0, verb == "replay" && !exists(filepath.Join(run, reports.CampaignFile)):
			return nil
		case s.Search == nil && len(s.Faults) > 1: // else no two cycles have one number
			words = append(words, "--fault "+reports.ShellQuote(selectorOf(s, faultSpec, brief)))
		}
		return append(words, fmt.Sprint("--cycle ", cycle))
	}
	return reports.ResultStyle{Style: style, Run: shortPath(run), ShortPath: shortPath, Brief: brief, Command: command}
}

// selectorOf returns the name of a schedule, unless another one has it too.
func selectorOf(s metrics.Summary, faultSpec string, brief func(string) string) string {
	name, uses := "", map[string]int{}
	for _, f := range s.Faults {
		if uses[f.Fault]++; f.FaultSpec == faultSpec {
			name = f.Fault
		}
	}
	if uses[name] == 1 {
		return name
	}
	if short := brief(faultSpec); uses[short] == 0 {
		return short
	}
	return faultSpec
}

// shortPath prefers the absolute path, which works in any folder, as long as a command with it fits on a line.
func shortPath(path string) string {
	const room = 42
	path = absolute(path)
	if relative, err := filepath.Rel(absolute("."), path); len(path) > room && err == nil && len(relative) < len(path) {
		return relative
	}
	return path
}
