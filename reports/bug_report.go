package reports

import (
	"fmt"
	"strings"
)

// BugReport is the text for the maintainers of a service about one failure.
type BugReport struct {
	Title    string
	Facts    [][2]string // names and values, such as versions
	Story    string      // as PrintTimeline writes it
	Commands []string
	Notes    []string // sentences about the commands
	Files    []string // lines
}

// Map returns the report after a function has changed each of its texts, before Markdown escapes them.
func (r BugReport) Map(change func(string) string) BugReport {
	changed := BugReport{Title: change(r.Title), Story: change(r.Story), Commands: r.Commands, Notes: r.Notes}
	for _, fact := range r.Facts {
		changed.Facts = append(changed.Facts, [2]string{fact[0], change(fact[1])})
	}
	for _, line := range r.Files {
		changed.Files = append(changed.Files, change(line))
	}
	return changed
}

// Markdown returns the report. Every text of a service stays text in it.
func (r BugReport) Markdown() string {
	var text strings.Builder
	fmt.Fprintf(&text, "# %s\n\n", markdownText(r.Title))
	for _, fact := range r.Facts {
		if fact[1] != "" {
			fmt.Fprintf(&text, "- %s: %s\n", fact[0], markdownText(fact[1]))
		}
	}
	fmt.Fprintf(&text, "\n## What happened\n\n%s", codeBlock(strings.Split(strings.TrimSpace(r.Story), "\n")))
	fmt.Fprintf(&text, "\n## Reproduce it\n\nIn the folder of this report, on Linux:\n\n%s", codeBlock(r.Commands))
	for _, note := range r.Notes {
		fmt.Fprintf(&text, "\n%s\n", markdownText(note))
	}
	fmt.Fprintf(&text, "\n## Files\n\n%s", codeBlock(r.Files))
	return text.String()
}

// codeBlock has a fence that is longer than any in its lines.
func codeBlock(lines []string) string {
	var body strings.Builder
	for _, line := range lines {
		body.WriteString(printable(line) + "\n")
	}
	fence := "```"
	for strings.Contains(body.String(), fence) {
		fence += "`"
	}
	return fence + "text\n" + body.String() + fence + "\n"
}
