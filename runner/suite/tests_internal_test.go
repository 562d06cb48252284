package suite

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"chaosctl/metrics/history"
)

// The files in testdata are the output of real runners, for a suite with passing, failing, skipped, pending, nested and parameterized
// tests. The table in failures.json has the names of some files, and the assertion of each test that fails in them.
func TestNamesAndAssertionsOfRunners(t *testing.T) {
	read := func(name string) []byte {
		content, err := os.ReadFile(filepath.Join("testdata", name))
		if err != nil {
			t.Fatal(err)
		}
		return content
	}
	var table map[string]map[string]string
	if err := json.Unmarshal(read("failures.json"), &table); err != nil || len(table) == 0 {
		t.Fatalf("got %d runners and %v", len(table), err)
	}
	for files, want := range table {
		for file := range strings.FieldsSeq(files) {
			var tests Tests
			tests.Add(history.DriverRun{Detail: string(read(file + ".txt"))})
			got := map[string]string{}
			for _, name := range tests.Failed {
				got[name] = tests.Describe(name).Assertion
			}
			if !maps.Equal(got, want) {
				t.Errorf("%s: got %q, want %q", file, got, want)
			}
		}
	}
}

func TestOutputWithoutNamesIsQuoted(t *testing.T) {
	const output = "curl: (22) The requested URL returned error: 500"
	var tests Tests
	tests.Add(history.DriverRun{Detail: output})
	if got := tests.Describe(Unnamed).Assertion; !slices.Equal(tests.Failed, []string{Unnamed}) || got != output {
		t.Errorf("got %q with %q", tests.Failed, got)
	}
}

func TestSilentCommandIsQuotedByItsStatus(t *testing.T) {
	var tests Tests
	tests.Add(history.DriverRun{Passed: true})
	if text := DescribeBroken(tests); text != "" {
		t.Errorf("after a pass: %s", text)
	}
	tests.Add(history.DriverRun{Error: "exit status 7"})
	if text := DescribeBroken(tests); !strings.HasSuffix(text, "exit status 7") {
		t.Errorf("got %s", text)
	}
}
