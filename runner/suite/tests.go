package suite

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"chaosctl/internal/input/clip"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
)

// failedTestLine matches the lines in which test runners name a failed test, with one group each. The files in testdata show them.
var failedTestLine = regexp.MustCompile(`(?m)` + strings.Join([]string{
	`^(?:FAILED|ERROR) (\S+::.+?)(?: - |$)`,                      // pytest
	`^(?:FAIL|ERROR): (\S+ \(\S+\).*)`,                           // unittest
	`^ *--- FAIL: (\S+).*`,                                       // Go
	`^ *● (.+)`,                                                  // Jest
	`^ *FAIL +(\S.* > .+)`,                                       // Vitest
	`^ *not ok \d+ (?:- )?(.+?)(?: #.*)?$`,                       // TAP
	`^test at .+\n✖ (.+?) \([\d.]+ms\)$`,                         // node --test
	`^ +\d+\) (.+)\n +(?:Failure/Error:|Got |Expected pending )`, // RSpec
	`^  \d+\) ((?:.+\n {7,})*?.+):$`,                             // Mocha
	`^ +\d+\) (.+ › .+?)[ ─]*$`,                                  // Playwright
	`^ *\d+\. +\w*Error +(.+)`,                                   // newman
	`^ +--> (\S+\.hurl:\d+).*`,                                   // Hurl
	`^\[ERROR\] ([^\s:]+(?:\(.*\)\S*)?) +(?:-- )?Time elapsed.*`, // Maven
}, "|"))

var (
	// notAFailure matches the lines of failedTestLine that announce a log of Jest, or a test of TAP that may fail.
	notAFailure = regexp.MustCompile(`● Console$|(?i)^ *not ok .* # (?:todo|skip)`)
	// assertionStart matches the source and the metadata that some runners print before the assertion.
	assertionStart = regexp.MustCompile(`(?m)^E +|^Traceback.*\n(?: .*\n)*|^ +(?:error: (?:\|-)?|diff: \||operator: \w+$)|\A\n(?: +\|.*\n)+ *\d+ \|`)
	// assertionEnd matches the first line of a stack, of a listing, or of the next part of the output.
	assertionEnd = regexp.MustCompile(`(?m)^\s*(?:at[ :]|[>❯#] |\d+ ?\||\.\.\.$|code:|inside "|(?:\+ expected )?- (?:actual|Expected)$|(?:not )?ok \d|--- [A-Z]+:)` +
		`|^(?:[-=_⎯]{3}|FAIL|\[[A-Z]+\]|\S+:\d+: |test at |error: |Failure )`)
	// margin matches the marks with which pytest and Hurl begin each line of an assertion.
	margin = regexp.MustCompile(`(?m)^(?:E | +\|(?: +\^+)?)`)
	// escapeSequence matches the colors and the cursor movements of a terminal.
	escapeSequence = regexp.MustCompile(`\x1b\[[\d;?]*[A-Za-z]|\r`)
)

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
	output := escapeSequence.ReplaceAllString(run.Detail, "")
	names := each.Map(findFailures(output), func(f testFailure) string { return f.name })
	if len(names) == 0 {
		names = []string{Unnamed}
	}
	t.Failed = each.AppendNew(t.Failed, names...)
	t.Output += output + "\n"
	if strings.TrimSpace(run.Detail) == "" || run.Problem != "" {
		t.Output += run.Error + run.Problem + "\n"
	}
}

// testFailure is a failed test with the output from its name up to the next one.
type testFailure struct {
	name, report string
	depth        int // This is the indentation of a line of TAP.
}

// findFailures leaves out a suite that fails only because one of its tests does.
func findFailures(output string) (failures []testFailure) {
	matches := failedTestLine.FindAllStringIndex(output, -1)
	for i, match := range matches {
		line := output[match[0]:match[1]]
		if notAFailure.MatchString(line) {
			continue
		}
		end := len(output)
		if i+1 < len(matches) {
			end = matches[i+1][0]
		}
		name := oneLine(strings.Join(failedTestLine.FindStringSubmatch(line)[1:], ""))
		// Vitest puts bars around a project only if it has no colors.
		f := testFailure{name: strings.ReplaceAll(name, "|", ""), report: output[match[1]:end], depth: strings.Index(line, "not ok ")}
		// TAP prints a suite after its tests. Their names need its name, because many are only "should be equal".
		isSuite := false
		for j := len(failures) - 1; j >= 0 && f.depth >= 0 && failures[j].depth > f.depth; j-- {
			failures[j].name = f.name + " > " + failures[j].name
			failures[j].depth = f.depth
			isSuite = true
		}
		if !isSuite {
			failures = append(failures, f)
		}
	}
	return slices.DeleteFunc(failures, func(f testFailure) bool { return strings.Contains(output, "--- FAIL: "+f.name+"/") })
}

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// Describe finds the assertion of a failed test. If there is none, it quotes the end of the output.
func (t *Tests) Describe(name string) history.FailedTest {
	const longest = 200
	test := history.FailedTest{Name: name, Assertion: clip.Tail(oneLine(t.Output), longest)}
	report := t.findReport(name)
	if start := assertionStart.FindStringIndex(report); start != nil {
		report = report[start[1]:]
	}
	if assertion := oneLine(margin.ReplaceAllString(assertionEnd.Split(report, 2)[0], "")); assertion != "" {
		test.Assertion = clip.Line(assertion, longest)
	}
	return test
}

// findReport prefers the sections in which pytest and "go test -v" print an assertion, long before they list the test as failed.
func (t *Tests) findReport(name string) string {
	failures := findFailures(t.Output)
	i := slices.IndexFunc(failures, func(f testFailure) bool { return f.name == name })
	if i < 0 {
		return ""
	}
	_, inFile, _ := strings.Cut(name, "::")
	title := regexp.QuoteMeta(strings.ToValidUTF8(strings.ReplaceAll(cmp.Or(inFile, name), "::", "."), ""))
	section := regexp.MustCompile(`(?m)^(?:_+ (?:ERROR at \w+ of )?` + title + ` _+\n|=== [A-Z]+ +` + title + `\n )`)
	if start := section.FindStringIndex(t.Output); start != nil {
		return t.Output[start[1]:]
	}
	return failures[i].report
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
