package reports

import (
	"fmt"
	"slices"
	"strings"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
)

func isCommandSweep(s metrics.Summary) bool {
	return slices.ContainsFunc(s.Faults, func(f metrics.FaultSummary) bool { return f.Family == history.Commands })
}

// addCommandMarkdown summarizes the crash points of a command, which has neither nodes nor acknowledged writes.
func addCommandMarkdown(m *markdown, s metrics.Summary, style Style) {
	m.add(markdownTitle(s))
	m.add("Command: " + markdownText(s.Service.Name) + "\n\n")
	m.add("| Fault | Verdict | Passed crash points | Example |\n|---|---|--:|---|\n")
	for _, f := range s.Faults {
		examples := each.Map(f.Checks, func(c metrics.CheckSummary) string { return c.Reason })
		passed := fmt.Sprintf("%d/%d", f.Cycles.Pass, f.TotalCycles)
		m.addRow(markdownCode(f.Fault), markdownVerdict(f.Verdict), passed, markdownText(strings.Join(examples, "; ")))
	}
	m.add("\n")
	for _, f := range s.Failures {
		if f.Verdict == metrics.Fail && f.Title != "" {
			status := map[bool]string{true: "Known", false: "Problem"}[f.Known]
			m.add(fmt.Sprintf("- %s %s: %s\n", status, markdownCode(string(f.Signature)), markdownText(f.Reason)))
		}
	}
	for _, reason := range s.ReasonsInParts() {
		if reason.Cycles == "" { // the table has the others
			m.add("- " + markdownText(reason.String()) + "\n")
		}
	}
	for _, note := range s.Notes {
		m.add("- " + markdownText(note) + "\n")
	}
	if style.Explain != "" {
		m.add("\nExplain: " + markdownCode(style.Explain) + "\n")
	}
}
