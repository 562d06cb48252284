package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"chaosctl/metrics"
	"chaosctl/metrics/problem"
)

// titledFailures returns the failures that fail a campaign. Errors and inconclusive results have no titles.
func titledFailures(s metrics.Summary) []metrics.Failure {
	var titled []metrics.Failure
	for _, f := range s.Failures {
		if f.Title != "" && !f.Known {
			titled = append(titled, problem.Smallest(f))
		}
	}
	return titled
}

// reasonsBesideFailures leaves out the reasons that repeat the failures under the names of faults.
func reasonsBesideFailures(s metrics.Summary) (reasons []string) {
	for _, r := range s.ReasonsInParts() {
		if r.Cycles != metrics.Fail.String() || len(titledFailures(s)) == 0 {
			reasons = append(reasons, r.String())
		}
	}
	return reasons
}

// describeCount says how often a failure happened, and names its example.
func describeCount(s metrics.Summary, f metrics.Failure) string {
	cycles, _ := countCycles(s)
	verb := map[metrics.Verdict]string{metrics.Fail: "failed", metrics.Error: "had an error", metrics.Inconclusive: "was inconclusive"}
	text := fmt.Sprintf("%s %s in %d of %d cycles (cycle %d)", f.Checker, verb[f.Verdict], f.Cycles, cycles, f.Cycle)
	if f.Trial != nil {
		text += ", and in this trial"
	}
	return text
}

func describeConsequences(checkers []string) string { return listOf("consequences: ", checkers) }

// describeNeeds returns "" before minimize has compared the failure with milder cases.
func describeNeeds(needs []string) string {
	if len(needs) == 0 {
		return ""
	}
	return "it fails " + strings.Join(needs, "; ")
}

// Evidence returns the sentences that all reports have about the example of a failure, besides its reason.
func Evidence(f metrics.Failure) []string {
	var sentences []string
	if f.Interruption == nil && len(f.Met) > 0 {
		sentences = append(sentences, "some of these operations were hit at "+strings.Join(f.Met, ", "))
	}
	if f.Interruption == nil && len(f.Awaited) > 0 {
		sentences = append(sentences, "still without a response or a timeout: "+strings.Join(f.Awaited, ", "))
	}
	if f.Stall != nil {
		sentences = append(sentences, f.Stall.Text)
	}
	if f.Loss != nil {
		sentences = append(sentences, f.Loss.String())
	}
	sentences = append(sentences, describeUnsynced(f.PowerCut)...)
	if len(f.Needs) > 0 {
		sentences = append(sentences, describeNeeds(f.Needs))
	}
	return sentences
}

// describeUnsynced says so if the evidence leaves several files.
func describeUnsynced(cut *metrics.PowerCut) (sentences []string) {
	const shownFiles = 3
	var names []string
	for _, file := range cut.Suspects() {
		if !slices.Contains(names, file.File) {
			names = append(names, file.File)
			sentences = append(sentences, file.String())
		}
	}
	if len(names) < 2 {
		return sentences
	}
	// The evidence has a limited number of entries, and each may stand for several files.
	caveat := fmt.Sprintf("the power cut undid changes of at least %d files, of which some may be harmless:", len(names))
	return append([]string{caveat}, sentences[:min(len(sentences), shownFiles)]...)
}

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
	if f.Cause.Schedule != "" { // the other points belong to the whole chain
		f.Points = f.Cause.Points
	}
	all := []failureField{
		{"Signature", string(f.Signature)},
		{"Schedule", cmp.Or(f.Cause.Schedule, f.Excerpt, f.Schedule)},
		{"Held at", strings.Join(f.Points, ", ")},
		{"Keys", strings.Join(f.Keys, " ")},
		{"Reproduce", strings.Join(replayCommand(f, style), " ")},
	}
	return slices.DeleteFunc(all, func(field failureField) bool { return field.text == "" })
}

func failureSentences(s metrics.Summary, f metrics.Failure) []string {
	sentences := []string{describeCount(s, f) + ": " + printable(f.Reason)}
	for _, sentence := range Evidence(f) {
		sentences = append(sentences, printable(sentence))
	}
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
		p.remark("  "+p.sign(f.Verdict)+" ", f.Headline())
		for _, line := range failureLines(s, f, p.style) {
			p.remark("    ", line)
		}
	}
}

func markdownFailure(s metrics.Summary, f metrics.Failure, style Style) string {
	var text strings.Builder
	fmt.Fprintf(&text, "- **%s**\n", markdownText(f.Headline()))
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
