package arch_test

import (
	"io/fs"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

const examplesDir = "../../../examples"

// The module in examples compiles the copy and runs the conformance suite on it. So a built-in fault needs nothing internal.
func TestFreezeIsACopyOfPause(t *testing.T) {
	t.Parallel()
	rename := strings.NewReplacer("package process", "package faults", "Pause", "Freeze", "pause", "freeze")
	if readFile(t, examplesDir+"/faults/freeze.go") != rename.Replace(readFile(t, "../../../faults/internal/process/pause.go")) {
		t.Error("examples/faults/freeze.go differs from faults/internal/process/pause.go in more than its names: copy it again")
	}
}

func TestExamplesAreShort(t *testing.T) {
	t.Parallel()
	for file, limit := range map[string]int{"faults/fd_limit.go": 60, "first/first_test.go": 15} {
		if lines := strings.Count(readFile(t, filepath.Join(examplesDir, file)), "\n"); lines > limit {
			t.Errorf("examples/%s has %d lines, want at most %d", file, lines, limit)
		}
	}
}

func TestExtendingQuotesTheExamples(t *testing.T) {
	t.Parallel()
	var sources strings.Builder
	err := filepath.WalkDir(examplesDir, func(path string, _ fs.DirEntry, err error) error {
		if strings.HasSuffix(path, ".go") {
			sources.WriteString(readFile(t, path))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	goBlock := regexp.MustCompile("(?s)```go\n(.*?)```")
	const page = "docs/guides/extending.md"
	blocks := goBlock.FindAllStringSubmatch(readFile(t, "../../../"+page), -1)
	if len(blocks) == 0 {
		t.Errorf("%s has no block of Go", page)
	}
	for _, block := range blocks {
		if !strings.Contains(sources.String(), block[1]) {
			t.Errorf("%s has code that is in no file of examples:\n%s", page, block[1])
		}
	}
}

// The examples are the contract of the Go API, so they must use each name that the manual mentions with its package.
func TestExamplesUseTheDocumentedNames(t *testing.T) {
	t.Parallel()
	var sources strings.Builder
	for _, path := range trackedFiles(t, "examples/*.go", "*example_test.go") {
		sources.WriteString(readFile(t, path))
	}
	name := regexp.MustCompile(`\b(chaos|chaostest|upclient|cluster|lab|sandbox|system|httpclient|fault|load|event|natsengine|` +
		`metrics|check|history|stats|reports)\.[A-Z][a-z]\w*`)
	isUsed := map[string]bool{"chaos.Error": true, "history.Op": true} // a class of the Python fixture, and a tag of Jepsen
	for _, used := range name.FindAllString(sources.String(), -1) {
		isUsed[used] = true
	}
	pages := trackedFiles(t, "README.md", "docs/start/*.md", "docs/guides/*.md", "docs/reference/*.md", "doc.go", "chaostest/doc.go")
	for _, page := range pages {
		for _, documented := range name.FindAllString(readFile(t, page), -1) {
			if !isUsed[documented] {
				t.Errorf("%s mentions %s: use it in an example, or add it to examples/contract", page, documented)
			}
		}
	}
}
