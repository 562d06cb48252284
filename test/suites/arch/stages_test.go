// These tests ask git, go and make about the whole repository.
//ci:cache never

package arch_test

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestWorkflowRunsEachLongPart(t *testing.T) {
	t.Parallel()
	parts := regexp.MustCompile(`(?m)^LONG_PARTS := (.+)`).FindStringSubmatch(readMakefiles(t))[1]
	if want := "part: [" + strings.ReplaceAll(parts, " ", ", ") + "]"; !strings.Contains(readFile(t, "../../../.github/workflows/ci.yml"), want) {
		t.Errorf("the workflow lacks %q", want)
	}
}

func TestSomeWorkflowRunsEachTestTarget(t *testing.T) {
	t.Parallel()
	makefile := strings.ReplaceAll(readMakefiles(t), "\\\n", " ")
	listed := func(variable string) []string {
		return strings.Fields(regexp.MustCompile(`(?m)^` + variable + ` := (.+)`).FindStringSubmatch(makefile)[1])
	}
	workflow := readFile(t, "../../../.github/workflows/weekly.yml")
	for _, part := range listed("WEEKLY_PARTS") {
		if !strings.Contains(workflow, "- "+part+"\n") {
			t.Errorf("the weekly workflow lacks %s", part)
		}
	}
	withinOthers := []string{"test-unit", "test-structure", "test-smoke", "test-long", "test-weekly"}
	run := slices.Concat(withinOthers, strings.Fields(readFile(t, "../../../.ci/run")), listed("LONG_PARTS"), listed("WEEKLY_PARTS"))
	for _, rule := range regexp.MustCompile(`(?m)^(test-[\w-]+):`).FindAllStringSubmatch(makefile, -1) {
		if !slices.Contains(run, rule[1]) {
			t.Errorf("no workflow runs %s: add it to WEEKLY_PARTS", rule[1])
		}
	}
}

func readMakefiles(t *testing.T) string {
	t.Helper()
	var text strings.Builder
	for _, file := range trackedFiles(t, "Makefile", "make") {
		text.WriteString(readFile(t, file))
	}
	return text.String()
}

// TestMarksAreKnown finds a misspelled mark. With it, a file would leave all stages unnoticed, or a package would lose the race detector.
func TestMarksAreKnown(t *testing.T) {
	t.Parallel()
	known := []string{"//go:build integration", "//go:build e2e", "//go:build realclients", "//ci:race always", "//ci:race never", uncachedMark}
	mark := regexp.MustCompile(`(?m)^//(?:go:build|ci:).*`)
	for _, file := range trackedFiles(t, "*_test.go") {
		for _, line := range mark.FindAllString(readFile(t, file), -1) {
			if !slices.Contains(known, line) {
				t.Errorf("%s: no stage knows the mark %q: use one of %q, or needs.Long", file, line, known)
			}
		}
	}
}

const uncachedMark = "//ci:cache never"

// TestCacheSeesAllInputs finds unit tests that run a tool on the source. Go would skip them after a change of that source.
func TestCacheSeesAllInputs(t *testing.T) {
	t.Parallel()
	runsTool := regexp.MustCompile(`gobuild\.|exec\.Command(Context)?\(.*"(go|git|make)"`)
	isUncached := map[string]bool{}
	var suspects []string
	for _, file := range trackedFiles(t, "*_test.go") {
		text := readFile(t, file)
		if strings.Contains(text, "\n"+uncachedMark+"\n") {
			isUncached[filepath.Dir(file)] = true
		}
		if runsTool.MatchString(text) && !strings.HasPrefix(text, "//go:build") && !strings.Contains(text, "\n//go:build") {
			suspects = append(suspects, file)
		}
	}
	for _, file := range suspects {
		if !isUncached[filepath.Dir(file)] {
			t.Errorf("%s runs go, git or make: give it a build tag, or the mark %q", file, uncachedMark)
		}
	}
}

func TestHelpFitsOneScreen(t *testing.T) {
	t.Parallel()
	help, err := exec.Command("make", "--no-print-directory", "-C", "../../..", "help").Output()
	if err != nil {
		t.Fatal(err)
	}
	lines := slices.Collect(strings.Lines(string(help)))
	isWide := func(line string) bool { return len(strings.TrimSuffix(line, "\n")) > 100 }
	if len(lines) > 40 || slices.ContainsFunc(lines, isWide) || !strings.Contains(string(help), " test-e2e ") {
		t.Errorf("want at most 40 lines of 100 columns, with test-e2e:\n%s", help)
	}
}
