package reports_test

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"chaosctl/metrics/history"
	"chaosctl/reports"
)

func writeHistory(t *testing.T, dir, label string, cycle int, namespace string) {
	t.Helper()
	var encoded bytes.Buffer
	if err := history.Encode(&encoded, history.CycleInfo{Cycle: cycle}, &history.History{Namespace: namespace}); err != nil {
		t.Fatal(err)
	}
	if err := reports.WriteHistory(dir, label, cycle, encoded.Bytes()); err != nil {
		t.Fatal(err)
	}
}

func historyNames(t *testing.T, dir string) []string {
	t.Helper()
	files, err := reports.HistoryFiles(dir)
	if err != nil {
		t.Fatal(err)
	}
	names := []string{}
	for _, file := range files {
		names = append(names, filepath.Base(file))
	}
	return names
}

func wantNamespace(t *testing.T, dir, file, want string) {
	t.Helper()
	_, h, err := reports.ReadHistory(filepath.Join(dir, reports.HistoryDir, file))
	if err != nil {
		t.Fatal(err)
	}
	diff(t, want, h.Namespace)
}

func TestHistoriesAreListedByFaultAndCycle(t *testing.T) {
	dir := t.TempDir()
	writeHistory(t, dir, "partition", 10, "a")
	writeHistory(t, dir, "partition", 2, "b")
	writeHistory(t, dir, "pause", 1, "c")
	writeHistory(t, dir, "partition-2", 2, "d") // the second variant of a fault
	writeHistory(t, dir, "../../outside", 1, "e")
	writeHistory(t, dir, "partition", 10, "replaced")
	if err := os.WriteFile(filepath.Join(dir, reports.HistoryDir, ".pause-c2.hist.gz123"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	diff(t, []string{
		"outside-c1.hist.gz", "partition-c2.hist.gz", "partition-c10.hist.gz", "partition-2-c2.hist.gz", "pause-c1.hist.gz",
	}, historyNames(t, dir))
	wantNamespace(t, dir, "partition-2-c2.hist.gz", "d")
	wantNamespace(t, dir, "partition-c2.hist.gz", "b")
	wantNamespace(t, dir, "partition-c10.hist.gz", "replaced")
}

func TestDamagedHistoryIsReportedAndReplaced(t *testing.T) {
	dir := t.TempDir()
	writeHistory(t, dir, "pause", 1, "a")
	file := filepath.Join(dir, reports.HistoryDir, "pause-c1.hist.gz")
	if err := os.Truncate(file, 20); err != nil {
		t.Fatal(err)
	}
	if _, _, err := reports.ReadHistory(file); err == nil {
		t.Error("half a history was read without an error")
	}
	writeHistory(t, dir, "pause", 1, "b")
	wantNamespace(t, dir, "pause-c1.hist.gz", "b")
	if _, _, err := reports.ReadHistory(filepath.Join(dir, "none")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("got %v, want fs.ErrNotExist", err)
	}
}

func TestHistoriesNeedACampaignFolder(t *testing.T) {
	if err := reports.WriteHistory(filepath.Join(t.TempDir(), "none"), "pause", 1, nil); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("got %v, want fs.ErrNotExist", err)
	}
	diff(t, []string{}, historyNames(t, t.TempDir()))
}
