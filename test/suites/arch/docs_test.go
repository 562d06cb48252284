package arch_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestDocsNameExistingTests checks that every test that a page names exists.
func TestDocsNameExistingTests(t *testing.T) {
	t.Parallel()
	declaration := regexp.MustCompile(`(?m)^func ((?:Test|Fuzz)\w+)\(`)
	mention := regexp.MustCompile("`((?:Test|Fuzz)[A-Z_]\\w*)`")
	exists := map[string]bool{}
	for _, p := range listPackages(t) {
		for _, file := range append(p.TestGoFiles, p.XTestGoFiles...) {
			for _, match := range declaration.FindAllStringSubmatch(readFile(t, filepath.Join(p.Dir, file)), -1) {
				exists[match[1]] = true
			}
		}
	}
	for _, page := range docPages(t) {
		for _, match := range mention.FindAllStringSubmatch(readFile(t, page), -1) {
			if !exists[match[1]] {
				t.Errorf("%s names %s, which does not exist", page, match[1])
			}
		}
	}
}

// TestExamplesNameTheirSystem protects a reader who copies a command from testing the memory server by mistake.
func TestExamplesNameTheirSystem(t *testing.T) {
	t.Parallel()
	command := regexp.MustCompile(`(?m)^[ $]*chaosctl (?:run|crash-points) .*`) // inject has no default service
	namesService := regexp.MustCompile(`--system|--resume|crash-points.* -- |runs/|ai-memory|--fault kill_primary_mid_write --cycles 50`)
	for _, page := range docPages(t) {
		if strings.Contains(page, "/server/") {
			continue
		}
		for _, example := range command.FindAllString(strings.ReplaceAll(readFile(t, page), "\\\n", ""), -1) {
			if !namesService.MatchString(example) {
				t.Errorf("%s: add --system, or a comment that names ai-memory: %s", page, example)
			}
		}
	}
}

// docPages returns the paths of all Markdown files that people read.
func docPages(t *testing.T) []string {
	t.Helper()
	return trackedFiles(t, "*.md")
}

func trackedFiles(t *testing.T, patterns ...string) (paths []string) {
	t.Helper()
	arguments := append([]string{"-C", "../../..", "ls-files", "--", ":!*/testdata/*"}, patterns...)
	out, err := exec.CommandContext(t.Context(), "git", arguments...).Output()
	if err != nil || len(out) == 0 {
		t.Fatalf("no files match %v: %v", patterns, err)
	}
	for name := range strings.Lines(string(out)) {
		paths = append(paths, "../../../"+strings.TrimSpace(name))
	}
	return paths
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
