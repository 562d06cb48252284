package suite

import (
	"regexp"
	"slices"
	"strings"

	"chaosctl/internal/input/clip"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
)

// failedTestLine matches the lines in which test runners name a failed test, with one group each.
var failedTestLine = regexp.MustCompile(`(?m)` + strings.Join([]string{
	`^(?:FAILED|ERROR) (\S+::.+?)(?: - .*)?$`,                 // pytest
	`^(?:FAIL|ERROR): (\S+ \(\S+\))`,                          // unittest
	`^\s*--- FAIL: (\S+)`,                                     // Go
	`^\s*● (.+)$`,                                             // Jest
	`^\s*FAIL\s+(\S+ > .+)$`,                                  // Vitest
	`^\s*not ok \d+ (?:- )?(.+?)(?: #.*)?$`,                   // TAP
	`^\s*✖ (.+?) \([\d.]+ms\)$`,                               // node --test
	`^\s+\d+\) (.+?)[ ─]*$`,                                   // Mocha, Playwright and RSpec
	`^\s+\d+\.\s+\w*Error\s+(.+?)\s*$`,                        // newman
	`^\s+--> (\S+\.hurl:\d+)`,                                 // Hurl
	`^\[ERROR\] (\S+)\s+(?:-- )?Time elapsed.*<<< (?:FAI|ER)`, // Maven
}, "|"))

// assertionLine matches the lines that say what was wrong.
var assertionLine = regexp.MustCompile(`(?m)^(?:E  +(.+)|\s*(\w*(?:Assertion|HTTP)\w*Error\b.+)|\s+(\S+_test\.go:\d+: .+)|\s*((?:Error: )?[Ee]xpect.+))$`)

// Unnamed stands for the tests of a command that has failed without naming any.
const Unnamed = ""

// Tests is the result of the commands of a suite.
type Tests struct {
	Failed []string // their names
	Output string   // of the commands that have failed
}

// Add takes the run of a command.
func (t *Tests) Add(run history.DriverRun) {
	if run.Passed {
		return
	}
	names := groupsOf(failedTestLine, run.Detail)
	if len(names) == 0 {
		names = []string{Unnamed}
	}
	t.Failed = each.AppendNew(t.Failed, names...)
	t.Output += run.Detail + "\n"
	if strings.TrimSpace(run.Detail) == "" || run.Problem != "" {
		t.Output += run.Error + run.Problem + "\n"
	}
}

func groupsOf(pattern *regexp.Regexp, text string) (all []string) {
	for _, groups := range pattern.FindAllStringSubmatch(text, -1) {
		all = append(all, strings.TrimSpace(strings.Join(groups[1:], "")))
	}
	return all
}

// Describe finds the assertion of a failed test. A runner prints that below the first line with the test's name that begins a report,
// so the assertion that follows a mention of the name most closely wins.
func (t *Tests) Describe(name string) history.FailedTest {
	const longest = 200
	test := history.FailedTest{Name: name, Assertion: clip.Tail(strings.Join(strings.Fields(t.Output), " "), longest)}
	short := name[strings.LastIndex(name, ":")+1:]
	nearest := len(t.Output)
	for _, match := range assertionLine.FindAllStringIndex(t.Output, -1) {
		if mention := strings.LastIndex(t.Output[:match[0]], short); mention >= 0 && match[0]-mention < nearest {
			nearest = match[0] - mention
			test.Assertion = groupsOf(assertionLine, t.Output[match[0]:match[1]])[0]
		}
	}
	return test
}

// DescribeBroken says which tests fail without faults, or returns "".
func DescribeBroken(t Tests) string {
	const most, longest = 8, 1000
	switch {
	case len(t.Failed) == 0:
		return ""
	case slices.Contains(t.Failed, Unnamed):
		return "the tests fail without faults too, so only statuses and rows were judged: " + clip.Line(t.Describe(Unnamed).Assertion, longest)
	}
	names := t.Failed
	if len(names) > most {
		names = append(slices.Clone(names[:most]), "...")
	}
	return clip.Line("these tests fail without faults too, so they judge nothing: "+strings.Join(names, ", "), longest)
}
