package site

import (
	"os"
	"path/filepath"
	"testing"

	"chaosctl/reports"
)

// TestLabelsThatChangeBetweenCycles has the file names that b1b88a4 gave to variants of a fault that ran in parallel.
func TestLabelsThatChangeBetweenCycles(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	var cycles []cycle
	for _, file := range []struct{ label, source string }{
		{"f", "deletes/history/pause-c1"}, {"f-2", "interrupted/history/partition-c1"},
		{"f-2", "deletes/history/pause-c2"}, {"f", "interrupted/history/partition-c2"},
	} {
		path := filepath.Join("../../internal/input/oldformat/testdata/b1b88a4", file.source+".hist.gz")
		info, err := reports.ReadHistoryInfo(path)
		if err != nil {
			t.Fatal(err)
		}
		encoded, err := os.ReadFile(path)
		if err == nil {
			err = reports.WriteHistory(dir, file.label, info.Cycle, encoded)
		}
		if err != nil {
			t.Fatal(err)
		}
		cycles = append(cycles, cycle{Fault: info.Fault, Spec: info.FaultSpec, Number: info.Cycle})
	}
	found, err := findHistories(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range cycles {
		if info, _, err := found.read(c); err != nil || info.FaultSpec != c.Spec || info.Cycle != c.Number {
			t.Errorf("cycle %d of %s: read cycle %d of %s, %v", c.Number, c.Spec, info.Cycle, info.FaultSpec, err)
		}
	}
}
