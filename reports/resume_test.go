package reports_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"chaosctl/metrics"
	"chaosctl/reports"
)

func readAll(dir string) (all []metrics.Record, err error) {
	for r, err := range reports.Records(dir) {
		if err != nil {
			return nil, err
		}
		all = append(all, r)
	}
	return all, nil
}

func TestPrepareResume(t *testing.T) {
	const one, two, cut = `{"cycle":1,"fault":"pause"}` + "\n", `{"cycle":2,"fault":"pause","x":1}` + "\n",
		`{"cycle":3,"fault":"pause","interrupted":true}` + "\n"
	const (
		fullDisk = `{"cycle":3,"verdict":"error"}` + "\n"
		leftover = `{"cycle":4,"verdict":"pass","harness_error":"too many open files"}` + "\n"
		failed   = `{"cycle":5,"verdict":"fail","interrupted":true,"harness_error":"no space left on device"}` + "\n"
		doubtful = `{"cycle":6,"verdict":"inconclusive"}` + "\n"
	)
	for name, test := range map[string]struct {
		text, finished, interrupted string
		records                     int
	}{
		"complete":          {one + two, one + two, "", 2},
		"truncated":         {one + two + `{"cycle":3`, one + two, "", 2},
		"without a newline": {one + strings.TrimSpace(two), one + two, "", 2},
		"in UTF-16":         {"\xff\xfe" + strings.Join(strings.Split(one+cut+two, ""), "\x00") + "\x00", one + two, cut, 2},
		"interrupted":       {one + cut + two, one + two, cut, 2},
		"spoiled":           {one + fullDisk + leftover + failed + doubtful, one + failed + doubtful, fullDisk + leftover, 3},
		"nothing finished":  {cut, "", cut, 0},
		"empty":             {"", "", "", 0},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			path := filepath.Join(dir, reports.RecordsFile)
			if err := os.WriteFile(path, []byte(test.text), 0o644); err != nil {
				t.Fatal(err)
			}
			summary := filepath.Join(dir, reports.SummaryFile)
			if err := os.WriteFile(summary, []byte("{}"), 0o644); err != nil {
				t.Fatal(err)
			}
			for range 2 { // the second time there is nothing to do
				if err := reports.PrepareResume(dir); err != nil {
					t.Fatal(err)
				}
				if records, err := readAll(dir); err != nil || len(records) != test.records {
					t.Fatalf("%d records, %v, want %d", len(records), err, test.records)
				}
			}
			if _, err := os.Stat(summary); !errors.Is(err, fs.ErrNotExist) {
				t.Errorf("the earlier summary: %v, want it removed", err)
			}
			finished, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			if d := cmp.Diff(test.finished, string(finished)); d != "" {
				t.Errorf("finished (-want +got):\n%s", d)
			}
			interrupted, _ := os.ReadFile(filepath.Join(dir, reports.InterruptedFile))
			if d := cmp.Diff(test.interrupted, string(interrupted)); d != "" {
				t.Errorf("interrupted (-want +got):\n%s", d)
			}
		})
	}
	if err := reports.PrepareResume(t.TempDir()); err != nil {
		t.Errorf("an empty folder: %v", err)
	}
	if records, err := readAll(t.TempDir()); err != nil || records != nil {
		t.Errorf("an empty folder: %v, %v", records, err)
	}
	dir := t.TempDir()
	summary := filepath.Join(dir, reports.SummaryFile)
	for path, text := range map[string]string{filepath.Join(dir, reports.RecordsFile): "no record\n" + one, summary: "{}"} {
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if err := reports.PrepareResume(dir); err == nil {
		t.Error("a line that is not a record was accepted")
	}
	if _, err := os.Stat(summary); err != nil {
		t.Errorf("a refused campaign lost its summary: %v", err)
	}
	if _, err := readAll(dir); err == nil {
		t.Error("a line that is not a record was read")
	}
}

// A long campaign has more records than fit into memory.
func TestRecordsAreReadOneAtATime(t *testing.T) {
	dir := t.TempDir()
	text := `{"cycle":1,"fault":"pause"}` + "\nnot a record\n"
	if err := os.WriteFile(filepath.Join(dir, reports.RecordsFile), []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	for r, err := range reports.Records(dir) {
		if err != nil || r.Cycle != 1 {
			t.Errorf("got %+v, %v before the second line was needed", r, err)
		}
		break
	}
}
