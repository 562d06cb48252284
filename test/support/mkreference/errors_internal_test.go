package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// TestEveryErrorCodeIsExplained takes the codes from the source, so that a new one cannot be forgotten.
func TestEveryErrorCodeIsExplained(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob("../../../cmd/cli/*.go")
	if err != nil {
		t.Fatal(err)
	}
	declared := map[string]int{}
	for _, file := range files {
		if strings.HasSuffix(file, "_test.go") {
			continue
		}
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range regexp.MustCompile(`"(E_\w+)"`).FindAllStringSubmatch(string(source), -1) {
			declared[match[1]] = 1
		}
	}
	explained := map[string]int{}
	entry := regexp.MustCompile(`### (\w+)\n\n- Exit status: \d.*\n- Cause: \S.*\n- Remedy: \S`)
	for _, match := range entry.FindAllStringSubmatch(errorsPage(), -1) {
		explained[match[1]]++
	}
	if diff := cmp.Diff(declared, explained); diff != "" {
		t.Errorf("each code needs one entry with status, cause and remedy in error_codes.go (-declared +explained):\n%s", diff)
	}
}
