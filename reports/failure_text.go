package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"chaosctl/metrics"
)

// titledFailures returns the failures that fail a campaign. Summaries of earlier releases have no titles.
func titledFailures(s metrics.Summary) []metrics.Failure {
	return slices.DeleteFunc(slices.Clone(s.Failures), func(f metrics.Failure) bool { return f.Title == "" || f.Known })
}

// reasonsBesideFailures leaves out the reasons that repeat the failures under the names of faults.
func reasonsBesideFailures(s metrics.Summary) []string {
	if len(titledFailures(s)) == 0 {
		return s.Reasons
	}
	return slices.DeleteFunc(slices.Clone(s.Reasons), func(reason string) bool {
		return slices.ContainsFunc(s.Faults, func(f metrics.FaultSummary) bool {
			rest, isOfFault := strings.CutPrefix(reason, f.Fault+": ")
			count, _, _ := strings.Cut(rest, " (")
			return isOfFault && strings.HasSuffix(count, " cycles failed")
		})
	})
}

// describeCount says how often a failure happened, and names its example.
func describeCount(s metrics.Summary, f metrics.Failure) string {
	cycles, _ := countCycles(s)
	verb := map[metrics.Verdict]string{metrics.Fail: "failed", metrics.Error: "had an error", metrics.Inconclusive: "was inconclusive"}
	return fmt.Sprintf("%s %s in %d of %d cycles (cycle %d)", f.Checker, verb[f.Verdict], f.Cycles, cycles, f.Cycle)
}

func describeConsequences(checkers []string) string { return listOf("consequences: ", checkers) }

// replayCommand returns the quoted words that replay the reproducer of a failure, or none.
func replayCommand(f metrics.Failure, style Style) []string {
	if f.Reproducer == "" {
		return nil
	}
	return []string{cmp.Or(style.Program, "chaosctl"), "replay", ShellPath(printable(f.Reproducer))}
}

// startsWithReproducer reports whether the first failure has a better command than the replay of a cycle.
func startsWithReproducer(s metrics.Summary) bool {
	failures := titledFailures(s)
	return len(failures) > 0 && failures[0].Reproducer != ""
}

// failureField is a text that users copy.
type failureField struct{ label, text string }

func failureFields(f metrics.Failure, style Style) []failureField {
	all := []failureField{
		{"Signature", string(f.Signature)},
		{"Schedule", cmp.Or(f.Excerpt, f.Schedule)},
		{"Held at", strings.Join(f.Points, ", ")},
		{"Keys", strings.Join(f.Keys, " ")},
		{"Reproduce", strings.Join(replayCommand(f, style), " ")},
	}
	return slices.DeleteFunc(all, func(field failureField) bool { return field.text == "" })
}

func failureSentences(s metrics.Summary, f metrics.Failure) []string {
	sentences := []string{describeCount(s, f) + ": " + printable(f.Reason)}
	if len(f.Following) > 0 {
		sentences = append(sentences, describeConsequences(f.Following))
	}
	return sentences
}

// failureLines returns the plain text under the title of a failure.
func failureLines(s metrics.Summary, f metrics.Failure, style Style) []string {
	lines := failureSentences(s, f)
	for _, field := range failureFields(f, style) {
		lines = append(lines, fmt.Sprintf("%-11s%s", field.label, printable(field.text)))
	}
	return lines
}

func printFailures(p printer, s metrics.Summary) {
	for i, f := range titledFailures(s) {
		if i == 0 {
			p.line("\nFAILURES")
		}
		p.remark("  "+p.sign(f.Verdict)+" ", f.Title)
		for _, line := range failureLines(s, f, p.style) {
			p.remark("    ", line)
		}
	}
}

func markdownFailure(s metrics.Summary, f metrics.Failure, style Style) string {
	var text strings.Builder
	fmt.Fprintf(&text, "- **%s**\n", markdownText(f.Title))
	for _, sentence := range failureSentences(s, f) {
		fmt.Fprintf(&text, "  - %s\n", markdownText(sentence))
	}
	for _, field := range failureFields(f, style) {
		value := markdownCode(field.text)
		if strings.ContainsAny(field.text, "<`") { // a tag stays text even for a reader that knows no code spans
			value = markdownText(field.text)
		}
		fmt.Fprintf(&text, "  - %s: %s\n", field.label, value)
	}
	return text.String()
}

// isOnlyFirstFault reports whether a fault has failed only in that it began generated schedules. Its checks would blame it for them.
func isOnlyFirstFault(s metrics.Summary, f metrics.FaultSummary) bool {
	return s.Search != nil && f.Verdict == metrics.Fail && len(titledFailures(s)) > 0
}
