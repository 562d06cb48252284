//go:build e2e

package e2e_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/runner/tools/crashpoints"
	"chaosctl/test/support/needs"
)

func needRoot(t *testing.T) {
	t.Helper()
	needs.Disks(t)
}

// TestDiskFaults shows each disk fault a store that is broken in the matching way, and a correct one.
func TestDiskFaults(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	needRoot(t)
	for _, test := range []struct {
		habit, schedule string
		status          int
		want            string // in the result
	}{
		{"direct", "power_cut", 1, "acked_lost failed in"},
		{"careless", "disk_error(nth=2,count=1,for=200ms) then power_cut", 1, "1 of"},
		{"mapped-careless", "disk_error(for=300ms) then power_cut", 1, "acked_lost failed in"},
		{"careless", "disk_full(call=write,for=200ms) then kill", 1, "acked_lost failed in"},
		{"careless", "disk_full(for=200ms) then kill", 0, "PASS"}, // it only overwrites
		{"trusting", "corrupt_file(count=20)", 1, "corruption_served failed in"},
		{"careful", "disk_error(for=200ms) then disk_full(for=200ms) then power_cut(torn=true)", 0, "PASS"},
		{"mapped", "slow_disk(for=300ms) then disk_error(for=300ms) then power_cut", 0, "PASS"},
		{"careful", "corrupt_file", 0, "checked: damaged files are detected"},
		{"aborting", "disk_error(for=200ms)", 0, "remounted disk"},
		{"aborting", "kill(down=300ms) and disk_error(node=0,for=8s)", 0, "remounted disk"},
	} {
		t.Run(test.habit+" "+test.schedule, func(t *testing.T) {
			t.Parallel()
			w := newWorkspace(t, 0)
			r := w.run(t, 0, "run", "--system", absolute(t, "testdata/slots.yaml"), "--set", "habit="+test.habit, "--schedule", test.schedule,
				"--max-recovery", "0", "--settle-timeout", "1s", "--seed", "1", "--id", "disk")
			r.wantStatus(t, test.status)
			if test.status == 1 {
				// Damage can cause so many problems that the short result has no room for the names of their checks.
				r = w.run(t, 0, "check", "--verbose", "runs/disk")
				r.wantStatus(t, 1)
			}
			r.wantOutput(t, test.want)
		})
	}
}

// TestServerSurvivesFailedSyncs cuts the power after errors, at which the kernel forgets what the log had not synced.
func TestServerSurvivesFailedSyncs(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	needRoot(t)
	chaosctl(t, 0, "run", "--cycles", "2",
		"--schedule", "disk_error(for=200ms) then power_cut(node=all,torn=true)",
		"--schedule", "disk_error(node=0,for=200ms) and stop(node=0) then power_cut(node=all)").wantStatus(t, 0)
}

// TestServerSurvivesFailedReads also starts the server on the failing disk.
func TestServerSurvivesFailedReads(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	needRoot(t)
	chaosctl(t, 0, "run", "--cycles", "1", "--workload", "mixed", "--writes", "300",
		"--schedule", "disk_error(node=0,operation=read,for=1s)",
		"--schedule", "disk_error(node=0,operation=read,for=2s) and crash_loop(node=0)").wantStatus(t, 0)
}

func TestDamageOnFailingDiskIsInconclusive(t *testing.T) {
	t.Parallel()
	needRoot(t)
	r := chaosctl(t, 0, "run", "--cycles", "1", "--schedule", "disk_error(node=0,for=3s) and corrupt_file(node=0)")
	r.wantStatus(t, 3)
	r.wantOutput(t, "cannot damage the files of node 0")
}

func TestFilterNamesItsLimit(t *testing.T) {
	t.Parallel()
	all := users()
	r := chaosctl(t, all[len(all)-1], "run", "--fault", "disk_error(for=200ms)", "--cycles", "1")
	r.wantStatus(t, 0)
	r.wantOutput(t, "they miss mmap")
}

func crashReport(t *testing.T, r result, status int) (report crashpoints.Report) {
	t.Helper()
	r.wantStatus(t, status)
	if err := json.Unmarshal([]byte(r.stdout), &report); err != nil {
		t.Fatal(err)
	}
	return report
}

func TestCrashPointsOfTheServer(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	needRoot(t)
	report := crashReport(t, chaosctl(t, 0, "crash-points", "--writes", "4", "--include-start", "--crashes-only", "--output", "json"), 0)
	last := report.Points[len(report.Points)-1]
	if report.Flushes < 4 || report.Summary != fmt.Sprintf("%d of %[1]d crash points, none lost a write", report.Total) ||
		!report.Points[0].IsStart || last.Acknowledged != 4+4+1 {
		t.Errorf("got %+v", report)
	}
	if report.Writes != 4 || report.AllWrites != 4+4+1 {
		t.Errorf("got %d writes in the load, and %d in all", report.Writes, report.AllWrites)
	}
}

func TestCrashPointsNameTheFirstLossSmoke(t *testing.T) {
	t.Parallel()
	needRoot(t)
	w := newWorkspace(t, 0)
	mutant := filepath.Join(w.dir, "ai-memory-mutant-no-fsync")
	if err := os.Symlink(program("mutant"), mutant); err != nil {
		t.Fatal(err)
	}
	report := crashReport(t, w.run(t, 0, "crash-points", "--bin", mutant, "--writes", "5", "--fail-fast", "--output", "json"), 1)
	if report.FirstLostWrite == 0 {
		t.Fatalf("got %+v", report)
	}
	r := w.run(t, 0, "crash-points", report.Dir, "--point", fmt.Sprint(report.FirstLostWrite))
	r.wantStatus(t, 1)
	r.wantOutput(t, fmt.Sprintf("1 of %d crash points, 1 lost a write", report.Total), fmt.Sprint("first at point ", report.FirstLostWrite))
	w.run(t, 0, "crash-points", report.Dir, "--point", "1000").wantOneError(t, "--point", fmt.Sprint(report.Total+report.LiveTotal))

	shown := w.run(t, 0, "show", report.Dir)
	shown.wantStatus(t, 0)
	shown.wantOutput(t, fmt.Sprint("crash point ", report.FirstFailure))
	w.run(t, 0, "replay", report.Dir, "--parallel", "1").wantStatus(t, 1)
	w.run(t, 0, "replay", report.Reproducer, "--bin", program("ai-memory"), "--cycles", "1").wantOutput(t, "1 cycles passed")
}

// TestCrashPointsTearWrites finds a store that takes a torn last write for damage.
func TestCrashPointsTearWrites(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	needRoot(t)
	for habit, status := range map[string]int{"strict": 1, "careful": 0} {
		r := chaosctl(t, 0, "crash-points", "--system", absolute(t, "testdata/slots.yaml"), "--set", "habit="+habit, "--writes", "2", "--seed", "1",
			"--crashes-only", "--output", "json")
		report := crashReport(t, r, status)
		if strings.Contains(report.Summary, "none lost") != (status == 0) || strings.Contains(report.Summary, "did not recover") != (status == 1) {
			t.Errorf("%s: the summary is %q", habit, report.Summary)
		}
		for _, p := range report.Points {
			if p.Verdict != metrics.Pass && (!p.IsTorn || !strings.Contains(p.Findings[0].Reason, "a slot is damaged")) {
				t.Errorf("%s: %+v", habit, p)
			}
		}
	}
}

func TestNeedlessTornAppendIsNotBlamed(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	needRoot(t)
	r := chaosctl(t, 0, "crash-points", "--system", absolute(t, "testdata/slots.yaml"), "--set", "habit=strict-copying", "--writes", "2",
		"--seed", "1", "--fail-fast", "--output", "json")
	points := crashReport(t, r, 1).Points
	failed := points[len(points)-1]
	files := fmt.Sprint(failed.Unsynced)
	if len(failed.TornAppends) == 0 || strings.Contains(files, "tore an append") || !strings.Contains(files, "slots") {
		t.Errorf("got the torn appends %q and the files %s, want the overwrite of slots as the cause", failed.TornAppends, files)
	}
}

func TestAppendsTear(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	needRoot(t)
	const points, cycles = "crash-points --writes 2 --crashes-only", "run --concurrency 2 --max-recovery 0 --fail-fast --schedule power_cut(torn=appends)"
	for _, test := range []struct {
		bug, command string
		status       int
		want         string
	}{
		{"no-checksum", points, 1, "it needs a torn append to wal"},
		{"no-checksum", points + " --whole-appends", 0, "PASS"},
		{"none", points, 0, "PASS"},
		{"no-checksum", cycles + " --cycles 20", 1, "tore an append"},
		{"none", cycles, 0, "PASS"},
	} {
		r := chaosctl(t, 0, append(strings.Fields(test.command), "--system", absolute(t, "testdata/segments.yaml"), "--set", "bug="+test.bug)...)
		r.wantStatus(t, test.status)
		r.wantOutput(t, test.want)
	}
}

func TestCrashPointsReachARotation(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	needRoot(t)
	r := chaosctl(t, 0, "crash-points", "--system", absolute(t, "testdata/segments.yaml"), "--set", "bug=early-truncate", "--for", "1m", "--fail-fast")
	r.wantStatus(t, 1)
	r.wantOutput(t, "1 lost a write", "rename snapshot (", "truncate wal (", ", near ")
	chaosctl(t, 0, "crash-points", "--for", "1s", "--writes", "5").wantOneError(t, "--for", "--writes")
}
