package arch_test

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestLongTestsAreUnambiguous checks the list of "make test-long". It applies to all packages, so a test with the name of a long one
// would leave "make test" unnoticed.
func TestLongTestsAreUnambiguous(t *testing.T) {
	t.Parallel()
	declaration := regexp.MustCompile(`(?m)^func (Test\w+)\(`)
	packagesOf := map[string][]string{}
	for _, p := range listPackages(t) {
		for _, file := range slices.Concat(p.TestGoFiles, p.XTestGoFiles) {
			for _, match := range declaration.FindAllStringSubmatch(readFile(t, filepath.Join(p.Dir, file)), -1) {
				packagesOf[match[1]] = append(packagesOf[match[1]], p.path())
			}
		}
	}
	for line := range strings.SplitSeq(readFile(t, "../long-tests.txt"), "\n") {
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		name, _, _ := strings.Cut(line, "/")
		if packages := packagesOf[name]; len(packages) != 1 {
			t.Errorf("test/long-tests.txt names %q, which is in the packages %q: want exactly one", name, packages)
		}
	}
}

func TestWorkflowRunsEachLongPart(t *testing.T) {
	t.Parallel()
	parts := regexp.MustCompile(`(?m)^LONG_PARTS := (.+)`).FindStringSubmatch(readMakefiles(t))[1]
	if want := "part: [" + strings.ReplaceAll(parts, " ", ", ") + "]"; !strings.Contains(readFile(t, "../../.github/workflows/ci.yml"), want) {
		t.Errorf("the workflow lacks %q", want)
	}
}

func TestSomeWorkflowRunsEachTestTarget(t *testing.T) {
	t.Parallel()
	makefile := strings.ReplaceAll(readMakefiles(t), "\\\n", " ")
	listed := func(variable string) []string {
		return strings.Fields(regexp.MustCompile(`(?m)^` + variable + ` := (.+)`).FindStringSubmatch(makefile)[1])
	}
	workflow := readFile(t, "../../.github/workflows/weekly.yml")
	for _, part := range listed("WEEKLY_PARTS") {
		if !strings.Contains(workflow, "- "+part+"\n") {
			t.Errorf("the weekly workflow lacks %s", part)
		}
	}
	withinOthers := []string{"test-unit", "test-smoke", "test-long", "test-weekly"}
	run := slices.Concat(withinOthers, strings.Fields(readFile(t, "../../.ci/run")), listed("LONG_PARTS"), listed("WEEKLY_PARTS"))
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
