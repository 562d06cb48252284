package campaign

import (
	"path/filepath"
	"testing"

	"chaosctl/metrics"
	"chaosctl/reports"
	"chaosctl/runner"
)

func TestReplayUsesTheAttemptOfTheSameFault(t *testing.T) {
	t.Parallel()
	faults := []string{"pause(for=50ms)", "pause(for=60ms)", "pause(for=70ms)"}
	dir := t.TempDir()
	file, err := reports.OpenRecordFile(filepath.Join(dir, reports.RecordsFile))
	if err != nil {
		t.Fatal(err)
	}
	for i, attempts := range []int{3, 2} {
		r := metrics.Record{Cycle: 1, Fault: "pause", FaultSpec: faults[i], Attempts: attempts}
		if err := file.Append(r); err != nil {
			t.Fatal(err)
		}
	}
	if err := file.Close(); err != nil {
		t.Fatal(err)
	}
	for i, want := range []int{3, 2, 1} {
		if got := max(recordOf(dir, faults[i], 1).Attempts, 1); got != want {
			t.Errorf("%v: attempt %d, want %d", faults[i], got, want)
		}
	}
}

func TestReplayMasksCredentials(t *testing.T) {
	t.Parallel()
	p := &Plan{Plan: &runner.Plan{}}
	p.Service.Name = "kv"
	p.Set = map[string]string{"bug": "none", "dsn": "app:x@tcp(db)/app", "password": "x"}
	const want = "kv --set bug=... --set dsn=... --set password=..."
	if got := describeProgram(p); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
