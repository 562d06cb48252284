package reports

import (
	"fmt"
	"strings"

	"chaosctl/metrics"
	"chaosctl/reports/internal/known"
)

// knownResult is the part of a result about known failures.
type knownResult struct {
	sentences []string
	entries   []string // lines to paste
}

func newKnownResult(s metrics.Summary) knownResult {
	entries := append(known.Entries(s.Failures), known.Narrower(s.Known)...)
	return knownResult{sentences: known.Describe(s), entries: entries}
}

// knownRemark follows a number of cycles.
func knownRemark(cycles int) string {
	if cycles == 0 {
		return ""
	}
	return fmt.Sprintf(", %d had only known failures", cycles)
}

func printKnown(p printer, s metrics.Summary) {
	k := newKnownResult(s)
	if len(k.sentences) > 0 {
		p.line("\nKNOWN FAILURES")
	}
	for _, sentence := range k.sentences {
		p.remark("  ", sentence)
	}
	if lines := append(s.AcceptingLines(), k.entries...); len(lines) > 0 {
		p.line("\n%s", strings.Join(lines, "\n"))
	}
}

func addKnownMarkdown(m *markdown, s metrics.Summary) {
	k := newKnownResult(s)
	if len(k.sentences) > 0 {
		m.add("\nKnown failures:\n\n")
	}
	for _, sentence := range k.sentences {
		m.add("- " + markdownText(sentence) + "\n")
	}
	if len(k.entries) > 0 {
		// Only signatures and notes can have these characters. Escaped, they stay text even for a reader that knows no code blocks.
		escaper := strings.NewReplacer("<", `\u003c`, "`", `\u0060`)
		m.add("\n```yaml\n" + escaper.Replace(strings.Join(k.entries, "\n")) + "\n```\n")
	}
}

// junitSkip marks a test case that neither passed nor failed.
type junitSkip struct {
	Message string `xml:"message,attr"`
}

func (suite *junitSuite) addSkipped(name, reason string) {
	suite.add(printable(name), metrics.Pass, "", "")
	suite.Cases[len(suite.Cases)-1].Skip = &junitSkip{printable(reason)}
	suite.Skipped++
}

// addKnownCases adds a skipped test case for each known failure, as test frameworks do for expected failures.
func addKnownCases(suite *junitSuite, s metrics.Summary) {
	sentences := known.Describe(s)
	_, failures := known.Split(s.Failures)
	for i, f := range failures {
		suite.addSkipped("known: "+known.Name(f.ID()), sentences[i])
	}
	for _, sentence := range known.Unmatched(s) {
		suite.Out += "a known failure " + printable(sentence) + "\n"
	}
}
